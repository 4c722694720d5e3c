package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/** Damages members, and waits for their repair. Stateless. */
final class Repairs {
    static final String FLAG = "--auto-repair";
    static final String EMPTY_FLAG = "--repair-empty-data-dir";

    /** Short enough to be stored without compression. */
    static final String VALUE = "find-this-value";

    private static final String FINISHED = "repair: finished";

    private Repairs() {}

    /**
     * Changes a byte of each {@link #VALUE} in the files of a folder of {@code member}. Returns whether there was one.
     */
    static boolean damage(ServerProcess member, String folder) throws IOException {
        boolean found = false;
        try (Stream<Path> files =
                Files.list(member.dataDirectory().resolve("member").resolve(folder))) {
            for (Path file : files.filter(each -> each.toString().matches(".*(data\\.mdb|\\.wal)"))
                    .toList()) {
                String content = Files.readString(file, StandardCharsets.ISO_8859_1);
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    for (int at = content.indexOf(VALUE); at >= 0; at = content.indexOf(VALUE, at + 1)) {
                        channel.write(ByteBuffer.wrap(new byte[] {'F'}), at);
                        found = true;
                    }
                }
            }
        }
        return found;
    }

    /** Stops the member and damages the middle of its log. */
    static void damageLog(ServerProcess member) throws IOException {
        member.terminate(LIMIT);
        assertThat(damage(member, "wal")).isTrue();
    }

    /** Writes {@link #VALUE}, and more after it so that its damage does not look like a torn end. */
    static void fill(ProcessCluster cluster) {
        cluster.client(0).put("marked", VALUE);
        for (int i = 0; i < 30; i++) {
            cluster.client(0).put("k" + i, "v".repeat(200));
        }
        cluster.awaitEqualStores();
    }

    static void awaitLine(ServerProcess member, String text) {
        member.await(text, LIMIT, () -> member.log().contains(text));
    }

    static long count(ServerProcess member, String text) {
        return member.log().lines().filter(line -> line.contains(text)).count();
    }

    static void awaitVoter(ServerProcess member) {
        awaitLine(member, FINISHED);
    }

    /** The rows of {@code etcdctl member list}. */
    static List<String> members(ProcessCluster cluster, int asked) {
        return cluster.ctlUntilDone(asked, "member", "list").lines().toList();
    }

    /** Checks that every process is a voter under its name and URL, and has the data. */
    static void assertWhole(ProcessCluster cluster) {
        List<String> members = members(cluster, 0);
        assertThat(members).hasSize(cluster.size());
        for (int i = 0; i < cluster.size(); i++) {
            ServerProcess member = cluster.member(i);
            assertThat(members)
                    .contains(cluster.id(i) + ", started, m" + i + ", " + member.peerUrl() + ", " + member.clientUrl()
                            + ", false");
            assertThat(cluster.values(i, "marked")).containsExactly(VALUE);
        }
        cluster.awaitEqualStores();
    }
}
