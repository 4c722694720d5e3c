package dev.cairn.v2;

import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One write of a client: its deadline, the lease of its node, and its reply. Confined to the {@link WriteBatch} that
 * has taken it, which may run on the thread of another request.
 */
final class WriteRequest {
    /** The request timeout of etcd. */
    static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(7);

    private final KeyRequest request;
    private final Clocks clocks;
    private final long nowNanos;
    private final long expiration;
    private final long deadline;
    private final CompletableFuture<Reply> reply = new CompletableFuture<>();
    private long lease;

    WriteRequest(KeyRequest request, Clocks clocks) {
        this.request = request;
        this.clocks = clocks;
        nowNanos = clocks.wallNanos();
        deadline = clocks.monotonicNanos() + LIMIT_NANOS;
        Long ttl = request.ttl();
        // Overflow wraps around, as in etcd.
        expiration = ttl == null ? 0 : nowNanos + ttl * TimeUnit.SECONDS.toNanos(1);
    }

    KeyRequest request() {
        return request;
    }

    /** The time on the wall clock at which the write arrived. */
    long arrival() {
        return nowNanos;
    }

    CompletionStage<Reply> reply() {
        return reply;
    }

    boolean isAnswered() {
        return reply.isDone();
    }

    boolean isOverdue() {
        return clocks.monotonicNanos() - deadline >= 0;
    }

    WriteTicket newTicket(V3Store v3) {
        return new WriteTicket(v3, clocks, request.path(), nowNanos, deadline);
    }

    WritePlan plan(LookupResult found, boolean occupied, WriteRules.Slot slot) {
        return new WriteRules(request, found, slot, expiration, lease, nowNanos).decide(occupied);
    }

    /** Whether the plan must be made again after {@link #grantLease}. */
    boolean lacksLease(WritePlan plan) {
        return Objects.requireNonNull(plan.node()).expiration() != 0 && lease == 0;
    }

    /**
     * A failure of the store answers the write, and does not fail the stage. The write may have been meant to keep its
     * node alive, so the node's lease is renewed then, which works in a full store too.
     *
     * @param old the node that the write would replace
     */
    CompletionStage<?> grantLease(V3Store v3, @Nullable Node old) {
        long seconds = Math.max(1, EventJson.ttl(expiration, nowNanos));
        return v3.grant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
                .thenAccept(granted -> lease = granted.getID())
                .exceptionally(failure -> {
                    if (old != null && old.lease() != 0) {
                        v3.renew(old.lease());
                    }
                    fail(failure);
                    return null;
                });
    }

    /**
     * Sends the transaction of a plan, and answers the write unless it has to be tried again. Completes with the
     * response, which is empty if the call has failed.
     */
    CompletionStage<Optional<TxnResponse>> commit(V3Store v3, WritePlan plan, TxnRequest transaction) {
        return WritePlan.send(v3, transaction).handle((response, failure) -> {
            if (failure != null) {
                commitFailed(v3, V3Failure.of(failure));
                return Optional.empty();
            }
            if (response.getSucceeded()) {
                succeed(v3, plan.completedBy(response), response.getHeader().getRevision());
            }
            return Optional.of(response);
        });
    }

    private void commitFailed(V3Store v3, V3Failure failure) {
        switch (failure.kind()) {
            // The lease has expired in the meantime, or, after a pause, it had little time left.
            case LEASE_NOT_FOUND -> lease = 0;
            case QUOTA_EXCEEDED, REFUSED -> abort(v3, failure);
            default -> fail(failure);
        }
    }

    private void succeed(V3Store v3, WritePlan plan, long revision) {
        Node prev = plan.prevNode();
        if (prev != null && prev.lease() != 0) {
            v3.revoke(prev.lease());
        }
        Node node = EventFactory.at(Objects.requireNonNull(plan.node()), revision);
        String action = Objects.requireNonNull(plan.record()).action();
        boolean created = action.equals("create") || action.equals("set") && prev == null;
        boolean silent = request.noValueOnSuccess() && !action.endsWith("elete");
        String body =
                silent ? EventJson.event(action, null, null, nowNanos) : EventJson.event(action, node, prev, nowNanos);
        reply.complete(new Reply.Complete(created ? 201 : 200, body, revision, true));
    }

    void refuse(V3Store v3, V2Error refusal) {
        dropLease(v3);
        reply.complete(KeysApi.refused(refusal));
    }

    /** Fails a write that has certainly not been applied. */
    void abort(V3Store v3, Throwable failure) {
        dropLease(v3);
        fail(failure);
    }

    /** Fails a write that may have been applied. The node may use the lease, so the lease is left to expire. */
    void fail(Throwable failure) {
        reply.completeExceptionally(failure);
    }

    private void dropLease(V3Store v3) {
        if (lease != 0) {
            v3.revoke(lease);
            lease = 0;
        }
    }
}
