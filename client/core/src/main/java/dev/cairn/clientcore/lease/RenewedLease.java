package dev.cairn.clientcore.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.client.Lease;
import dev.cairn.clientcore.engine.Activity;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.engine.GrantedLease;
import dev.cairn.clientcore.engine.OneTimeEvent;
import dev.cairn.clientcore.kv.EtcdCalls;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A lease and its renewals. The methods of {@link Lease} and {@link #lose} are for any thread, the rest for the client
 * thread.
 *
 * <p>The cluster counts the TTL from some time after a renewal was sent. So a holder that counts from the sending gives
 * the lease up first. Renewals overlap, because one that went to a dead leader must not delay the next.
 */
public final class RenewedLease implements Lease, Activity {
    private static final int RENEWALS_PER_TTL = 4;

    /** This fraction of the TTL is left for the holder to notice the loss, and for clocks that differ in speed. */
    private static final int MARGIN_PARTS = 10;

    private final ClientContext caller;
    private final Connection connection;
    private final long id;
    private final long ttlNanos;
    private final OneTimeEvent<Void> lost;
    private final CountDownLatch revoked = new CountDownLatch(1);
    private final ClientThread.Timer renewal;
    private final ClientThread.Timer expiry;
    private final Deque<AsyncOperation<?>> renewals = new ArrayDeque<>(RENEWALS_PER_TTL);
    private final List<Runnable> endActions = new ArrayList<>();
    private final Runnable ending = this::abort;
    private @Nullable AsyncOperation<?> sequel;
    private boolean ended;

    private enum State {
        HELD,
        RELEASED,
        LOST
    }

    private final Object lock = new Object();

    // The lock ensures that a holder who has seen the end never gets the lease back.
    @GuardedBy("lock")
    private State state = State.HELD;

    @GuardedBy("lock")
    private long confirmedNanos;

    @GuardedBy("lock")
    private long givenUpNanos;

    @GuardedBy("lock")
    private @Nullable Thread givenUpBy;

    private RenewedLease(ClientContext caller, GrantedLease granted) {
        this.caller = caller;
        this.connection = caller.connection();
        this.id = granted.id();
        this.ttlNanos = ClientTime.nanosOf(Duration.ofSeconds(granted.ttlSeconds()));
        this.confirmedNanos = granted.sentNanos();
        this.lost = new OneTimeEvent<>(connection);
        this.renewal = connection.thread.newTimer(this::renew);
        this.expiry = connection.thread.newTimer(this::watchDeadline);
    }

    public static AsyncOperation<RenewedLease> grant(ClientContext caller) {
        return EtcdCalls.grant(caller, caller.sessionTtlSeconds()).map(granted -> {
            RenewedLease lease = new RenewedLease(caller, granted);
            caller.connection().start(lease);
            return lease;
        });
    }

    @Override
    public void start() {
        long firstRenewalNanos;
        synchronized (lock) {
            firstRenewalNanos = renewalAfter(confirmedNanos);
        }
        renewal.setAt(firstRenewalNanos);
        watchDeadline();
    }

    /**
     * Returns a time at most one period later. A remote client renews at multiples of the period, so that its leases
     * share their packets, streams and confirming reads.
     */
    private long renewalAfter(long nanos) {
        long periodNanos = Math.max(1, ttlNanos / RENEWALS_PER_TTL);
        return nanos + periodNanos - (connection.endpoints.isRemote() ? nanos % periodNanos : 0);
    }

    private long deadlineNanos() {
        synchronized (lock) {
            return confirmedNanos + ttlNanos - ttlNanos / MARGIN_PARTS;
        }
    }

    private void renew() {
        if (!isAlive()) {
            // This is also reached after a close() that had no memory or stack left to tell this thread.
            abort();
            return;
        }
        renewal.setAt(renewalAfter(connection.thread.now()));
        if (renewals.size() == RENEWALS_PER_TTL) {
            renewals.remove().cancel();
        }
        RenewalCall next = new RenewalCall(caller.withTimeout(Duration.ofNanos(ttlNanos)), id);
        renewals.add(next);
        // A failure needs no action: either a later renewal succeeds, or the deadline passes.
        next.start(
                sentNanos -> {
                    renewals.remove(next);
                    sentNanos.ifPresentOrElse(this::renewed, this::abort);
                },
                failure -> {});
    }

    private void renewed(long sentNanos) {
        synchronized (lock) {
            if (isAlive() && sentNanos - confirmedNanos > 0) {
                confirmedNanos = sentNanos;
            }
        }
    }

    private void watchDeadline() {
        if (isAlive()) {
            expiry.setAt(deadlineNanos());
        } else {
            abort();
        }
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public boolean isAlive() {
        synchronized (lock) {
            return state == State.HELD && connection.thread.now() < deadlineNanos();
        }
    }

    @Override
    public CompletableFuture<Void> lost() {
        return lost.newFuture();
    }

    /** Runs the action when the lease is lost or released, which must not have happened yet. */
    public void atEnd(Runnable action) {
        endActions.add(action);
    }

    /** Runs the operation after the revocation, also if that is refused. {@link #close} waits for it too. */
    public void afterRevocation(AsyncOperation<?> operation) {
        sequel = operation;
    }

    boolean isLost() {
        synchronized (lock) {
            return state == State.LOST;
        }
    }

    /** Returns whether this thread has closed the lease. */
    public boolean isReleasedBy(@Nullable Thread thread) {
        synchronized (lock) {
            return state == State.RELEASED && givenUpBy == thread;
        }
    }

    /** Ends the lease unless it has ended before, and returns the time of its first end. */
    private long giveUp(State end) {
        synchronized (lock) {
            if (state == State.HELD) {
                state = end;
                givenUpBy = Thread.currentThread();
                givenUpNanos = connection.thread.now();
            }
            return givenUpNanos;
        }
    }

    /** Tells the holder, and only then revokes the lease, which a new leader would extend. */
    @Override
    public void abort() {
        giveUp(State.LOST);
        if (isLost()) {
            lost.complete(null);
        } else {
            lost.cancel();
        }
        if (!ended) {
            ended = true;
            renewal.cancel();
            expiry.cancel();
            renewals.forEach(AsyncOperation::cancel);
            AsyncOperation<?> revocation = EtcdCalls.revoke(caller, id);
            connection.revocations.start(
                    sequel == null ? revocation : revocation.andFinally(sequel), revoked::countDown);
            endActions.forEach(Runnable::run);
        }
        connection.forget(this);
    }

    public void lose() {
        giveUp(State.LOST);
        connection.thread.execute(ending);
    }

    @Override
    public void close() {
        long sinceNanos = giveUp(State.RELEASED);
        connection.thread.execute(ending);
        try {
            revoked.await(
                    sinceNanos + ClientTime.nanosOf(caller.timeout()) - connection.thread.now(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            // The revocation goes on in the background.
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public String toString() {
        return "lease " + Long.toHexString(id);
    }
}
