package dev.cairn.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.GrantRule;
import dev.cairn.auth.LeaseKeys;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.access.TokenProvider;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.member.loop.RaftControl;
import dev.cairn.member.loop.RequestIds;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestHeader;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.telemetry.metrics.Metrics;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An {@link Applier} with all its parts on a store in memory. Confined to the test's thread. */
final class ApplyFixture implements AutoCloseable {
    static final long QUOTA_BYTES = 10_000;
    static final long TERM = 3;

    /** The outcome of an entry for which the proposer was not called. */
    static final Object PENDING = "pending";

    final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    final Lessor lessor = new Lessor(store, new LessorOptions(2, 0), ExpirySink.NONE, 0);
    final Alarms alarms = new Alarms(store);
    final TokenProvider tokens = simpleTokens();
    final AuthStore users = new AuthStore(store, tokens.users());
    final BackendQuota quota;
    final Applier applier;

    long index;
    long bytesInUse;
    int noSpaceAlarmsProposed;

    /** The response or error that the proposer of the last entry has received. */
    Object outcome = PENDING;

    ApplyFixture() {
        this(fixture -> new BackendQuota(QUOTA_BYTES, () -> fixture.bytesInUse));
    }

    ApplyFixture(Function<ApplyFixture, BackendQuota> quotaOf) {
        this(quotaOf, false);
    }

    ApplyFixture(Function<ApplyFixture, BackendQuota> quotaOf, boolean dropsV2Keys) {
        quota = quotaOf.apply(this);
        store.setLeases(lessor);
        users.restore();
        LeaseKeys leaseKeys = new LeaseKeys() {
            @Override
            public @Nullable List<ByteString> attachedKeys(long lease) {
                return lessor.attachedKeys(lease);
            }

            @Override
            public long[] leases() {
                return lessor.leases();
            }
        };
        RaftControl control = new RaftControl(
                LoopLimits.forHeap(1L << 30),
                new EntrySettings(1, 2),
                new RequestIds(1, 0),
                new StatusBoard(1, () -> index, () -> 0),
                1000,
                () -> {},
                () -> {},
                () -> 0);
        Completion<StoreResponse> proposer = Completion.of(result -> receive(result.message()), this::receive);
        applier = new Applier(
                store,
                lessor,
                new ClusterChanges(new Cluster(new MemberIdentity(1, 1), store), 1, control, () -> {}),
                alarms,
                quota,
                new AuthApplier(
                        users,
                        new RequestAuthorizer(leaseKeys),
                        tokens,
                        store::currentRevision,
                        (request, entry) -> GrantRule.ETCD),
                id -> id == 0 ? null : proposer,
                caller -> {
                    noSpaceAlarmsProposed++;
                    if (caller != null) {
                        caller.fail(EtcdError.NO_SPACE);
                    }
                },
                (user, revocation) -> {},
                new ApplyMeter(new Metrics().server, Duration.ofMinutes(1)),
                32 << 10,
                dropsV2Keys,
                () -> 0);
    }

    /** Applies a request that was proposed here without a user, and returns its outcome. */
    Object apply(InternalRaftRequest.Builder request) {
        return apply("", request);
    }

    /** Applies a request that the user proposed here, and returns its outcome. */
    Object apply(String user, InternalRaftRequest.Builder request) {
        RequestHeader.Builder header = RequestHeader.newBuilder()
                .setID(index + 1)
                .setUsername(user)
                .setAuthRevision(users.snapshot().revision());
        return applyAsIs(request.clone().setHeader(header));
    }

    /** Applies a request as it is. Without an ID it has no proposer here. */
    Object applyAsIs(InternalRaftRequest.Builder request) {
        outcome = PENDING;
        applier.apply(entry(++index, request));
        return outcome;
    }

    /** The stored keys with their values, as {@code key=value}. */
    List<String> contents() throws KvException {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(bytes("\0"))
                .setRangeEnd(bytes("\0"))
                .build();
        TxnRequest read = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(all))
                .build();
        return store.readTxn(read).getResponses(0).getResponseRange().getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
                .toList();
    }

    @Override
    public void close() {
        store.close();
    }

    static Entry entry(long index, InternalRaftRequest.Builder request) {
        return new Entry(TERM, index, EntryType.NORMAL, request.build().toByteString());
    }

    static InternalRaftRequest.Builder request() {
        return InternalRaftRequest.newBuilder();
    }

    static InternalRaftRequest.Builder put(String key, String value) {
        return request().setPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)));
    }

    static InternalRaftRequest.Builder put(String key, long lease) {
        return request().setPut(PutRequest.newBuilder().setKey(bytes(key)).setLease(lease));
    }

    static InternalRaftRequest.Builder delete(String key) {
        return request().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)));
    }

    static InternalRaftRequest.Builder grant(long lease, long ttlSeconds) {
        return request()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(ttlSeconds));
    }

    static InternalRaftRequest.Builder revoke(long lease) {
        return request().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease));
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private void receive(Object result) {
        assertThat(outcome).as("a request is completed once").isSameAs(PENDING);
        outcome = result;
    }

    private static TokenProvider simpleTokens() {
        try {
            Outcome.Start defaults = (Outcome.Start) CommandLine.read(List.of(), Map.of());
            return TokenProviders.open(defaults.config(), new SecureRandom(), () -> 0, () -> 0);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
