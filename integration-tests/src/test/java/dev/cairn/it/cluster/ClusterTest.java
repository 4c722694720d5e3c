package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.it.process.SlowRelay;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.testing.Ports;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three members of ours, as clients see it while members crash and restart. */
@Timeout(300)
class ClusterTest {
    @TempDir
    Path directory;

    private Group three() {
        return Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours());
    }

    @Test
    @Tag("smoke")
    void shouldServeWritesAndReadsAtEveryMember() {
        try (Group group = three()) {
            for (int i = 0; i < 3; i++) {
                group.ctlUntilDone(i, "put", "k" + i, "v" + i);
                // Linearizable: a write through one member is visible at the next.
                assertThat(group.values((i + 1) % 3, "k" + i)).containsExactly("v" + i);
            }
            group.awaitEqualStores();
            assertThat(group.ctlUntilDone(0, "member", "list").lines())
                    .hasSize(3)
                    .allMatch(l -> l.contains("started"));
        }
    }

    @Test
    @MostlyWaits
    void shouldElectANewLeaderAtOnceWhenTheLeaderIsKilled() {
        // Longer than any pause of the machine, so that only the killed leader can cause an election.
        List<String> patient = List.of("--election-timeout=10000");
        try (Group group = Group.bootstrap(directory, patient, Group.ours(), Group.ours(), Group.ours())) {
            group.ctlUntilDone(0, "put", "before", "1");
            int leader = group.awaitLeader();
            String id = group.id(leader);
            group.member(leader).kill();
            int other = (leader + 1) % 3;
            group.ctlUntilDone(other, "put", "after", "2");
            assertThat(group.awaitLeader()).isNotEqualTo(leader);
            assertThat(group.member(other).log()).contains("forgetting leader " + id);

            group.start(leader);
            assertThat(group.values(leader, "after")).containsExactly("2");
            group.awaitEqualStores();
        }
    }

    @Test
    void shouldKeepEverythingWhenAllAreKilledTogether() {
        try (Group group = three()) {
            for (int i = 0; i < 20; i++) {
                group.ctlUntilDone(i % 3, "put", "k" + i, "v");
            }
            for (int i = 0; i < 3; i++) {
                group.member(i).kill();
            }
            group.start(0, 1, 2);
            for (int i = 0; i < 3; i++) {
                assertThat(group.values(i, "k")).hasSize(20);
            }
            group.awaitEqualStores();
        }
    }

    @Test
    void shouldTransferLeadershipOnSigterm() {
        try (Group group = three()) {
            int leader = group.awaitLeader();
            int other = (leader + 1) % 3;
            long term = group.status(other).get("raftTerm").getAsLong();
            assertThat(group.member(leader).terminate(Duration.ofSeconds(30))).isIn(0, 143);
            assertThat(group.member(leader).logTail()).contains("leadership transfer finished");
            group.awaitLeader();
            // There was exactly one election, the one requested by the leader.
            assertThat(group.status(other).get("raftTerm").getAsLong()).isEqualTo(term + 1);
        }
    }

    @Test
    void shouldPassOnProposalsThatReachTheLeaderAfterItsHandOver() throws Exception {
        String timeout = "--election-timeout=4000";
        try (Group group = Group.bootstrap(directory, List.of(timeout), Group.ours(), Group.ours(), Group.ours())) {
            group.makeLeader(0);
            // After its restart, this member is not the one that has been connected for longest.
            ServerProcess distant = group.member(2);
            distant.kill();
            int port = Ports.next();
            distant.withFlags(group.flags(2, "new", timeout, "--listen-peer-urls=http://127.0.0.1:" + port));
            SlowRelay relay = new SlowRelay(URI.create(distant.peerUrl()).getPort(), port, Duration.ofMillis(300));
            try (relay) {
                distant.start();
                group.client(2).put("connected", "", 0);
                KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(group.client(2).channel());
                PutRequest put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .build();
                List<Future<PutResponse>> puts = new ArrayList<>(List.of(kv.put(put)));

                group.member(0).signal("TERM");
                await().atMost(Group.LIMIT).pollInterval(Duration.ofMillis(10)).until(() -> {
                    puts.add(kv.put(put));
                    return !group.member(0).isRunning();
                });

                for (Future<PutResponse> response : puts) {
                    assertThat(response).succeedsWithin(Group.LIMIT);
                }
            }
        }
    }

    @Test
    void shouldKeepDeliveringEventsAfterTheLeaderIsKilled() {
        try (Group group = three()) {
            int leader = group.awaitLeader();
            int watched = (leader + 1) % 3;
            Command watch = Command.start(Command.etcdctl(group.member(watched), "watch", "--prefix", "w"));
            try {
                // The watcher is known to exist once it has received an event.
                await().atMost(Group.LIMIT).pollInterval(Duration.ofMillis(200)).untilAsserted(() -> {
                    group.ctlUntilDone(leader, "put", "w-begin", "x");
                    watch.awaitLines(3, Duration.ofSeconds(1));
                });
                group.member(leader).kill();
                int third = 3 - leader - watched;
                group.ctlUntilDone(third, "put", "w-end", "after the leader's death");
                await().atMost(Group.LIMIT)
                        .untilAsserted(() -> assertThat(watch.awaitLines(1, Duration.ofMillis(100)))
                                .contains("after the leader's death"));
            } finally {
                watch.kill();
            }
        }
    }

    @Test
    void shouldRenewAndExpireLeasesThroughAnyMember() {
        try (Group group = three()) {
            int leader = group.awaitLeader();
            int follower = (leader + 1) % 3;
            String lease = leaseOf(group.ctlUntilDone(follower, "lease", "grant", "600"));
            group.ctlUntilDone(leader, "put", "leased", "v", "--lease=" + lease);

            assertThat(group.ctlUntilDone(follower, "lease", "keep-alive", "--once", lease))
                    .contains("keepalived with TTL(600)");
            assertThat(group.ctlUntilDone(follower, "lease", "timetolive", "--keys", lease))
                    .contains("granted with TTL(600s)")
                    .contains("leased");
            assertThat(group.ctlUntilDone(follower, "lease", "timetolive", "1234"))
                    .contains("already expired");

            // A new leader resets the remaining time of all leases.
            group.makeLeader(follower);
            JsonObject left = JsonParser.parseString(
                            group.ctlUntilDone(leader, "lease", "timetolive", lease, "--write-out=json"))
                    .getAsJsonObject();
            assertThat(left.get("ttl").getAsLong()).isBetween(500L, 605L);

            String brief = leaseOf(group.ctlUntilDone(leader, "lease", "grant", "2"));
            group.ctlUntilDone(leader, "put", "brief", "v", "--lease=" + brief);
            await().atMost(Group.LIMIT)
                    .untilAsserted(
                            () -> assertThat(group.values(leader, "brief")).isEmpty());
            assertThat(group.values(leader, "leased")).isEqualTo(List.of("v"));
            assertAnswersThousandsOfStreams(group.client((group.awaitLeader() + 1) % 3));
        }
    }

    /** That is far more than the requests that a follower has in flight to its leader, or can queue for a thread. */
    private static void assertAnswersThousandsOfStreams(Client follower) {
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
        await().atMost(Group.LIMIT).untilAsserted(() -> assertThat(silent).hasValue(0));
    }

    @Test
    @MostlyWaits
    void shouldRejectWritesUntilTheQuorumIsBack() {
        try (Group group = three()) {
            group.ctlUntilDone(0, "put", "k", "1");
            group.member(1).kill();
            group.member(2).kill();
            assertThat(group.ctl(0, "put", "k", "2", "--command-timeout=20s").err())
                    .containsAnyOf("request timed out", "no leader", "leader changed", "deadline exceeded");
            assertThat(group.ctl(0, "get", "k", "--consistency=s").out()).contains("1");

            group.start(1);
            group.ctlUntilDone(0, "put", "k", "3");
            assertThat(group.values(1, "k")).containsExactly("3");
        }
    }

    @Test
    void shouldNotServeStaleReadsAfterAPause() {
        try (Group group = three()) {
            int leader = group.awaitLeader();
            int other = (leader + 1) % 3;
            group.ctlUntilDone(leader, "put", "k", "old");
            long lease = group.client(leader).grant(60);
            assertThat(group.client(leader).keepAlive(lease)).isEqualTo(60);
            group.signal(leader, "STOP");
            try {
                group.ctlUntilDone(other, "put", "k", "new");
                group.client(other).revoke(lease);
                // The requests are waiting when the former leader resumes, before it has learned of its successor.
                CompletableFuture<Long> renewal =
                        CompletableFuture.supplyAsync(() -> group.client(leader).keepAlive(lease));
                Command read = Command.start(Command.etcdctl(
                        group.member(leader), "get", "k", "--print-value-only", "--command-timeout=30s"));
                group.signal(leader, "CONT");
                Command.Result result = read.input("").await(Group.LIMIT);
                assertThat(result.out()).doesNotContain("old");
                assertThat(renewal.join())
                        .as("TTL of a lease that was revoked meanwhile")
                        .isZero();
                assertThat(group.values(leader, "k")).containsExactly("new");
            } finally {
                group.signal(leader, "CONT");
            }
        }
    }

    @Test
    void shouldRunAloneAfterForceNewCluster() {
        try (Group group = three()) {
            group.ctlUntilDone(1, "put", "k", "v");
            assertThat(group.values(0, "k")).containsExactly("v");
            group.member(0).kill();
            long lost = group.client(1).put("k", "lost", 0);
            group.member(1).kill();
            group.member(2).kill();
            group.member(0).withFlags(group.flags(0, "new", "--force-new-cluster"));
            group.start(0);
            assertThat(group.ctl(0, "watch", "k", "--rev=" + (lost + 1)).err()).contains("has been compacted");
            long raised = group.client(0).revision();
            assertThat(group.ctl(0, "watch", "k", "--rev=" + (raised + 500_000_000))
                            .err())
                    .as("a client of another restore")
                    .contains("has been compacted");
            Command early = Command.start(Command.etcdctl(group.member(0), "watch", "w", "--rev=" + (raised + 2)));
            group.client(0).put("w", "first", 0);
            group.client(0).put("w", "second", 0);
            assertThat(early.awaitLines(3, Group.LIMIT)).contains("second");
            early.kill();
            assertThat(group.values(0, "k")).containsExactly("v");
            group.ctlUntilDone(0, "put", "k", "alone");
            assertThat(group.ctlUntilDone(0, "member", "list").lines()).hasSize(1);

            // The cluster keeps its single member without the flag.
            assertThat(group.member(0).terminate(Duration.ofSeconds(30))).isIn(0, 143);
            group.member(0).withFlags(group.flags(0, "new"));
            group.start(0);
            assertThat(group.values(0, "k")).containsExactly("alone");

            // A new member must get the raised revision, which no entry of the log makes.
            int number = group.prepare(Group.real());
            ServerProcess etcd = group.member(number);
            group.changeUntilDone(0, "member", "add", "m" + number, "--peer-urls=" + etcd.peerUrl());
            String members = "--initial-cluster=m0=" + group.member(0).peerUrl() + ",m" + number + "=" + etcd.peerUrl();
            etcd.withFlags(group.flags(number, "existing", members)).start();
            assertThat(group.values(number, "k")).containsExactly("alone");
            assertThat(group.client(number).revision())
                    .isEqualTo(group.client(0).revision());
        }
    }

    private static String leaseOf(String granted) {
        return granted.split(" ")[1];
    }
}
