package dev.cairn.v2;

import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One write: reads the node, decides, and commits a transaction that is conditional on what was read; if the condition
 * fails, it starts again. The first read is serializable; an error is returned only if a linearizable read confirms it.
 * A write that keeps losing conflicts queues with a {@link WriteTicket}. Confined to the callbacks of the store.
 */
final class WriteRequest {
    /** The request timeout of etcd. */
    static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(7);

    /**
     * After this many attempts, an in-order key may have a lower name than its index, so that the write succeeds
     * despite writes to other paths. If it fails once more, it queues.
     */
    private static final int EXACT_ATTEMPTS = 8;

    private static final String TIMED_OUT = "etcdserver: request timed out";

    private final V3Store v3;
    private final KeyRequest request;
    private final Clocks clocks;
    private final long nowNanos;
    private final long expiration;
    private final long deadline;
    private final WriteTicket ticket;
    private int attempts;
    private boolean linearizable;
    private long lease;

    WriteRequest(V3Store v3, KeyRequest request, Clocks clocks) {
        this.v3 = v3;
        this.request = request;
        this.clocks = clocks;
        nowNanos = clocks.wallNanos();
        deadline = clocks.monotonicNanos() + LIMIT_NANOS;
        ticket = new WriteTicket(v3, clocks, request.path(), nowNanos, deadline);
        Long ttl = request.ttl();
        // Overflow wraps around, as in etcd.
        expiration = ttl == null ? 0 : nowNanos + ttl * TimeUnit.SECONDS.toNanos(1);
    }

    CompletionStage<Reply> write() {
        return attempt().whenComplete((reply, failure) -> ticket.release());
    }

    private CompletionStage<Reply> attempt() {
        if (clocks.monotonicNanos() - deadline >= 0) {
            dropLease();
            return CompletableFuture.failedFuture(new V3Failure(V3Failure.Kind.OTHER, TIMED_OUT));
        }
        attempts++;
        return LookupResult.lookUp(v3, WriteRules.pathToRead(request), linearizable)
                .thenCompose(this::found);
    }

    private CompletionStage<Reply> found(LookupResult found) {
        Node node = found.node();
        boolean occupiedMatters = request.method().equals("DELETE")
                && request.dir()
                && !request.recursive()
                && !request.compares()
                && node != null
                && node.dir()
                && !found.path().isEmpty();
        if (!occupiedMatters) {
            return decide(found, false);
        }
        return Listing.read(v3, found.path(), false, true, found.revision())
                .thenCompose(listed -> decide(found, !listed.isEmpty()));
    }

    private CompletionStage<Reply> decide(LookupResult found, boolean occupied) {
        WritePlan plan = new WriteRules(request, found, expiration, lease, nowNanos)
                .decide(occupied, attempts <= EXACT_ATTEMPTS && !ticket.isHeld());
        V2Error refusal = plan.refusal();
        if (refusal != null && !linearizable) {
            linearizable = true;
            return attempt();
        }
        if (refusal != null) {
            dropLease();
            return CompletableFuture.completedFuture(KeysApi.refused(refusal));
        }
        Node node = Objects.requireNonNull(plan.node());
        if (node.expiration() != 0 && lease == 0) {
            long seconds = Math.max(1, EventJson.ttl(expiration, nowNanos));
            return v3.grant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
                    .thenCompose(granted -> {
                        lease = granted.getID();
                        return decide(found, occupied);
                    });
        }
        return v3.txn(ticket.guard(plan.transaction()))
                .handle((response, failure) -> ended(plan, response, failure))
                .thenCompose(next -> next);
    }

    private CompletionStage<Reply> ended(WritePlan plan, @Nullable TxnResponse response, @Nullable Throwable failure) {
        if (V3Failure.isOf(failure, V3Failure.Kind.LEASE_NOT_FOUND)) {
            // The lease has expired in the meantime, or, after a pause, it had little time left.
            lease = 0;
            return attempt();
        }
        if (failure != null) {
            // If the outcome is unknown, the node may use the lease, so the lease is left to expire.
            if (V3Failure.isOf(failure, V3Failure.Kind.QUOTA_EXCEEDED)
                    || V3Failure.isOf(failure, V3Failure.Kind.REFUSED)) {
                dropLease();
            }
            return CompletableFuture.failedFuture(failure);
        }
        Objects.requireNonNull(response);
        if (response.getSucceeded()) {
            if (plan.replacedLease() != 0) {
                v3.revoke(plan.replacedLease());
            }
            return CompletableFuture.completedFuture(
                    done(plan, response.getHeader().getRevision()));
        }
        String left = plan.firstNew();
        if (left == null || !isOrphaned(response)) {
            return attempts > EXACT_ATTEMPTS || WriteTicket.hasYielded(response)
                    ? ticket.awaitTurn().thenCompose(turn -> attempt())
                    : attempt();
        }
        Node ended = new Node(left, true, null, 0, 0, 0, 0, List.of());
        return ExpiredDirectorySweep.remove(v3, ended, nowNanos, null).thenCompose(swept -> attempt());
    }

    /** Whether there are keys below a directory that does not exist. */
    private static boolean isOrphaned(TxnResponse response) {
        return response.getResponses(0).getResponseRange().getKvsCount() == 0
                && response.getResponses(1).getResponseRange().getKvsCount() > 0;
    }

    private Reply done(WritePlan plan, long revision) {
        Node template = Objects.requireNonNull(plan.node());
        Node node = EventFactory.at(template, revision);
        String action = Objects.requireNonNull(plan.record()).action();
        boolean created = action.equals("create") || action.equals("set") && plan.prevNode() == null;
        boolean silent = request.noValueOnSuccess() && !action.endsWith("elete");
        String body = silent
                ? EventJson.event(action, null, null, nowNanos)
                : EventJson.event(action, node, plan.prevNode(), nowNanos);
        return new Reply.Complete(created ? 201 : 200, body, revision, true);
    }

    private void dropLease() {
        if (lease != 0) {
            v3.revoke(lease);
            lease = 0;
        }
    }
}
