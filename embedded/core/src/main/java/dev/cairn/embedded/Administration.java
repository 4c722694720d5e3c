package dev.cairn.embedded;

import com.google.protobuf.ByteString;
import dev.cairn.lease.LeaseException;
import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.server.EtcdServer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Changes the cluster through its log, as root. Confined to the caller's thread. */
final class Administration {
    private static final int REVOCATIONS_IN_FLIGHT_MAX = 1000;
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[] {0});

    private static final ByteString RESET_KEY = ByteString.copyFromUtf8("\0reset");

    /** A client or the server has done the same meanwhile. */
    private static final Set<EtcdError> ALREADY_DONE = Set.of(EtcdError.LEASE_NOT_FOUND, EtcdError.COMPACTED);

    private final EtcdServer server;
    private final Deadline deadline;

    /** @param server a member that is up to date */
    Administration(EtcdServer server, Deadline deadline) {
        this.server = server;
        this.deadline = deadline;
    }

    long compact() {
        long revision = server.store().currentRevision();
        apply(request().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
        return revision;
    }

    void raiseNoSpace() {
        alarm(AlarmRequest.AlarmAction.ACTIVATE, server.cluster().identity().memberId(), AlarmType.NOSPACE);
    }

    void clearAlarms() {
        for (AlarmMember alarm : server.alarms().list(AlarmType.NONE)) {
            alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm.getMemberID(), alarm.getAlarm());
        }
    }

    /** Runs the jump once the leader measures the time of leases: a later promotion would renew all of them. */
    void expireLeasesAfter(Runnable jump) {
        deadline.await("the leader to take over the leases", server.lessor()::isPrimary);
        jump.run();
        try {
            long[] expired = server.lessor().expired(System.nanoTime());
            Arrays.sort(expired);
            revoke(expired);
        } catch (LeaseException e) {
            throw new EmbeddedEtcdException("the leader has changed during the jump, which renews all leases", e);
        }
    }

    void removeEverything() {
        clearAlarms();
        if (server.users().isEnabled()) {
            apply(request().setAuthDisable(AuthDisableRequest.getDefaultInstance()));
        }
        for (String user : server.users().userNames()) {
            apply(request().setAuthUserDelete(AuthUserDeleteRequest.newBuilder().setName(user)));
        }
        for (String role : server.users().roleNames()) {
            apply(request().setAuthRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(role)));
        }
        for (QuotaUsage usage : server.store().quotas().list()) {
            apply(QuotaEntry.of(PrefixQuota.newBuilder()
                    .setPrefix(usage.getQuota().getPrefix())
                    .build()));
        }
        revoke(server.lessor().unsortedLeases());
        apply(request()
                .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ALL_KEYS).setRangeEnd(ALL_KEYS)));
        if (server.store().currentRevision() > Math.max(1, server.store().compactedRevision())) {
            // A watch can begin at the compacted revision, so that must not be one with events of the test.
            apply(request().setPut(PutRequest.newBuilder().setKey(RESET_KEY)));
            apply(request().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(RESET_KEY)));
        }
        compact();
    }

    private void revoke(long[] leases) {
        Queue<CompletableFuture<Optional<EtcdError>>> pending = new ArrayDeque<>();
        for (long lease : leases) {
            if (pending.size() == REVOCATIONS_IN_FLIGHT_MAX) {
                await(pending.remove());
            }
            pending.add(propose(
                    request().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))));
        }
        pending.forEach(this::await);
    }

    private void alarm(AlarmRequest.AlarmAction action, long member, AlarmType type) {
        apply(request()
                .setAlarm(AlarmRequest.newBuilder()
                        .setAction(action)
                        .setMemberID(member)
                        .setAlarm(type)));
    }

    private static InternalRaftRequest.Builder request() {
        return InternalRaftRequest.newBuilder();
    }

    private void apply(InternalRaftRequest.Builder request) {
        await(propose(request));
    }

    private CompletableFuture<Optional<EtcdError>> propose(InternalRaftRequest.Builder request) {
        return Deadline.<StoreResponse>send(completion -> server.rootProposer().propose(request, completion));
    }

    private void await(CompletableFuture<Optional<EtcdError>> outcome) {
        Optional<EtcdError> error = deadline.get("a change to be applied", outcome);
        if (error.isPresent() && !ALREADY_DONE.contains(error.get())) {
            throw new EmbeddedEtcdException(error.get().message());
        }
    }
}
