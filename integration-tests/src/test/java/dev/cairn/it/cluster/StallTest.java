package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member that is stuck says so, hands over, and can be stopped; a leader that is frozen costs no lease. */
@Timeout(300)
class StallTest {
    private static final String FOREVER = "sleep(\"1h\")";

    @TempDir
    Path directory;

    private static void putWithoutResponse(ServerProcess server) {
        assertThat(server.ctl("--command-timeout=1s", "put", "a", "b").exit()).isNotZero();
    }

    @Test
    @MostlyWaits
    void shouldBeLiveButNotReadyWhileTheLogLoopStalls() {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).withFailPoints()) {
            server.start();
            assertThat(server.page("/readyz")).isEqualTo("200 ok");
            FailPointControl.set(server, "raftBeforeSave", FOREVER);
            putWithoutResponse(server);

            assertThat(server.page("/readyz")).startsWith("503").contains("linearizable_read failed");
            assertThat(server.ctl("--command-timeout=30s", "put", "a", "c").toString())
                    .contains("etcdserver: request timed out");
            // Long enough for a deadlock to be told from a slow disk.
            server.await(
                    "a long stall",
                    LIMIT,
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
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            int leader = cluster.awaitLeader();
            ServerProcess stuck = cluster.member(leader);
            FailPointControl.set(stuck, "beforeApplyOneEntryNormal", FOREVER);
            putWithoutResponse(stuck);
            stuck.await("another leader", LIMIT, () -> cluster.awaitLeader() != leader);
            assertThat(stuck.page("/readyz")).contains("etcd-apply has made no progress");
            cluster.ctlUntilDone((leader + 1) % 3, "put", "a", "c");
        }
    }

    @Test
    @MostlyWaits
    void shouldNotReportALongTurnThatAppliesEntries() {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory, "--election-timeout=500")
                .withFailPoints()) {
            server.start();
            try (StubClient client = StubClient.retrying(server)) {
                long first = client.revision();
                FailPointControl.set(server, "beforeApplyOneEntryNormal", "sleep(200)");
                List<Future<?>> puts = new ArrayList<>();
                for (int i = 0; i < 40; i++) {
                    puts.add(client.putAsync(putOf("a", "")));
                }
                // The last ones may time out.
                server.await("all puts", LIMIT, () -> puts.stream().allMatch(Future::isDone));
                assertThat(client.revision()).isGreaterThan(first + 10);
            }
            assertThat(server.log()).doesNotContain("loop makes no progress");
        }
    }

    @Test
    @MostlyWaits
    void shouldEndWatchesThatRequireALeaderAndFailHealthUntilTheDiskRecovers() {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory, "--election-timeout=500")
                .withFailPoints()) {
            server.start();
            try (StubClient client = StubClient.retrying(server)) {
                Supplier<ServingStatus> health = () -> HealthGrpc.newBlockingStub(client.channel())
                        .check(HealthCheckRequest.getDefaultInstance())
                        .getStatus();
                Iterator<WatchResponse> watch = watchWithLeader(client);
                assertThat(watch.next().getCreated()).isTrue();
                FailPointControl.set(server, "raftBeforeSave", "1*sleep(\"10s\")");
                putWithoutResponse(server);

                assertThatThrownBy(watch::next).hasMessageContaining("etcdserver: no leader");
                assertThatThrownBy(() -> watchWithLeader(client).next()).hasMessageContaining("etcdserver: no leader");
                server.await("failing health", LIMIT, () -> health.get() == ServingStatus.NOT_SERVING);

                server.await("health", LIMIT, () -> health.get() == ServingStatus.SERVING);
                Pattern changes = Pattern.compile("(?s)\"SERVING\".*\"NOT_SERVING\".*\"SERVING\"");
                server.await(
                        "both changes in the log",
                        LIMIT,
                        () -> changes.matcher(server.log()).find());
                assertThat(watchWithLeader(client).next().getCreated()).isTrue();
            }
        }
    }

    private static Iterator<WatchResponse> watchWithLeader(StubClient client) {

        return ClientCalls.blockingServerStreamingCall(
                client.withHeader("hasleader", "true").channel(),
                WatchGrpc.getWatchMethod(),
                CallOptions.DEFAULT.withDeadlineAfter(LIMIT),
                watchOf("a"));
    }

    @Test
    @OwnProcesses("freezes a member")
    @Tag("timed")
    void shouldRenewAtTheNewLeaderWhenTheOldOneIsFrozen() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            int leader = cluster.awaitLeader();
            StubClient follower = cluster.client((leader + 1) % 3);
            long lease = follower.grant(3);
            // Without the client's retries, and with its stream ended after the request, as the JSON gateway does.

            Supplier<Long> renew = () -> ClientCalls.blockingUnaryCall(
                            follower.channel(),
                            LeaseGrpc.getLeaseKeepAliveMethod(),
                            CallOptions.DEFAULT.withDeadlineAfter(LIMIT),
                            LeaseKeepAliveRequest.newBuilder().setID(lease).build())
                    .getTTL();
            assertThat(renew.get()).isEqualTo(3);
            cluster.signal(leader, "STOP");
            assertThat(renew.get()).isEqualTo(3);
        }
    }
}
