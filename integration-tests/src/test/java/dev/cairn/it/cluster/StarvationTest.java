package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: leases, probes and short reads do not wait behind long reads. Method: one connection queues many sorted lists
 * at the leader. The other work must be done while most of them are still waiting, however fast the machine is.
 */
@Timeout(300)
class StarvationTest {
    private static final int KEYS = 50_000;
    private static final int LISTS = 10_000;

    @Test
    @Tag("long")
    @Tag("scale")
    void shouldServeOthersWhileListsAreQueued(@TempDir Path directory) throws Exception {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of("--election-timeout=2000"), ours(), ours(), ours())) {
            ServerProcess leader = cluster.member(cluster.awaitLeader());
            try (StubClient busy = StubClient.of(leader);
                    StubClient other = StubClient.retrying(leader)) {
                other.putMany("/many/", KEYS);
                other.put("/holder", "v", other.grant(3));
                AtomicInteger ended = new AtomicInteger();
                RangeRequest newest = prefixOf("/many/")
                        .setLimit(1)
                        .setSerializable(true)
                        .setSortTarget(RangeRequest.SortTarget.MOD)
                        .setSortOrder(RangeRequest.SortOrder.DESCEND)
                        .build();
                for (int i = 0; i < LISTS; i++) {
                    KVGrpc.newFutureStub(busy.channel())
                            .range(newest)
                            .addListener(ended::incrementAndGet, Runnable::run);
                }

                RangeRequest oneKey = newest.toBuilder()
                        .setKey(bytes("/many/49999"))
                        .setRangeEnd(bytes("/many/49999a"))
                        .build();
                assertThat(busy.kv().range(oneKey).getCount()).isEqualTo(1);
                assertThat(other.values("/many/2", "/many/3")).hasSize(11_111);
                assertThat(leader.page("/readyz")).isEqualTo("200 ok");
                leader.await(
                        "the end of the lease",
                        LIMIT,
                        () -> other.values("/holder", "").isEmpty());
                assertThat(ended).as("lists that were answered or refused").hasValueLessThan(LISTS / 2);
            }
        }
    }
}
