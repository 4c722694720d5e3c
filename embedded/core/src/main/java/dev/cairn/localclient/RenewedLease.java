package dev.cairn.localclient;

import dev.cairn.client.Lease;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/**
 * A lease and its renewals. Thread-safe.
 *
 * <p>The cluster counts the TTL from some time after a renewal was sent. So a holder that counts from the sending gives
 * the lease up first. Renewals overlap, because one that went to a dead leader must not delay the next.
 */
final class RenewedLease implements Lease {
    private static final int RENEWALS_PER_TTL = 4;

    /** This fraction of the TTL is left for the holder to notice the loss, and for clocks that differ in speed. */
    private static final int MARGIN_PARTS = 10;

    private final Caller caller;
    private final Connection connection;
    private final long id;
    private final long ttlNanos;
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final CompletableFuture<Void> revoked = new CompletableFuture<>();
    private final Object lock = new Object();

    // Guarded by the lock.
    private long deadlineNanos;
    private boolean ended;

    // Confined to the client thread.
    private Future<?> renewal = CompletableFuture.completedFuture(null);
    private Future<?> expiry = renewal;

    private RenewedLease(Caller caller, LeaseGrantResponse granted, long sentNanos) {
        this.caller = caller;
        this.connection = caller.connection();
        this.id = granted.getID();
        this.ttlNanos = Caller.nanosOf(Duration.ofSeconds(granted.getTTL()));
        this.deadlineNanos = deadlineAfter(sentNanos);
    }

    /** A grant may be repeated, because a lease that nobody knows just expires. */
    static Call<LeaseGrantRequest, LeaseGrantResponse> grant(Caller caller) {
        return caller.repeatable(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder()
                        .setTTL(caller.sessionTtlSeconds())
                        .build());
    }

    /** Begins to renew the lease that a {@link #grant} has returned. */
    static RenewedLease of(Caller caller, Call<?, ?> grant, LeaseGrantResponse granted) {
        RenewedLease lease = new RenewedLease(caller, granted, grant.sentNanos());
        lease.connection.leases().add(lease);
        if (lease.connection.isClosed()) {
            lease.lose();
        }
        lease.connection.execute(() -> {
            lease.renewAfter(grant.sentNanos());
            lease.watchDeadline();
        });
        return lease;
    }

    private long deadlineAfter(long sentNanos) {
        return sentNanos + ttlNanos - ttlNanos / MARGIN_PARTS;
    }

    /** Not positive once the lease has ended. */
    private long leftNanos() {
        synchronized (lock) {
            return ended ? 0 : deadlineNanos - System.nanoTime();
        }
    }

    private void renewAfter(long sentNanos) {
        if (isAlive()) {
            renewal = connection.schedule(sentNanos + ttlNanos / RENEWALS_PER_TTL - System.nanoTime(), this::renew);
        }
    }

    private void renew() {
        Call<?, LeaseKeepAliveResponse> call = caller.withTimeout(Duration.ofNanos(ttlNanos))
                .repeatable(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        LeaseKeepAliveRequest.newBuilder().setID(id).build());
        // A failure needs no action: either a later renewal succeeds, or the deadline passes.
        call.onClientThread(response -> renewed(response, call.sentNanos()), failure -> {});
        renewAfter(System.nanoTime());
    }

    private void renewed(LeaseKeepAliveResponse response, long sentNanos) {
        if (response.getTTL() <= 0) {
            lose();
            return;
        }
        synchronized (lock) {
            // A holder that was told of the loss must not get the lease back.
            if (isAlive() && deadlineAfter(sentNanos) - deadlineNanos > 0) {
                deadlineNanos = deadlineAfter(sentNanos);
            }
        }
    }

    private void watchDeadline() {
        long left = leftNanos();
        if (left > 0) {
            expiry = connection.schedule(left, this::watchDeadline);
        } else {
            lose();
        }
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public boolean isAlive() {
        return leftNanos() > 0;
    }

    @Override
    public CompletableFuture<Void> lost() {
        return lost;
    }

    /** Completes on the client thread when the lease is lost or released. */
    CompletableFuture<Void> over() {
        return over;
    }

    /** Tells the holder and revokes the lease, which a new leader would extend. Returns the end of the attempt. */
    CompletableFuture<Void> lose() {
        return end(() -> lost.complete(null));
    }

    /** Like {@link #close}, without waiting. */
    CompletableFuture<Void> release() {
        return end(() -> lost.cancel(false));
    }

    private CompletableFuture<Void> end(Runnable notification) {
        synchronized (lock) {
            if (ended) {
                return revoked;
            }
            ended = true;
        }
        revoked.thenRun(() -> connection.leases().remove(this));
        connection.notifyListener(notification);
        connection.execute(() -> {
            renewal.cancel(false);
            expiry.cancel(false);
            over.complete(null);
        });
        caller.repeatable(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        LeaseRevokeRequest.newBuilder().setID(id).build())
                .onClientThread(response -> revoked.complete(null), failure -> revoked.complete(null));
        return revoked;
    }

    @Override
    public void close() {
        try {
            release().get();
        } catch (InterruptedException e) {
            // The revocation goes on.
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            throw Errors.rethrown(e);
        }
    }

    @Override
    public String toString() {
        return "lease " + Long.toHexString(id);
    }
}
