package dev.cairn.it.kit;

import static dev.cairn.it.kit.ProcessCluster.poll;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MapDifference;
import com.google.common.collect.Maps;
import com.google.protobuf.TextFormat;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** Compares the snapshots of members, bucket by bucket. Stateless. */
public final class Buckets {
    private Buckets() {}

    /** Waits until all members of the cluster send snapshots with the same rows. */
    public static void awaitEqual(ProcessCluster cluster) {
        poll("equal snapshots").atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
            Map<String, String> first = rowsOf(cluster, 0);
            for (int member = 1; member < cluster.size(); member++) {
                MapDifference<String, String> difference = Maps.difference(first, rowsOf(cluster, member));
                assertThat(difference.areEqual())
                        .as("m0 and m%d are %s", member, difference)
                        .isTrue();
            }
        });
    }

    private static Map<String, String> rowsOf(ProcessCluster cluster, int member) throws IOException {
        Path file = cluster.member(member).directory().resolve("compared.db");
        try (OutputStream out = Files.newOutputStream(file)) {
            var pieces = cluster.client(member).maintenance().snapshot(SnapshotRequest.getDefaultInstance());
            while (pieces.hasNext()) {
                pieces.next().getBlob().writeTo(out);
            }
        }
        Map<String, String> rows = new TreeMap<>();
        try (BoltFile snapshot = BoltFile.open(file)) {
            for (BoltCursor bucket = snapshot.root().cursor(); bucket.next(); ) {
                for (BoltCursor row = bucket.bucket().cursor(); row.next(); ) {
                    rows.put(text(bucket.key()) + "/" + text(row.key()), text(row.value()));
                }
            }
        }
        return rows;
    }

    private static String text(byte[] bytes) {
        return TextFormat.escapeBytes(bytes);
    }
}
