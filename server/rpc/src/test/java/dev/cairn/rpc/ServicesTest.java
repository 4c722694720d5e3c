package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.loops.FairReads;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.apply.BackendQuota;
import dev.cairn.member.lease.HeldRenewals;
import dev.cairn.member.lease.KeepAliveStreams;
import dev.cairn.member.lease.LeaderLessor;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.LeadershipTransfer;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.member.request.ReadGate;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.member.version.Downgrades;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreReads;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.proto.etcdserverpb.MemberPromoteResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.raft.PeerProgress;
import dev.cairn.raft.RaftRole;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.SoftState;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.HardState;
import dev.cairn.serving.WireMessage;
import dev.cairn.storage.snapshot.SnapshotStreams;
import dev.cairn.threads.FairExecutor;
import dev.cairn.threads.ThreadOwner;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.Status;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the services respond correctly in states that only members of larger clusters reach. Method: the test sets
 * these states.
 */
class ServicesTest {
    private static final long SELF = 1;
    private static final long OTHER = 2;
    private static final long LEASE = 77;
    private static final long LEADERS_TTL = 42;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(9, SELF), store);
    private final ResponseHeaders headers = new ResponseHeaders(9, SELF, () -> 3, () -> SELF, store::currentRevision);
    private final ReadGate reads = read -> read.complete(1L);
    private ReadGate quorum = reads;
    private BiConsumer<Long, Completion<Long>> forwarding = (lease, then) -> then.complete(LEADERS_TTL);
    private NanoClock clock = System::nanoTime;

    /** Makes this member the leader while it forwards the lookup of a lease. */
    private @Nullable Runnable election;

    private final FakeStatus status = followerStatus();

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldAskTheLeaderWhenTheLessorIsNotPrimary() throws LeaseException {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        lessor.promote(System.nanoTime(), 0);
        lessor.grant(LEASE, 60, System.nanoTime());
        BindableService leases = leases(lessor)::bind;
        LeaseKeepAliveRequest renewal =
                LeaseKeepAliveRequest.newBuilder().setID(LEASE).build();
        LeaseTimeToLiveRequest question =
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build();
        assertThat(CalledService.call(leases, LeaseGrpc.getLeaseKeepAliveMethod(), renewal)
                        .responses())
                .singleElement()
                .satisfies(kept -> assertThat(kept.getTTL()).isEqualTo(60));

        lessor.demote();
        assertThat(CalledService.call(leases, LeaseGrpc.getLeaseKeepAliveMethod(), renewal)
                        .responses())
                .singleElement()
                .satisfies(kept -> assertThat(kept.getTTL()).isEqualTo(LEADERS_TTL));
        assertThat(CalledService.call(leases, LeaseGrpc.getLeaseTimeToLiveMethod(), question)
                        .responses())
                .singleElement()
                .satisfies(left -> {
                    assertThat(left.getTTL()).isEqualTo(LEADERS_TTL);
                    assertThat(left.getHeader()).isEqualTo(headers.current());
                });
    }

    @Test
    void shouldExtendTheLeasesWhoseRenewalsQueueOnAStream() throws LeaseException {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, 0);
        lessor.promote(0, 0);
        for (long lease = 1; lease <= 2000; lease++) {
            lessor.grant(lease, 10, 0);
        }
        List<Completion<Long>> waiting = new ArrayList<>();
        quorum = waiting::add;
        clock = () -> TimeUnit.SECONDS.toNanos(9);
        var call = new RecordedCall<>(LeaseGrpc.getLeaseKeepAliveMethod());
        var listener = CalledService.start(leases(lessor)::bind, call, new Metadata());
        int sent = 0;
        while (sent < call.requested && sent < 2000) {
            listener.onMessage(LeaseKeepAliveRequest.newBuilder().setID(++sent).build());
        }
        listener.onHalfClose();
        assertThat(sent).isBetween(1000, 1100);
        assertThat(call.responses).isEmpty();

        quorum = reads;
        clock = () -> TimeUnit.SECONDS.toNanos(11);
        waiting.forEach(confirmation -> confirmation.complete(1L));

        assertThat(call.responses)
                .extracting(LeaseKeepAliveResponse::getTTL)
                .hasSize(sent)
                .containsOnly(10L);
        assertThat(call.responses).extracting(LeaseKeepAliveResponse::getID).isSorted();
        assertThat(call.requested).isEqualTo(sent + 1);
        assertThat(call.status).isEqualTo(Status.OK);
    }

    @Test
    void shouldForwardSeveralRenewalsOfAStreamAtOnceAndAnswerInOrder() {
        List<Runnable> forwarded = holdForwardedRenewals();
        var call = sendRenewals(follower(), 100);
        assertThat(forwarded).hasSize(100);

        forwarded.reversed().forEach(Runnable::run);

        assertThat(call.responses)
                .extracting(LeaseKeepAliveResponse::getID)
                .hasSize(100)
                .isSorted();
        assertThat(call.responses).allMatch(response -> response.getTTL() == 10 * response.getID());
        assertThat(call.status).isEqualTo(Status.OK);
    }

    @Test
    void shouldRepeatARenewalWhoseResultHasWaitedLong() {
        List<Runnable> forwarded = holdForwardedRenewals();
        clock = () -> 0;
        var call = sendRenewals(follower(), 4);
        forwarded.remove(0).run();
        Runnable slow = forwarded.remove(0);
        forwarded.remove(0).run();
        forwarded.remove(0).run();

        clock = () -> TimeUnit.SECONDS.toNanos(5);
        slow.run();

        assertThat(call.responses).extracting(LeaseKeepAliveResponse::getID).containsExactly(1L, 2L);
        assertThat(forwarded).hasSize(2);
        List.copyOf(forwarded).forEach(Runnable::run);
        assertThat(call.responses).extracting(LeaseKeepAliveResponse::getID).containsExactly(1L, 2L, 3L, 4L);
    }

    @Test
    void shouldEndAStreamInTheTurnOfARenewalThatHasFailed() {
        List<Completion<Long>> forwarded = new ArrayList<>();
        forwarding = (lease, then) -> forwarded.add(then);
        var call = sendRenewals(follower(), 4);
        forwarded.get(0).complete(10L);

        forwarded.get(3).complete(10L);
        forwarded.get(2).fail(EtcdError.TIMEOUT);
        assertThat(call.status).isNull();
        forwarded.get(1).complete(10L);

        assertThat(call.responses).extracting(LeaseKeepAliveResponse::getID).containsExactly(1L, 2L);
        assertThat(call.status).extracting(Status::getDescription).isEqualTo(EtcdError.TIMEOUT.message());
    }

    /** Returns the list to which each forwarded renewal adds its response, whose TTL is ten times the lease's ID. */
    private List<Runnable> holdForwardedRenewals() {
        List<Runnable> forwarded = new ArrayList<>();
        forwarding = (lease, then) -> forwarded.add(() -> then.complete(10 * lease));
        return forwarded;
    }

    private BindableService follower() {
        return leases(new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, 0))::bind;
    }

    /** Renews the leases from 1 to the count on a new stream, and ends it. */
    private static RecordedCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> sendRenewals(
            BindableService service, int count) {
        var call = new RecordedCall<>(LeaseGrpc.getLeaseKeepAliveMethod());
        var listener = CalledService.start(service, call, new Metadata());
        for (int lease = 1; lease <= count; lease++) {
            listener.onMessage(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
        }
        listener.onHalfClose();
        return call;
    }

    /** The read gate completes many reads in one task, so an exception would leave all later ones unanswered. */
    @Test
    void shouldFailOnlyTheCallWhoseShortReadThrows() {
        List<Completion<Long>> waiting = new ArrayList<>();
        KvService kv = kv(waiting::add, task -> {});
        var call = new RecordedCall<>(KVGrpc.getRangeMethod());
        var listener = CalledService.start(kv::bind, call, new Metadata());
        listener.onMessage(
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
        listener.onHalfClose();
        store.close();

        waiting.get(0).complete(1L);

        assertThat(call.status).extracting(Status::getCode).isEqualTo(Status.Code.INTERNAL);
    }

    @Test
    void shouldEndALongReadAtTheNextSliceAfterItsClientHasLeft() throws Exception {
        var call = new RecordedCall<>(KVGrpc.getRangeMethod());
        CompletableFuture<Integer> slices = new CompletableFuture<>();
        InvocationHandler endless = (proxy, method, arguments) -> {
            if (!method.getName().equals("range")) {
                return method.getName().equals("isShort") ? false : method.invoke(store, arguments);
            }
            int passed = 0;
            try {
                for (; passed < 100; passed++) {
                    call.cancelled = passed >= 3;
                    ((Runnable) arguments[3]).run();
                }
                throw new KvException(KvException.Reason.COMPACTED);
            } finally {
                slices.complete(passed);
            }
        };
        StoreReads slow = (StoreReads)
                Proxy.newProxyInstance(StoreReads.class.getClassLoader(), new Class<?>[] {StoreReads.class}, endless);
        var listener = CalledService.start(kv(slow, reads, task -> {})::bind, call, new Metadata());
        listener.onMessage(
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
        listener.onHalfClose();

        assertThat(slices.get(30, TimeUnit.SECONDS)).isEqualTo(3);
    }

    @Test
    void shouldCheckALargeTransactionOutsideTheEventLoop() {
        List<Runnable> pool = new ArrayList<>();
        KvService kv = kv(reads, pool::add);
        var valid = startTxn(kv, nestedPuts(20, Integer.MAX_VALUE));
        var invalid = startTxn(kv, nestedPuts(20, 1000));
        assertThat(startTxn(kv, nestedPuts(5, 1)).status)
                .extracting(Status::getDescription)
                .isEqualTo(EtcdError.DUPLICATE_KEY.message());
        assertThat(valid.status).isNull();
        assertThat(invalid.status).isNull();

        pool.forEach(Runnable::run);

        assertThat(valid.status).extracting(Status::getDescription).isEqualTo(EtcdError.TIMEOUT.message());
        assertThat(invalid.status).extracting(Status::getDescription).isEqualTo(EtcdError.DUPLICATE_KEY.message());
    }

    /** Three levels of transactions with this many operations each. */
    private static TxnRequest nestedPuts(int width, int distinctKeysMax) {
        TxnRequest.Builder outer = TxnRequest.newBuilder();
        int puts = 0;
        for (int i = 0; i < width; i++) {
            TxnRequest.Builder middle = outer.addSuccessBuilder().getRequestTxnBuilder();
            for (int j = 0; j < width; j++) {
                TxnRequest.Builder inner = middle.addFailureBuilder().getRequestTxnBuilder();
                for (int k = 0; k < width; k++) {
                    inner.addSuccessBuilder()
                            .getRequestPutBuilder()
                            .setKey(ByteString.copyFromUtf8("k" + (puts++ % distinctKeysMax)));
                }
            }
        }
        return outer.build();
    }

    private static RecordedCall<TxnRequest, ?> startTxn(KvService kv, TxnRequest request) {
        var call = new RecordedCall<>(KVGrpc.getTxnMethod());
        var listener = CalledService.start(kv::bind, call, new Metadata());
        listener.onMessage(request);
        listener.onHalfClose();
        return call;
    }

    /** All proposals of the service time out. */
    private KvService kv(ReadGate gate, Executor checker) {
        return kv(store, gate, checker);
    }

    private KvService kv(StoreReads keys, ReadGate gate, Executor checker) {
        FairReads readers = new FairReads(new ThreadOwner(), clock);
        return new KvService(
                keys,
                (request, completion) -> completion.fail(EtcdError.TIMEOUT),
                gate,
                (request, refuse) -> true,
                withoutAuthentication(),
                headers,
                readers,
                new FairExecutor(checker),
                128,
                1 << 20);
    }

    @Test
    void shouldReportThatItIsALearner() {
        MaintenanceService maintenance = new MaintenanceService(
                store,
                (request, completion) -> completion.fail(EtcdError.TIMEOUT),
                status,
                new Alarms(store),
                new BackendQuota(-1, () -> 0),
                cluster,
                new LeadershipTransfer(cluster, status, new Group()),
                new Downgrades(cluster, reads, (request, completion) -> completion.fail(EtcdError.TIMEOUT)),
                headers,
                Runnable::run,
                new SnapshotStreams(store, () -> "3.7.0", () -> 0, Runnable::run, bytes -> {}));
        for (boolean state : new boolean[] {true, false}) {
            status.learner = state;
            StatusResponse response = CalledService.call(
                            maintenance, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                    .responses()
                    .get(0);
            assertThat(response.getIsLearner()).isEqualTo(state);
            assertThat(response.getLeader()).isEqualTo(OTHER);
        }
    }

    @Test
    void shouldAnswerAPromotionWithTheMembers() {
        cluster.add(new Member(SELF, List.of("http://h:1"), false, "self", List.of()));
        cluster.add(new Member(OTHER, List.of("http://h:2"), true, "other", List.of()));
        Reconfiguration changes = new Reconfiguration(
                cluster,
                new Group(),
                read -> read.complete(1L),
                1,
                true,
                PeerActivity.NONE,
                Clock.systemUTC(),
                promotion -> {});
        ClusterService service = new ClusterService(
                cluster, changes, (id, token, answer) -> answer.fail(EtcdError.NO_LEADER), reads, headers);

        var outcome = CalledService.call(
                service,
                ClusterGrpc.getMemberPromoteMethod(),
                MemberPromoteRequest.newBuilder().setID(OTHER).build());

        assertThat(outcome.responses()).hasSize(1);
        MemberPromoteResponse response = outcome.responses().get(0);
        assertThat(response.getHeader()).isEqualTo(headers.withoutRevision());
        assertThat(response.getMembersList())
                .extracting(member -> member.getID() + " " + member.getIsLearner())
                .containsExactly("1 false", "2 false");
    }

    @Test
    void shouldNotNameAKeyThatIsAttachedAfterThePermissionsWereChecked() throws Exception {
        Outcome.Start defaults = (Outcome.Start) CommandLine.read(List.of(), Map.of());
        TokenProvider tokens = TokenProviders.open(defaults.config(), new SecureRandom(), () -> 0, () -> 0);
        AuthStore users = new AuthStore(store, tokens.users());
        for (String name : List.of("root", "alice")) {
            users.addUser(AuthUserAddRequest.newBuilder().setName(name).build());
        }
        users.grantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        users.enable();
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        lessor.grant(LEASE, 60, System.nanoTime());
        lessor.attach(LEASE, LeasedKey.of(ByteString.copyFromUtf8("secret")));
        lessor.attachedAll();
        lessor.promote(System.nanoTime(), 0);
        Metadata alice = new Metadata();
        alice.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                tokens.assign(tokens.draw(), 0, "alice", System.nanoTime()));

        // The check sees no keys.
        assertThat(CalledService.call(
                                leases(lessor, access(users, tokens))::bind,
                                LeaseGrpc.getLeaseTimeToLiveMethod(),
                                LeaseTimeToLiveRequest.newBuilder()
                                        .setID(LEASE)
                                        .setKeys(true)
                                        .build(),
                                alice)
                        .end())
                .isNotNull()
                .satisfies(end -> assertThat(end.getDescription()).isEqualTo(EtcdError.PERMISSION_DENIED.message()));
    }

    private LeaseService leases(Lessor lessor) {
        return leases(lessor, withoutAuthentication());
    }

    private LeaseService leases(Lessor lessor, Access access) {
        return leases(lessor, access, Runnable::run);
    }

    private LeaseService leases(Lessor lessor, Access access, Executor readers) {
        return leases(lessor, access, readers, store.responseMemory());
    }

    private LeaseService leases(Lessor lessor, Access access, Executor readers, MemoryAccount responses) {
        var renewals = new LeaseRenewals(
                lessor,
                then -> quorum.await(then),
                reads,
                lease -> false,
                (request, done) -> done.fail(EtcdError.TIMEOUT),
                () -> clock.nanos(),
                Duration.ofSeconds(7));
        var held = new HeldRenewals(lessor, () -> clock.nanos(), 0);
        return new LeaseService(
                lessor,
                new KeepAliveStreams(renewals::renew, new Leader(), held, lessor.limits(), () -> clock.nanos()),
                new Leader(),
                (request, completion) -> completion.fail(EtcdError.TIMEOUT),
                reads,
                (request, refuse) -> true,
                headers,
                access,
                () -> 1,
                readers,
                responses);
    }

    @Test
    void shouldCountAListOfLeasesOnce() throws Exception {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        for (int i = 0; i < 3000; i++) {
            lessor.grant(Long.MAX_VALUE - i, 60, System.nanoTime());
        }
        WireMessage list = LeaseList.of(headers.current(), lessor, ResponseReservation.urgent(store.responseMemory()));

        try (list) {
            assertThat(store.responseMemory().used()).isEqualTo(3000L * Long.BYTES);
            assertThat(list.uncountedBytes()).as("one part").isEqualTo(13_000);
        }
        assertThat(store.responseMemory().used()).isZero();
    }

    @Test
    void shouldRefuseTheKeysOfALeaseThatCanNeverFit() throws Exception {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        lessor.grant(LEASE, 60, System.nanoTime());
        lessor.attach(LEASE, LeasedKey.of(ByteString.copyFromUtf8("a")));
        BindableService leases = leases(lessor)::bind;
        LeaseTimeToLiveRequest withKeys =
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build();
        // A follower forwards the request, and must have returned the memory afterwards.
        var ignored = CalledService.call(leases, LeaseGrpc.getLeaseTimeToLiveMethod(), withKeys);
        assertThat(store.responseMemory().used()).isZero();

        lessor.promote(System.nanoTime(), 0);
        MemoryAccount tiny = store.memory().withLimit(MemoryUse.RESPONSES, 1).account(MemoryUse.RESPONSES);
        BindableService small = leases(lessor, withoutAuthentication(), Runnable::run, tiny)::bind;
        assertThat(CalledService.call(small, LeaseGrpc.getLeaseTimeToLiveMethod(), withKeys)
                        .end())
                .isNotNull()
                .satisfies(end -> assertThat(end.getDescription()).isEqualTo(EtcdError.RESPONSE_TOO_LARGE.message()));
        assertThat(CalledService.call(leases, LeaseGrpc.getLeaseTimeToLiveMethod(), withKeys)
                        .responses())
                .hasSize(1);
        assertThat(store.responseMemory().used()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldListManyKeysOfALeaseOutsideTheEventLoop(boolean electedMeanwhile) throws LeaseException {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        lessor.grant(LEASE, 60, System.nanoTime());
        election = () -> lessor.promote(System.nanoTime(), 0);
        if (!electedMeanwhile) {
            election.run();
        }
        for (int i = 0; i < 1000; i++) {
            lessor.attach(LEASE, LeasedKey.of(ByteString.copyFromUtf8("key-" + i)));
        }
        List<Runnable> longReads = new ArrayList<>();
        CalledService.Outcome<LeaseTimeToLiveResponse> asked = CalledService.call(
                leases(lessor, withoutAuthentication(), longReads::add)::bind,
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build());
        assertThat(asked.responses()).isEmpty();

        longReads.forEach(Runnable::run);
        assertThat(asked.responses())
                .singleElement()
                .satisfies(left -> assertThat(left.getKeysCount()).isEqualTo(1000));
        assertThat(store.responseMemory().used()).isZero();
    }

    @Test
    void shouldReturnTheKeysOfALeaseOnceAllAreAttached() throws LeaseException {
        Lessor lessor = new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
        lessor.grant(LEASE, 60, System.nanoTime());
        lessor.restore();
        lessor.promote(System.nanoTime(), 0);
        LeaseTimeToLiveRequest question =
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build();
        LeaseTimeToLiveRequest withKeys = question.toBuilder().setKeys(true).build();
        BindableService leases = leases(lessor)::bind;
        assertThat(CalledService.call(leases, LeaseGrpc.getLeaseTimeToLiveMethod(), question)
                        .responses())
                .as("who asks for no keys does not wait")
                .hasSize(1);
        CalledService.Outcome<LeaseTimeToLiveResponse> asked =
                CalledService.call(leases, LeaseGrpc.getLeaseTimeToLiveMethod(), withKeys);
        assertThat(asked.responses()).isEmpty();

        lessor.attach(LEASE, LeasedKey.of(ByteString.copyFromUtf8("a")));
        lessor.attachedAll();
        assertThat(asked.responses())
                .singleElement()
                .satisfies(left -> assertThat(left.getKeysList()).containsExactly(ByteString.copyFromUtf8("a")));

        lessor.restore();
        lessor.promote(System.nanoTime(), 0);
        lessor.stop();
        assertThat(CalledService.call(leases, LeaseGrpc.getLeaseTimeToLiveMethod(), withKeys)
                        .end())
                .isNotNull()
                .satisfies(end -> assertThat(end.getDescription()).isEqualTo(EtcdError.STOPPED.message()));
    }

    private Access withoutAuthentication() {
        return access(new AuthStore(store, UserTokens.STATELESS), TokenProviders.none());
    }

    private Access access(AuthStore users, TokenProvider tokens) {
        return new Access(
                users,
                tokens,
                new RequestAuthorizer(new NoLeaseKeys()),
                status,
                read -> read.complete(0L),
                (executor, then) -> then.complete(true),
                false);
    }

    /** A leader that returns the same TTL for every lease, unless a test replaces {@link #forwarding}. */
    private final class Leader implements LeaderLessor {
        @Override
        public void renew(long lease, Completion<Long> completion) {
            forwarding.accept(lease, completion);
        }

        @Override
        public void reportHeld() {}

        @Override
        public void timeToLive(
                LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion, Runnable local) {
            if (election != null) {
                election.run();
                local.run();
                return;
            }
            completion.complete(LeaseTimeToLiveResponse.newBuilder()
                    .setID(request.getID())
                    .setTTL(LEADERS_TTL)
                    .build());
        }
    }

    /** A Raft group in which every member has the whole log, and every change is made. */
    private final class Group implements RaftGroup {
        @Override
        public void change(
                ConfChangeType type, long memberId, ByteString context, Completion<Cluster.View> completion) {
            cluster.promote(memberId);
            completion.complete(cluster.view());
        }

        @Override
        public void status(Completion<RaftStatus> completion) {
            TreeMap<Long, PeerProgress> progress = new TreeMap<>();
            for (long member : new long[] {SELF, OTHER}) {
                progress.put(
                        member, new PeerProgress(PeerProgress.State.REPLICATE, 5, 6, false, false, true, 0, 0, false));
            }
            completion.complete(new RaftStatus(
                    SELF,
                    HardState.EMPTY,
                    new SoftState(SELF, RaftRole.LEADER),
                    0,
                    ConfState.ofVoters(SELF),
                    progress,
                    0));
        }

        @Override
        public void transferLeadership(long toMember, Completion<Long> completion) {
            completion.fail(EtcdError.TIMEOUT_LEADER_TRANSFER);
        }
    }

    private static FakeStatus followerStatus() {
        FakeStatus status = new FakeStatus();
        status.leader = OTHER;
        status.term = 3;
        status.committedIndex = 5;
        status.appliedIndex = 4;
        return status;
    }
}
