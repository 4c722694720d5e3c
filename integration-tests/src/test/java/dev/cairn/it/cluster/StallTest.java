package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member that is stuck says so, hands over, and can be stopped; a leader that is frozen costs no lease. */
@Tag("cluster")
@Timeout(300)
class StallTest {
    private static final String FOREVER = "sleep(\"1h\")";

    @TempDir
    Path directory;

    private static void putWithoutResponse(ServerProcess server) {
        assertThat(Command.run(Command.etcdctl(server, "--command-timeout=1s", "put", "a", "b"), Group.LIMIT)
                        .exit())
                .isNotZero();
    }

    @Test
    @MostlyWaits
    void shouldBeLiveButNotReadyWhileTheLogLoopStalls() {
        try (ServerProcess server =
                ServerProcess.prepare(Group.ours(), directory).withFailPoints()) {
            server.start();
            assertThat(server.page("/readyz")).isEqualTo("200 ok");
            FailPointControl.set(server, "raftBeforeSave", FOREVER);
            putWithoutResponse(server);

            assertThat(server.page("/readyz")).startsWith("503").contains("linearizable_read failed");
            // Long enough for a deadlock to be told from a slow disk.
            server.await(
                    "a long stall",
                    Group.LIMIT,
                    () -> server.page("/health")
                            .matches("503 .*etcd-raft has made no progress for (1[1-9]|[2-9][0-9])s.*"));
            assertThat(server.page("/livez")).isEqualTo("200 ok");
            assertThat(server.page("/health?serializable=true")).startsWith("200");
            assertThat(server.page("/metrics"))
                    .contains(
                            "cairn_loop_stalled{loop=\"etcd-raft\"} 1",
                            "cairn_loop_stalls_total{loop=\"etcd-raft\"} 1");
            assertThat(server.log()).containsOnlyOnce("loop makes no progress").contains("LogLoop.write");

            assertThat(server.terminate(Duration.ofSeconds(30))).isEqualTo(1);
            assertThat(server.log()).contains("failed to stop in time");
            server.start();
            assertThat(server.page("/readyz")).isEqualTo("200 ok");
        }
    }

    @Test
    void shouldTransferLeadershipWhenTheApplyLoopStalls() {
        try (Group group = Group.foundWithFailPoints(directory, List.of(), Group.ours(), Group.ours(), Group.ours())) {
            int leader = group.awaitLeader();
            ServerProcess stuck = group.member(leader);
            FailPointControl.set(stuck, "beforeApplyOneEntryNormal", FOREVER);
            putWithoutResponse(stuck);
            stuck.await("another leader", Group.LIMIT, () -> group.awaitLeader() != leader);
            assertThat(stuck.page("/readyz")).contains("etcd-apply has made no progress");
            group.ctlUntilDone((leader + 1) % 3, "put", "a", "c");
        }
    }

    @Test
    void shouldRenewAtTheNewLeaderWhenTheOldOneIsFrozen() {
        try (Group group = Group.found(directory, Group.ours(), Group.ours(), Group.ours())) {
            int leader = group.awaitLeader();
            Client follower = group.client((leader + 1) % 3);
            long lease = follower.grant(3);
            // Without the client's retries, and with its stream ended after the request, as the JSON gateway does.
            ManagedChannel channel = NettyChannelBuilder.forTarget(
                            group.member((leader + 1) % 3).target())
                    .usePlaintext()
                    .build();
            Supplier<Long> renew = () -> ClientCalls.blockingUnaryCall(
                            channel,
                            LeaseGrpc.getLeaseKeepAliveMethod(),
                            CallOptions.DEFAULT.withDeadlineAfter(Group.LIMIT),
                            LeaseKeepAliveRequest.newBuilder().setID(lease).build())
                    .getTTL();
            try {
                assertThat(renew.get()).isEqualTo(3);
                group.signal(leader, "STOP");
                assertThat(renew.get()).isEqualTo(3);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
