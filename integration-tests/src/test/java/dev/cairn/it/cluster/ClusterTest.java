package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.testing.Ports;
import dev.cairn.testing.TcpRelay;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three members of ours, as clients see it while members crash and restart. */
@Timeout(300)
class ClusterTest {
    @TempDir
    Path directory;

    private ProcessCluster three() {
        return ProcessCluster.bootstrap(directory, ours(), ours(), ours());
    }

    @Test
    @Tag("smoke")
    void shouldServeWritesAndReadsAtEveryMember() {
        try (ProcessCluster cluster = three()) {
            for (int i = 0; i < 3; i++) {
                cluster.ctlUntilDone(i, "put", "k" + i, "v" + i);
                // Linearizable: a write through one member is visible at the next.
                assertThat(cluster.values((i + 1) % 3, "k" + i)).containsExactly("v" + i);
            }
            cluster.awaitEqualStores();
            assertThat(cluster.ctlUntilDone(0, "member", "list").lines())
                    .hasSize(3)
                    .allMatch(l -> l.contains("started"));
        }
    }

    @Test
    @MostlyWaits
    @OwnProcesses("tests a crash")
    void shouldElectANewLeaderAtOnceWhenTheLeaderIsKilled() {
        // Longer than any pause of the machine, so that only the killed leader can cause an election.
        List<String> patient = List.of("--election-timeout=10000");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, patient, ours(), ours(), ours())) {
            cluster.ctlUntilDone(0, "put", "before", "1");
            int leader = cluster.awaitLeader();
            String id = cluster.id(leader);
            cluster.member(leader).kill();
            int other = (leader + 1) % 3;
            cluster.ctlUntilDone(other, "put", "after", "2");
            assertThat(cluster.awaitLeader()).isNotEqualTo(leader);
            assertThat(cluster.member(other).log()).contains("forgetting leader " + id);

            cluster.start(leader);
            assertThat(cluster.values(leader, "after")).containsExactly("2");
            cluster.awaitEqualStores();
        }
    }

    @Test
    @OwnProcesses("tests a crash")
    void shouldKeepEverythingWhenAllAreKilledTogether() {
        try (ProcessCluster cluster = three()) {
            for (int i = 0; i < 20; i++) {
                cluster.ctlUntilDone(i % 3, "put", "k" + i, "v");
            }
            for (int i = 0; i < 3; i++) {
                cluster.member(i).kill();
            }
            cluster.start(0, 1, 2);
            for (int i = 0; i < 3; i++) {
                assertThat(cluster.values(i, "k")).hasSize(20);
            }
            cluster.awaitEqualStores();
        }
    }

    @Test
    void shouldTransferLeadershipOnSigterm() {
        try (ProcessCluster cluster = three()) {
            int leader = cluster.awaitLeader();
            int other = (leader + 1) % 3;
            long term = cluster.status(other).get("raftTerm").getAsLong();
            assertThat(cluster.member(leader).terminate(Duration.ofSeconds(30))).isIn(0, 143);
            assertThat(cluster.member(leader).logTail()).contains("leadership transfer finished");
            cluster.awaitLeader();
            // There was exactly one election, the one requested by the leader.
            assertThat(cluster.status(other).get("raftTerm").getAsLong()).isEqualTo(term + 1);
        }
    }

    @Test
    @OwnProcesses("sends a signal")
    void shouldPassOnProposalsThatReachTheLeaderAfterItsHandOver() throws Exception {
        String timeout = "--election-timeout=4000";
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(timeout), ours(), ours(), ours())) {
            cluster.makeLeader(0);
            // After its restart, this member is not the one that has been connected for longest.
            ServerProcess distant = cluster.member(2);
            distant.kill();
            int port = Ports.next();
            distant.withFlags(cluster.flags(2, "new", timeout, "--listen-peer-urls=http://127.0.0.1:" + port));
            try (TcpRelay relay = new TcpRelay(URI.create(distant.peerUrl()).getPort(), port)) {
                relay.delayResponses(Duration.ofMillis(300));
                distant.start();
                cluster.client(2).put("connected", "");
                Supplier<Future<PutResponse>> put = () -> cluster.client(2).putAsync(putOf("k", ""));
                List<Future<PutResponse>> puts = new ArrayList<>(List.of(put.get()));

                cluster.member(0).signal("TERM");
                await().atMost(LIMIT).pollInterval(Duration.ofMillis(10)).until(() -> {
                    puts.add(put.get());
                    return !cluster.member(0).isRunning();
                });

                for (Future<PutResponse> response : puts) {
                    assertThat(response).succeedsWithin(LIMIT);
                }
            }
        }
    }

    @Test
    void shouldKeepDeliveringEventsAfterTheLeaderIsKilled() {
        try (ProcessCluster cluster = three()) {
            int leader = cluster.awaitLeader();
            int watched = (leader + 1) % 3;
            Command watch = Command.start(Command.etcdctl(cluster.member(watched), "watch", "--prefix", "w"));
            try {
                // The watcher is known to exist once it has received an event.
                await().atMost(LIMIT).pollInterval(Duration.ofMillis(200)).untilAsserted(() -> {
                    cluster.ctlUntilDone(leader, "put", "w-begin", "x");
                    watch.awaitLines(3, Duration.ofSeconds(1));
                });
                cluster.member(leader).kill();
                int third = 3 - leader - watched;
                cluster.ctlUntilDone(third, "put", "w-end", "after the leader's death");
                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThat(watch.awaitLines(1, Duration.ofMillis(100)))
                                .contains("after the leader's death"));
            } finally {
                watch.kill();
            }
        }
    }

    @Test
    void shouldRenewAndExpireLeasesThroughAnyMember() {
        try (ProcessCluster cluster = three()) {
            int leader = cluster.awaitLeader();
            int follower = (leader + 1) % 3;
            String lease = leaseOf(cluster.ctlUntilDone(follower, "lease", "grant", "600"));
            cluster.ctlUntilDone(leader, "put", "leased", "v", "--lease=" + lease);

            assertThat(cluster.ctlUntilDone(follower, "lease", "keep-alive", "--once", lease))
                    .contains("keepalived with TTL(600)");
            assertThat(cluster.ctlUntilDone(follower, "lease", "timetolive", "--keys", lease))
                    .contains("granted with TTL(600s)")
                    .contains("leased");
            assertThat(cluster.ctlUntilDone(follower, "lease", "timetolive", "1234"))
                    .contains("already expired");

            // A new leader resets the remaining time of all leases.
            cluster.makeLeader(follower);
            JsonObject left = JsonParser.parseString(
                            cluster.ctlUntilDone(leader, "lease", "timetolive", lease, "--write-out=json"))
                    .getAsJsonObject();
            assertThat(left.get("ttl").getAsLong()).isBetween(500L, 605L);

            cluster.putOnBriefLease(leader, leader, "brief");
            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(cluster.values(leader, "brief")).isEmpty());
            assertThat(cluster.values(leader, "leased")).isEqualTo(List.of("v"));
            assertAnswersThousandsOfStreams(cluster.client((cluster.awaitLeader() + 1) % 3));
        }
    }

    /** That is far more than the requests that a follower has in flight to its leader, or can queue for a thread. */
    private static void assertAnswersThousandsOfStreams(StubClient follower) {
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(follower.grant(600)).build();
        AtomicInteger silent = new AtomicInteger(3000);
        for (int i = silent.get(); i > 0; i--) {
            StreamObserver<LeaseKeepAliveRequest> stream = LeaseGrpc.newStub(follower.channel())
                    .leaseKeepAlive(new StreamObserver<>() {
                        @Override
                        public void onNext(LeaseKeepAliveResponse renewed) {}

                        /** A slow machine may time out. The client then opens another stream. */
                        @Override
                        public void onError(Throwable failure) {
                            silent.decrementAndGet();
                        }

                        @Override
                        public void onCompleted() {
                            silent.decrementAndGet();
                        }
                    });
            stream.onNext(renewal);
            stream.onCompleted();
        }
        await().atMost(LIMIT).untilAsserted(() -> assertThat(silent).hasValue(0));
    }

    @Test
    @MostlyWaits
    void shouldRejectWritesUntilTheQuorumIsBack() {
        try (ProcessCluster cluster = three()) {
            cluster.ctlUntilDone(0, "put", "k", "1");
            cluster.member(1).kill();
            cluster.member(2).kill();
            assertThat(cluster.ctl(0, "put", "k", "2", "--command-timeout=20s").err())
                    .containsAnyOf("request timed out", "no leader", "leader changed", "deadline exceeded");
            assertThat(cluster.ctl(0, "get", "k", "--consistency=s").out()).contains("1");

            cluster.start(1);
            cluster.ctlUntilDone(0, "put", "k", "3");
            assertThat(cluster.values(1, "k")).containsExactly("3");
        }
    }

    @Test
    @OwnProcesses("freezes a member")
    void shouldNotServeStaleReadsAfterAPause() {
        try (ProcessCluster cluster = three()) {
            int leader = cluster.awaitLeader();
            int other = (leader + 1) % 3;
            cluster.ctlUntilDone(leader, "put", "k", "old");
            long lease = cluster.client(leader).grant(60);
            assertThat(cluster.client(leader).keepAlive(lease)).isEqualTo(60);
            cluster.signal(leader, "STOP");
            try {
                cluster.ctlUntilDone(other, "put", "k", "new");
                cluster.client(other).revoke(lease);
                // The requests are waiting when the former leader resumes, before it has learned of its successor.
                CompletableFuture<Long> renewal = CompletableFuture.supplyAsync(
                        () -> cluster.client(leader).keepAlive(lease));
                Command read = Command.start(Command.etcdctl(
                        cluster.member(leader), "get", "k", "--print-value-only", "--command-timeout=30s"));
                cluster.signal(leader, "CONT");
                Command.Result result = read.input("").await(LIMIT);
                assertThat(result.out()).doesNotContain("old");
                assertThat(renewal.join())
                        .as("TTL of a lease that was revoked meanwhile")
                        .isZero();
                assertThat(cluster.values(leader, "k")).containsExactly("new");
            } finally {
                cluster.signal(leader, "CONT");
            }
        }
    }

    @Test
    void shouldRunAloneAfterForceNewCluster() {
        try (ProcessCluster cluster = three()) {
            cluster.ctlUntilDone(1, "put", "k", "v");
            assertThat(cluster.values(0, "k")).containsExactly("v");
            cluster.member(0).kill();
            long lost = cluster.client(1).put("k", "lost");
            cluster.member(1).kill();
            cluster.member(2).kill();
            cluster.member(0).withFlags(cluster.flags(0, "new", "--force-new-cluster"));
            cluster.start(0);
            assertThat(cluster.ctl(0, "watch", "k", "--rev=" + (lost + 1)).err())
                    .contains("has been compacted");
            long raised = cluster.client(0).revision();
            assertThat(cluster.ctl(0, "watch", "k", "--rev=" + (raised + 500_000_000))
                            .err())
                    .as("a client of another restore")
                    .contains("has been compacted");
            Command early = Command.start(Command.etcdctl(cluster.member(0), "watch", "w", "--rev=" + (raised + 2)));
            cluster.client(0).put("w", "first");
            cluster.client(0).put("w", "second");
            assertThat(early.awaitLines(3, LIMIT)).contains("second");
            early.kill();
            assertThat(cluster.values(0, "k")).containsExactly("v");
            cluster.ctlUntilDone(0, "put", "k", "alone");
            assertThat(cluster.ctlUntilDone(0, "member", "list").lines()).hasSize(1);

            // The cluster keeps its single member without the flag.
            assertThat(cluster.member(0).terminate(Duration.ofSeconds(30))).isIn(0, 143);
            cluster.member(0).withFlags(cluster.flags(0, "new"));
            cluster.start(0);
            assertThat(cluster.values(0, "k")).containsExactly("alone");

            // A new member must get the raised revision, which no entry of the log makes.
            int number = cluster.prepare(real());
            ServerProcess etcd = cluster.member(number);
            cluster.changeUntilDone(0, "member", "add", "m" + number, "--peer-urls=" + etcd.peerUrl());
            String members =
                    "--initial-cluster=m0=" + cluster.member(0).peerUrl() + ",m" + number + "=" + etcd.peerUrl();
            etcd.withFlags(cluster.flags(number, "existing", members)).start();
            assertThat(cluster.values(number, "k")).containsExactly("alone");
            assertThat(cluster.client(number).revision())
                    .isEqualTo(cluster.client(0).revision());
        }
    }

    private static String leaseOf(String granted) {
        return granted.split(" ")[1];
    }
}
