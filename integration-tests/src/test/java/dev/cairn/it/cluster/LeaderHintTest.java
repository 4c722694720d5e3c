package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.KvRequests;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: what etcd 3.8 adds to its responses and gates works. No release of etcd can be compared yet. */
@Timeout(180)
class LeaderHintTest {
    @TempDir
    Path directory;

    @Test
    void shouldNameTheLeaderInEachHeader() {
        List<String> flags = List.of("--feature-gates=NonBlockingDefrag=true");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, ours(), ours())) {
            int number = cluster.awaitLeader();
            StubClient leader = cluster.client(number);
            StubClient follower = cluster.client(1 - number);
            long leaderId = leader.status().getHeader().getMemberId();
            long followerId = follower.status().getHeader().getMemberId();
            long revision = follower.put("key", "value");

            var create = WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key"))
                    .setStartRevision(1);
            var watch = follower.watch(KvRequests.watchOf(create));
            List<ResponseHeader> headers = List.of(
                    watch.next().getHeader(),
                    watch.next().getHeader(),
                    follower.get("key").getHeader(),
                    follower.delete("none").getHeader(),
                    follower.timeToLive(1).getHeader(),
                    follower.maintenance()
                            .defragment(DefragmentRequest.getDefaultInstance())
                            .getHeader(),
                    follower.maintenance()
                            .snapshot(SnapshotRequest.getDefaultInstance())
                            .next()
                            .getHeader());
            assertThat(headers).allSatisfy(header -> {
                assertThat(header.getLeaderId()).isEqualTo(leaderId);
                assertThat(header.getMemberId()).isEqualTo(followerId);
                assertThat(header.getRevision()).isEqualTo(revision);
            });
            assertThat(cluster.member(1 - number).page("/metrics"))
                    .contains("etcd_disk_backend_defrag_blocking_duration_seconds_count 1");

            var move = MoveLeaderRequest.newBuilder().setTargetID(followerId).build();
            assertThat(leader.maintenance().moveLeader(move).getHeader().getLeaderId())
                    .isEqualTo(followerId);
        }
    }
}
