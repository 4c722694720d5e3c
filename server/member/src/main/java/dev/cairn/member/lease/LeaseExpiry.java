package dev.cairn.member.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.lease.Checkpoint;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.Revocation;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Proposes revocations of expired leases and checkpoints of long ones, as the lessor reports them. Thread-safe.
 *
 * <p><b>Pace.</b> Revocations are proposed in rounds. A round ends when all its proposals are applied or have failed;
 * then no revocation is proposed for as long as the round took, up to a second. So at most one round of revocations is
 * ahead of a client's request, and expiry takes at most half of the member's time, however fast its disk and its peers
 * are. A million leases that expire together are revoked as fast as this allows. (etcd revokes 1,000 leases per second,
 * whatever the load.)
 *
 * <p><b>Leadership.</b> A successor may renew leases that look expired here. So a proposal is valid only in the term in
 * which it is made, and is never forwarded. A leader without a quorum proposes nothing: it cannot renew leases either,
 * and its entries would end them if it were elected again.
 */
public final class LeaseExpiry implements ExpirySink {
    /** The minimum pause, so that a revocation that fails at once is not retried immediately. */
    private static final long PAUSE_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The longest pause. A round that took longer has waited for an outage, which the pause must not double. */
    private static final long PAUSE_MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final LeaseLimits limits;
    private final boolean checkpointsLast;
    private final Proposer proposer;
    private final BooleanSupplier hasQuorum;
    private final LongSupplier promotedTerm;
    private final Runnable wake;
    private final Round round;
    private final AtomicInteger checkpoints = new AtomicInteger();
    private final NanoClock clock;
    private final Consumer<Revocation> onRevoked;

    /**
     * @param checkpointsLast whether to write etcd's kind of {@link Checkpoint}
     * @param hasQuorum whether a quorum has confirmed this member as leader lately
     * @param promotedTerm see {@link LeaseRole#promotedTerm}
     * @param wake wakes the thread that scans for expired leases
     * @param onRevoked receives each expired lease right after its revocation is applied; must not block
     */
    public LeaseExpiry(
            LeaseLimits limits,
            boolean checkpointsLast,
            Proposer proposer,
            BooleanSupplier hasQuorum,
            LongSupplier promotedTerm,
            Runnable wake,
            NanoClock clock,
            Consumer<Revocation> onRevoked) {
        this.limits = limits;
        this.checkpointsLast = checkpointsLast;
        this.clock = clock;
        this.onRevoked = onRevoked;
        this.proposer = proposer;
        this.hasQuorum = hasQuorum;
        this.promotedTerm = promotedTerm;
        this.wake = wake;
        this.round = new Round(clock.nanos());
    }

    @Override
    public boolean revoke(long lease) {
        if (!hasQuorum.getAsBoolean() || !round.enter(clock.nanos())) {
            return false;
        }
        // Failures need no handling: the client may have revoked the lease itself, and the lessor offers all others
        // again.
        propose(
                InternalRaftRequest.newBuilder()
                        .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease)),
                result -> onRevoked.accept(Revocation.of(lease, result)),
                () -> {
                    if (round.leave(clock.nanos())) {
                        wake.run();
                    }
                });
        return true;
    }

    @Override
    public long roomAtNanos() {
        return hasQuorum.getAsBoolean() ? round.roomAtNanos() : Long.MAX_VALUE;
    }

    @Override
    public boolean checkpoint(long lease, long remainingTtlSeconds) {
        if (!hasQuorum.getAsBoolean() || checkpoints.get() >= limits.checkpointsInFlightMax()) {
            return false;
        }
        checkpoints.incrementAndGet();
        Checkpoint value =
                new Checkpoint(remainingTtlSeconds, checkpointsLast ? Checkpoint.LASTING : promotedTerm.getAsLong());
        LeaseCheckpoint checkpoint = LeaseCheckpoint.newBuilder()
                .setID(lease)
                .setRemainingTTL(value.remainingTtl())
                .setUnknownFields(value.unknownFields())
                .build();
        propose(
                InternalRaftRequest.newBuilder()
                        .setLeaseCheckpoint(LeaseCheckpointRequest.newBuilder().addCheckpoints(checkpoint)),
                result -> {},
                checkpoints::decrementAndGet);
        return true;
    }

    private void propose(InternalRaftRequest.Builder request, Consumer<StoreResponse> applied, Runnable settled) {
        long term = promotedTerm.getAsLong();
        // The request is dropped if the leadership in which it was made has ended. In a later term, at another leader
        // or here, it could revoke a lease which has been renewed since.
        BooleanSupplier deposed = () -> term == LeaseRole.NO_TERM || term != promotedTerm.getAsLong();
        proposer.propose(
                request, Completion.of(applied.andThen(result -> settled.run()), error -> settled.run(), deposed));
    }

    /** The revocations that were proposed together, and the pause after them. Thread-safe. */
    private final class Round {
        @GuardedBy("this")
        private int entered;

        @GuardedBy("this")
        private int inFlight;

        @GuardedBy("this")
        private long begunNanos;

        @GuardedBy("this")
        private long pauseEndNanos;

        Round(long nowNanos) {
            pauseEndNanos = nowNanos;
        }

        synchronized boolean enter(long nowNanos) {
            if (entered == 0) {
                if (nowNanos - pauseEndNanos < 0) {
                    return false;
                }
                begunNanos = nowNanos;
            } else if (entered == limits.revocationsPerRound()) {
                return false;
            }
            entered++;
            inFlight++;
            return true;
        }

        /** @return whether this was the last one, after which the pause begins */
        synchronized boolean leave(long nowNanos) {
            inFlight--;
            if (inFlight > 0) {
                return false;
            }
            entered = 0;
            pauseEndNanos = nowNanos + Math.clamp(nowNanos - begunNanos, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS);
            return true;
        }

        synchronized long roomAtNanos() {
            return entered == 0 ? pauseEndNanos : Long.MAX_VALUE;
        }
    }
}
