package dev.cairn.member.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import dev.cairn.auth.AuthException;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.lease.Checkpoint;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.entry.V2Entry;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.Revocation;
import dev.cairn.member.restore.RevisionRaise;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmResponse;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.CompactionResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries one by one, each exactly once and with the same result on every member, and completes the
 * requests that were proposed here. Confined to the apply loop.
 *
 * <p>The changes of an entry and its index become durable together, so a restarted member continues with the entry
 * after the last durable one. A result that depends only on the entry and the state before it must be the same on all
 * members. This includes refusals. So no setting of this member may take part in it: see {@link EntrySettings}.
 *
 * <p>When no caller waits for the response (on other members, in a replay), no key-values are read for it, so that an
 * entry costs only its writes.
 */
public final class Applier {
    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);

    /** The field for requests of the v2 API, which releases before 3.7 wrote to the log. */
    private static final int V2_REQUEST_FIELD = 2;

    /**
     * The limit for nested protobuf messages. Every entry in the log must be readable. Other members accept requests
     * that are nested more deeply than gRPC allows here, up to 128 nested transactions, and the entry adds an envelope.
     */
    private static final int NESTING_MAX = 1000;

    private final StoreWrites store;
    private final Lessor lessor;
    private final ClusterChanges cluster;
    private final Alarms alarms;
    private final BackendQuota quota;
    private final AuthApplier auth;
    private final LongFunction<@Nullable Completion<StoreResponse>> proposers;
    private final Consumer<@Nullable Completion<?>> quotaExceeded;
    private final BiConsumer<String, Revocation> unclaimed;
    private final ApplyMeter meter;
    private final long keptBytesMax;
    private final boolean dropsV2Keys;
    private final NanoClock clock;

    /**
     * @param proposers returns the completion of the request with this ID; null when it was not proposed here
     * @param quotaExceeded raises this member's NOSPACE alarm, and then fails the write's caller, if there is one
     * @param unclaimed receives each revocation that no request of this member waits for, with its user
     * @param meter receives each request after it was applied
     * @param keptBytesMax how many bytes of key-values a response keeps in memory
     * @param dropsV2Keys whether a key that etcd 3.5 writes to its v2 store is left out; otherwise its entry throws
     */
    public Applier(
            StoreWrites store,
            Lessor lessor,
            ClusterChanges cluster,
            Alarms alarms,
            BackendQuota quota,
            AuthApplier auth,
            LongFunction<@Nullable Completion<StoreResponse>> proposers,
            Consumer<@Nullable Completion<?>> quotaExceeded,
            BiConsumer<String, Revocation> unclaimed,
            ApplyMeter meter,
            long keptBytesMax,
            boolean dropsV2Keys,
            NanoClock clock) {
        this.dropsV2Keys = dropsV2Keys;
        this.keptBytesMax = keptBytesMax;
        this.clock = clock;
        this.store = store;
        this.lessor = lessor;
        this.cluster = cluster;
        this.alarms = alarms;
        this.quota = quota;
        this.auth = auth;
        this.proposers = proposers;
        this.quotaExceeded = quotaExceeded;
        this.unclaimed = unclaimed;
        this.meter = meter;
    }

    /**
     * Attaches some more of the stored keys to their leases. Returns whether there are more. Called between two
     * entries.
     */
    boolean attachMore() {
        return store.attachMore();
    }

    /**
     * Applies the entry and records its index.
     *
     * @return the configuration change that the Raft core has to apply too; null for any other entry
     */
    @Nullable
    ConfChange apply(Entry entry) {
        (entry.type() == EntryType.NORMAL
                        ? FailPoint.BEFORE_APPLY_ONE_ENTRY_NORMAL
                        : FailPoint.BEFORE_APPLY_ONE_CONF_CHANGE)
                .hit();
        ConfChange change = null;
        V2Entry v2 = V2Entry.of(entry);
        if (v2 != null) {
            applyV2(v2, entry.index());
        } else if (entry.type() != EntryType.NORMAL) {
            change = cluster.apply(entry);
            store.confState(ConfStateFormat.encode(cluster.view()));
        } else if (!entry.data().isEmpty()) {
            InternalRaftRequest request = decode(entry);
            long id = request.hasHeader() ? request.getHeader().getID() : request.getID();
            Completion<StoreResponse> proposer = proposers.apply(id);
            applyNormal(request, proposer, entry);
            return null;
        }
        store.applied(entry.index(), entry.term());
        return change;
    }

    private void applyV2(V2Entry entry, long index) {
        InternalRaftRequest request = entry.asV3();
        if (request != null) {
            cluster.carryOut(request);
        } else if (entry.setsKey()) {
            if (!dropsV2Keys) {
                // The entry stays unapplied, so each start stops here until the operator has decided.
                throw new IllegalStateException("entry " + index + " writes a key to the v2 store of etcd 3.5, which"
                        + " would be lost here; " + V2Entry.REMEDY);
            }
            LOG.atWarn()
                    .setMessage("ignored a write to the v2 store of etcd 3.5; its keys do not move to this server")
                    .addKeyValue("entry-index", index)
                    .log();
        }
    }

    private void applyNormal(InternalRaftRequest request, @Nullable Completion<StoreResponse> proposer, Entry entry) {
        long start = System.nanoTime();
        EtcdError error = null;
        StoreResponse response = null;
        boolean room = true;
        try {
            error = refusal(request);
            if (error == null) {
                error = auth.refusal(request);
            }
            if (error == null) {
                room = quota.makeRoomFor(request);
                response = carryOut(request, entry.index(), proposer);
            }
        } catch (KvException e) {
            if (e.reason() == KvException.Reason.QUOTA_EXCEEDED) {
                response = StoreResponse.of(
                        QuotaRefusal.newBuilder().setReason(e.getMessage()).build());
                // Nothing was written, so it must not raise the alarm for all prefixes.
                room = true;
            } else {
                // After RESPONSE_TOO_LARGE the write stays, as on every other member.
                error = EtcdErrors.of(e);
            }
        } catch (LeaseException e) {
            error = errorOf(e);
        } catch (AuthException e) {
            error = EtcdErrors.of(e.error());
        }
        store.applied(entry.index(), entry.term());
        if (!room) {
            // The write stays, as on every other member. The error tells the client that the quota is now exceeded.
            meter.applied(request, start, response, EtcdError.NO_SPACE);
            if (response != null) {
                response.close();
            }
            quotaExceeded.accept(proposer);
            return;
        }
        meter.applied(request, start, response, error);
        if (proposer == null) {
            return;
        }
        if (error != null) {
            proposer.fail(error);
        } else if (response != null) {
            proposer.complete(response);
        }
    }

    /** The error for a request that an active alarm forbids; null when it is allowed. */
    private @Nullable EtcdError refusal(InternalRaftRequest request) {
        if (alarms.isActive(AlarmType.CORRUPT)
                && (request.hasPut()
                        || request.hasRange()
                        || request.hasDeleteRange()
                        || request.hasTxn()
                        || request.hasCompaction()
                        || request.hasLeaseGrant()
                        || request.hasLeaseRevoke())) {
            return EtcdError.CORRUPT;
        }
        if (alarms.isActive(AlarmType.NOSPACE) && BackendQuota.isLimited(request)) {
            return EtcdError.NO_SPACE;
        }
        return null;
    }

    /** @return the response; null when the request is completed later */
    private @Nullable StoreResponse carryOut(
            InternalRaftRequest request, long index, @Nullable Completion<StoreResponse> proposer)
            throws KvException, LeaseException, AuthException {
        boolean wantsResponse = proposer != null && !proposer.isAbandoned();
        if (request.hasPut()) {
            return wantsResponse
                    ? store.put(request.getPut(), keptBytesMax)
                    : StoreResponse.of(store.putWithoutResponse(request.getPut()));
        }
        if (request.hasTxn()) {
            return wantsResponse
                    ? store.txn(request.getTxn(), keptBytesMax)
                    : StoreResponse.of(store.txnWithoutResponse(request.getTxn()));
        }
        if (request.hasDeleteRange()) {
            return wantsResponse
                    ? store.deleteRange(request.getDeleteRange(), keptBytesMax)
                    : StoreResponse.of(store.deleteRangeWithoutResponse(request.getDeleteRange()));
        }
        MessageLite response = carryOutOther(request, index, proposer);
        return response == null ? null : StoreResponse.of(response);
    }

    /** As {@link #carryOut}, for requests whose responses have no key-values. */
    private @Nullable MessageLite carryOutOther(
            InternalRaftRequest request, long index, @Nullable Completion<StoreResponse> proposer)
            throws KvException, LeaseException, AuthException {
        if (request.hasLeaseRevoke()) {
            Revocation revocation = revoke(request.getLeaseRevoke().getID());
            if (proposer == null) {
                unclaimed.accept(request.getHeader().getUsername(), revocation);
            }
            return revocation.toResult();
        }
        if (request.hasLeaseGrant()) {
            return grant(request.getLeaseGrant(), EntrySettings.hasFinalTtl(request));
        }
        if (request.hasCompaction()) {
            return compact(request.getCompaction(), proposer);
        }
        // Before the alarms, because the intended members travel in a request for those.
        MessageLite ofCluster = cluster.carryOut(request);
        if (ofCluster != null) {
            return ofCluster;
        }
        if (request.hasAlarm()) {
            return alarm(request.getAlarm());
        }
        if (request.hasLeaseCheckpoint()) {
            for (LeaseCheckpoint checkpoint : request.getLeaseCheckpoint().getCheckpointsList()) {
                lessor.checkpoint(
                        checkpoint.getID(),
                        Checkpoint.of(checkpoint.getRemainingTTL(), checkpoint.getUnknownFields()),
                        clock.nanos());
            }
            return LeaseCheckpointResponse.newBuilder().setHeader(header()).build();
        }
        if (request.hasRange()) {
            // Reads change nothing and are answered from the store. A read in the log needs no work.
            return null;
        }
        MessageLite ofAuth = auth.carryOut(request, index);
        if (ofAuth != null) {
            return ofAuth;
        }
        PrefixQuota limits = QuotaEntry.in(request);
        if (limits != null) {
            return store.setQuota(limits);
        }
        if (QuotaEntry.addsMargins(request)) {
            store.quotas().addMargins(store);
            return NoArguments.getDefaultInstance();
        }
        if (QuotaEntry.addsExemptions(request)) {
            store.quotas().addExemptions(store);
            return NoArguments.getDefaultInstance();
        }
        if (RevisionRaise.apply(request, store)) {
            return NoArguments.getDefaultInstance();
        }
        if (request.getUnknownFields().hasField(V2_REQUEST_FIELD)) {
            // The v2 store does not exist here.
            return null;
        }
        throw new IllegalStateException("unsupported request in log: " + request);
    }

    private LeaseGrantResponse grant(LeaseGrantRequest request, boolean hasFinalTtl) throws LeaseException {
        long ttl = hasFinalTtl
                ? lessor.grantExactly(request.getID(), request.getTTL(), clock.nanos())
                : lessor.grant(request.getID(), request.getTTL(), clock.nanos());
        return LeaseGrantResponse.newBuilder()
                .setHeader(header())
                .setID(request.getID())
                .setTTL(ttl)
                .build();
    }

    private Revocation revoke(long lease) throws LeaseException {
        // The keys attached to the lease must not depend on how many keys this member has attached since its start.
        store.attachAll();
        List<ByteString> keys = lessor.revoke(lease);
        store.deleteKeys(keys);
        return new Revocation(lease, keys, store.currentRevision());
    }

    private @Nullable MessageLite compact(CompactionRequest request, @Nullable Completion<StoreResponse> proposer)
            throws KvException {
        CompactionResponse.Builder response = CompactionResponse.newBuilder();
        if (!request.getPhysical() || proposer == null) {
            store.scheduleCompaction(request.getRevision(), null);
            return response.setHeader(header()).build();
        }
        CompactionResponse answer = response.setHeader(header()).build();
        store.scheduleCompaction(request.getRevision(), () -> proposer.complete(StoreResponse.of(answer)));
        return null;
    }

    private AlarmResponse alarm(AlarmRequest request) {
        AlarmResponse.Builder response = AlarmResponse.newBuilder();
        AlarmType type = request.getAlarm();
        AlarmMember alarm = Alarms.of(request.getMemberID(), request.getAlarmValue());
        switch (request.getAction()) {
            case GET -> response.addAllAlarms(alarms.list(type));
            case ACTIVATE -> {
                if (type != AlarmType.NONE) {
                    // Each refused write repeats the alarm.
                    if (!alarms.isActive(request.getMemberID(), type)) {
                        LOG.atWarn()
                                .setMessage("alarm raised")
                                .addKeyValue("alarm", type)
                                .addKeyValue("from", Long.toHexString(request.getMemberID()))
                                .log();
                    }
                    response.addAlarms(alarms.activate(alarm));
                }
            }
            case DEACTIVATE -> {
                if (alarms.deactivate(alarm)) {
                    response.addAlarms(alarm);
                    LOG.atWarn()
                            .setMessage("alarm disarmed")
                            .addKeyValue("alarm", type)
                            .addKeyValue("from", Long.toHexString(request.getMemberID()))
                            .log();
                }
            }
            case UNRECOGNIZED ->
                LOG.atWarn()
                        .setMessage("ignored alarm request with unknown action")
                        .addKeyValue("action", request.getActionValue())
                        .log();
        }
        return response.build();
    }

    private ResponseHeader header() {
        return ResponseHeader.newBuilder().setRevision(store.currentRevision()).build();
    }

    private static InternalRaftRequest decode(Entry entry) {
        try {
            CodedInputStream in = entry.data().newCodedInput();
            in.setRecursionLimit(NESTING_MAX);
            // Avoids a copy: the store copies the value anyway.
            in.enableAliasing(true);
            InternalRaftRequest request = InternalRaftRequest.parseFrom(in);
            in.checkLastTagWas(0);
            return request;
        } catch (IOException e) {
            throw new IllegalStateException("invalid request in log entry " + entry.index(), e);
        }
    }

    private static EtcdError errorOf(LeaseException refusal) {
        return switch (refusal.reason()) {
            case LEASE_NOT_FOUND -> EtcdError.LEASE_NOT_FOUND;
            case LEASE_EXISTS -> EtcdError.LEASE_EXISTS;
            case NOT_PRIMARY -> EtcdError.NOT_PRIMARY_LESSOR;
            case TTL_TOO_LARGE -> EtcdError.LEASE_TTL_TOO_LARGE;
        };
    }
}
