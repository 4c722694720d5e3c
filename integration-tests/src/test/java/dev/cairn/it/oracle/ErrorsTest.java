package dev.cairn.it.oracle;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.it.oracle.CensusClient.outcome;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MemberUpdateRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: errors that the generated calls do not cause have the same code and text as in etcd. Method: one script for
 * each situation, run against our server and a real etcd; the results must be equal.
 */
@Timeout(240)
class ErrorsTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String ABSENT_URL = "http://127.0.0.1:9";
    private static final String SECOND_URL = "http://127.0.0.1:10";
    /** Together they exceed what one connection may have in flight, even with the largest default heap. */
    private static final int LARGE_REQUESTS = 160;

    /** Far more than the 256 membership changes that may wait. */
    private static final int CHANGES = 1500;

    private static final int LARGE_BYTES = 1_400_000;
    private static final int ATTEMPTS_MAX = 50;
    private static final String[] QUICK = {"--heartbeat-interval=10", "--election-timeout=100"};

    private static final Set<String> EXERCISED = new TreeSet<>();

    @TempDir
    Path directory;

    /** Verifies the entries for this test in the coverage table. */
    @AfterAll
    static void shouldExerciseWhatTheTableSays() throws IOException {
        ApiCoverage.read().verify(ErrorsTest.class, EXERCISED);
    }

    private interface Script {
        void run(ServerProcess server, CensusClient client, List<String> outcomes) throws Exception;
    }

    /** Runs the script on both servers at the same time, since scripts mostly wait; returns the common results. */
    private List<String> onBoth(Script script, String... flags) throws Exception {
        Path etcd = Programs.real("etcd");
        FutureTask<List<String>> real = new FutureTask<>(() -> run(etcd, "real", script, flags));
        Thread thread = new Thread(real, "real");
        thread.start();
        try {
            assertThat(run(Programs.ours(), "ours", script, flags)).isEqualTo(real.get());
            return real.get();
        } finally {
            thread.join();
        }
    }

    private List<String> run(Path program, String name, Script script, String... flags) throws Exception {
        List<String> outcomes = new ArrayList<>();
        try (ServerProcess server = ServerProcess.start(program, directory.resolve(name), flags);
                CensusClient client = new CensusClient(server)) {
            try {
                script.run(server, client, outcomes);
            } catch (Exception | AssertionError e) {
                throw new AssertionError(name + " after " + outcomes + "\n" + server.logTail(), e);
            }
            if (program.equals(Programs.ours())) {
                client.addTo(EXERCISED);
            }
        }
        return outcomes;
    }

    @Test
    void shouldTellWhyNothingIsDoneWithoutAQuorum() throws Exception {
        // Uses the default election timeout, so that the put is sent before the leader notices the loss of the quorum.
        List<String> outcomes = onBoth((server, client, told) -> {
            client.stubs.grant(7, 600);
            CompletableFuture<Status> watch = watchWithLeader(client);
            addAbsentVoter(client);
            ListenableFuture<?> underWay = client.stub(KVGrpc::newFutureStub).put(put());
            awaitNoLeader(client);
            told.add("put with leader: "
                    + outcome(() -> client.stub(KVGrpc::newBlockingStub, "hasleader", "true")
                            .put(put())));
            told.add("watch with leader: " + CensusClient.text(watch.get(CensusClient.WAIT_SECONDS, TimeUnit.SECONDS)));
            KVGrpc.KVFutureStub kv = client.stub(KVGrpc::newFutureStub);
            ListenableFuture<?> put = kv.put(put());
            ListenableFuture<?> range = kv.range(rangeOf("k").build());
            ListenableFuture<?> compaction =
                    kv.compact(CompactionRequest.newBuilder().setRevision(1).build());
            ListenableFuture<?> enable =
                    client.stub(AuthGrpc::newFutureStub).authEnable(AuthEnableRequest.getDefaultInstance());
            ListenableFuture<?> members = client.stub(ClusterGrpc::newFutureStub)
                    .memberList(
                            MemberListRequest.newBuilder().setLinearizable(true).build());
            told.add("serializable range: "
                    + client.stubs.get(rangeOf("k").setSerializable(true)).getCount());
            told.add("put under way: " + outcome(underWay::get));
            told.add("put: " + outcome(put::get));
            told.add("range: " + outcome(range::get));
            told.add("compaction: " + outcome(compaction::get));
            told.add("enable: " + outcome(enable::get));
            told.add("members: " + outcome(members::get));
            told.add("status: " + client.stubs.status().getErrorsList());
        });

        assertThat(outcomes)
                .contains(
                        "put with leader: UNAVAILABLE: etcdserver: no leader",
                        "watch with leader: UNAVAILABLE: etcdserver: no leader",
                        "put under way: UNAVAILABLE: etcdserver: request timed out",
                        "put: DEADLINE_EXCEEDED: context deadline exceeded",
                        "range: UNAVAILABLE: etcdserver: request timed out",
                        "status: [etcdserver: no leader]");
    }

    /**
     * The ID of a member is derived from its URLs and the current second. A member whose URLs have changed keeps its
     * ID, so a new member with the old URLs gets the same one.
     */
    @Test
    void shouldTellThatAMemberIsThereAlready() throws Exception {
        List<String> outcomes = onBoth(
                (server, client, told) -> {
                    ClusterGrpc.ClusterBlockingStub cluster = client.stubs.cluster();
                    String again = "";
                    for (int i = 0; i < ATTEMPTS_MAX && !again.contains("already exist"); i++) {
                        // The ID of a removed member cannot be reused either, so each attempt uses another URL.
                        String url = "http://127.0.0.1:" + (100 + i);
                        Member learner = cluster.memberAdd(learnerAt(url)).getMember();
                        var moved = cluster.memberUpdate(MemberUpdateRequest.newBuilder()
                                .setID(learner.getID())
                                .addPeerURLs(SECOND_URL)
                                .build());
                        assertThat(moved.getMembersList()).hasSize(2);
                        again = outcome(() ->
                                cluster.memberAdd(learnerAt(url)).getMember().getPeerURLsList());
                        for (Member member : client.stubs.members()) {
                            if (member.getIsLearner()) {
                                var ignored = cluster.memberRemove(MemberRemoveRequest.newBuilder()
                                        .setID(member.getID())
                                        .build());
                            }
                        }
                    }
                    told.add(again);
                },
                "--max-learners=2");

        assertThat(outcomes).containsExactly("FAILED_PRECONDITION: etcdserver: member ID already exist");
    }

    @Test
    void shouldTellThatARoleNeedsAName() throws Exception {
        List<String> outcomes = onBoth((server, client, told) -> told.add(outcome(() -> client.stubs.addRole(""))));

        assertThat(outcomes).containsExactly("INVALID_ARGUMENT: etcdserver: role name is empty");
    }

    @Test
    void shouldTellThatItCannotSignTokens() throws Exception {
        KeyPairGenerator keys = KeyPairGenerator.getInstance("RSA");
        keys.initialize(2048);
        String body = Base64.getMimeEncoder()
                .encodeToString(keys.generateKeyPair().getPublic().getEncoded());
        Path pem = Files.writeString(
                directory.resolve("public.pem"),
                "-----BEGIN PUBLIC KEY-----\n" + body + "\n-----END PUBLIC KEY-----\n");
        List<String> outcomes = onBoth(
                (server, client, told) -> {
                    var user = client.stubs.addUser("root", "r");
                    var granted = client.stubs.grantRole("root", "root");
                    var enabled = client.stubs.enableAuth();
                    assertThat(List.of(user.hasHeader(), granted.hasHeader(), enabled.hasHeader()))
                            .containsOnly(true);
                    told.add(outcome(() -> client.stubs.logIn("root", "r")));
                },
                "--bcrypt-cost=4",
                "--auth-token=jwt,pub-key=" + pem + ",sign-method=RS256");

        assertThat(outcomes).containsExactly("UNKNOWN: auth: token signing attempted with verify-only key");
    }

    /**
     * etcd waits for pending requests up to the request timeout, then closes the connection, which clients also report
     * as UNAVAILABLE.
     */
    @Test
    void shouldTellWhatWaitsThatItStops() throws Exception {
        run(Programs.ours(), "ours", (server, client, told) -> {
            addAbsentVoter(client);
            ListenableFuture<?> put = client.stub(KVGrpc::newFutureStub).put(put());
            ListenableFuture<?> range =
                    client.stub(KVGrpc::newFutureStub).range(rangeOf("k").build());
            awaitNoLeader(client);
            assertThat(server.terminate(LIMIT)).isZero();
            assertThat(outcome(put::get)).isEqualTo("UNAVAILABLE: etcdserver: server stopped");
            assertThat(outcome(range::get))
                    .isIn("UNAVAILABLE: etcdserver: leader changed", "UNAVAILABLE: etcdserver: server stopped");
        });
    }

    /** etcd closes the connection, and the error depends on the client library. */
    @Test
    void shouldTellOpenStreamsThatItStops() throws Exception {
        run(Programs.ours(), "ours", (server, client, told) -> {
            CompletableFuture<Status> watch = watchWithLeader(client);
            assertThat(server.terminate(LIMIT)).isZero();
            assertThat(CensusClient.text(watch.get(CensusClient.WAIT_SECONDS, TimeUnit.SECONDS)))
                    .isEqualTo("UNAVAILABLE: etcdserver: server stopped");
        });
    }

    /** Flow control holds back large puts. The limit of membership changes is ours, and its error is etcd's. */
    @Test
    void shouldRefuseWhatDoesNotFitIntoItsQueue() throws Exception {
        String timeout = "UNAVAILABLE: etcdserver: request timed out";
        Script script = (server, client, told) -> {
            long member = client.stubs.status().getHeader().getMemberId();
            loseQuorum(client);
            PutRequest large =
                    putOf("k", ByteString.copyFrom(new byte[LARGE_BYTES])).build();
            assertThat(outcomesOfBurst(
                            LARGE_REQUESTS,
                            () -> client.stub(KVGrpc::newFutureStub).put(large)))
                    .containsExactly("DEADLINE_EXCEEDED: context deadline exceeded");

            MemberUpdateRequest update = MemberUpdateRequest.newBuilder()
                    .setID(member)
                    .addPeerURLs(SECOND_URL)
                    .build();
            Supplier<ListenableFuture<?>> change =
                    () -> client.stub(ClusterGrpc::newFutureStub).memberUpdate(update);
            assertThat(outcomesOfBurst(CHANGES, change))
                    .containsExactly(timeout, "UNKNOWN: etcdserver: too many requests");
            assertThat(outcomesOfBurst(1, change)).as("there is room again").containsExactly(timeout);
        };
        run(Programs.ours(), "ours", script, QUICK);
    }

    private static Set<String> outcomesOfBurst(int count, Supplier<ListenableFuture<?>> call) throws Exception {
        Set<String> outcomes = new TreeSet<>();
        for (ListenableFuture<?> started : Stream.generate(call).limit(count).toList()) {
            outcomes.add(outcome(started::get));
        }
        return outcomes;
    }

    /** Adds a voter that never starts, so that the quorum is lost. */
    private static void loseQuorum(CensusClient client) {
        addAbsentVoter(client);
        awaitNoLeader(client);
    }

    private static void addAbsentVoter(CensusClient client) {
        var added = client.stubs
                .cluster()
                .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(ABSENT_URL).build());
        assertThat(added.getMembersList()).hasSize(2);
    }

    private static void awaitNoLeader(CensusClient client) {
        long end = System.nanoTime() + LIMIT.toNanos();
        while (client.stubs.status().getLeader() != 0) {
            assertThat(System.nanoTime() - end).as("it still leads").isNegative();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
        }
    }

    /** Opens a watch that requires a leader; returns its final status. */
    private static CompletableFuture<Status> watchWithLeader(CensusClient client) throws Exception {
        CompletableFuture<Boolean> created = new CompletableFuture<>();
        CompletableFuture<Status> ended = new CompletableFuture<>();
        StreamObserver<WatchRequest> watch = client.stub(WatchGrpc::newStub, "hasleader", "true")
                .watch(new StreamObserver<>() {
                    @Override
                    public void onNext(WatchResponse response) {
                        created.complete(response.getCreated());
                    }

                    @Override
                    public void onError(Throwable cause) {
                        ended.complete(Status.fromThrowable(cause));
                    }

                    @Override
                    public void onCompleted() {
                        ended.complete(Status.OK);
                    }
                });
        watch.onNext(watchOf("k"));
        assertThat(created.get(CensusClient.WAIT_SECONDS, TimeUnit.SECONDS)).isTrue();
        return ended;
    }

    private static MemberAddRequest learnerAt(String url) {
        return MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs(url).build();
    }

    private static PutRequest put() {
        return putOf("k", "").build();
    }
}
