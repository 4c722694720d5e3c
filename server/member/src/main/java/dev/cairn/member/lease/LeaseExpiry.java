package dev.cairn.member.lease;

import com.google.protobuf.MessageLite;
import dev.cairn.lease.ExpirySink;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.EtcdError;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.ReadGate;
import dev.cairn.member.api.Revocation;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseCheckpoint;
import dev.cairn.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Proposes revocations of expired leases and checkpoints of long ones, as the lessor reports them. Thread-safe.
 *
 * <p><b>Pace.</b> Revocations are proposed in rounds. A round ends when all its proposals are applied or have failed;
 * then no revocation is proposed for as long as the round took. So at most {@value #ROUND_MAX} revocations are ahead of
 * a client's request, and expiry takes at most half of the member's time, however fast its disk and its peers are. A
 * million leases that expire together are revoked as fast as this allows. (etcd revokes 1,000 leases per second,
 * whatever the load.)
 *
 * <p><b>Leadership.</b> While a leader was paused, another one may have been elected and may have renewed leases that
 * look expired here. So nothing is proposed unless a recent linearizable read has confirmed that this member leads. The
 * lessor uses the same confirmation when it is not sure that it may still renew leases.
 */
public final class LeaseExpiry implements ExpirySink {
    static final int ROUND_MAX = 256;
    /** The minimum pause, so that a revocation that fails at once is not retried immediately. */
    private static final long PAUSE_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final int CHECKPOINTS_IN_FLIGHT_MAX = 1000;

    /** How long a confirmation is valid: two scans of the lessor. It is renewed after half of that time. */
    private static final long CONFIRMED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Proposer proposer;
    private final ReadGate reads;
    private final BooleanSupplier leads;
    private final LongSupplier promotedTerm;
    private final Runnable wake;
    private final Round round;
    private final AtomicInteger checkpoints = new AtomicInteger();
    private final AtomicBoolean asking = new AtomicBoolean();
    private final NanoClock clock;
    private final Consumer<Revocation> onRevoked;
    private volatile long confirmedNanos;

    /**
     * @param leads whether this member leads, as far as it knows
     * @param promotedTerm see {@link LeaseRole#promotedTerm}
     * @param wake wakes the thread that scans for expired leases
     * @param onRevoked receives each expired lease right after its revocation is applied; must not block
     */
    public LeaseExpiry(
            Proposer proposer,
            ReadGate reads,
            BooleanSupplier leads,
            LongSupplier promotedTerm,
            Runnable wake,
            NanoClock clock,
            Consumer<Revocation> onRevoked) {
        this.clock = clock;
        this.onRevoked = onRevoked;
        this.confirmedNanos = clock.nanos() - CONFIRMED_NANOS;
        this.proposer = proposer;
        this.reads = reads;
        this.leads = leads;
        this.promotedTerm = promotedTerm;
        this.wake = wake;
        this.round = new Round(clock.nanos());
    }

    @Override
    public boolean revoke(long lease) {
        if (!isConfirmed() || !round.enter(clock.nanos())) {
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
        return isConfirmedWithin(CONFIRMED_NANOS) ? round.roomAtNanos() : Long.MAX_VALUE;
    }

    @Override
    public boolean checkpoint(long lease, long remainingTtlSeconds) {
        if (!isConfirmed() || checkpoints.get() >= CHECKPOINTS_IN_FLIGHT_MAX) {
            return false;
        }
        checkpoints.incrementAndGet();
        LeaseCheckpoint checkpoint = LeaseCheckpoint.newBuilder()
                .setID(lease)
                .setRemainingTTL(remainingTtlSeconds)
                .build();
        propose(
                InternalRaftRequest.newBuilder()
                        .setLeaseCheckpoint(LeaseCheckpointRequest.newBuilder().addCheckpoints(checkpoint)),
                result -> {},
                checkpoints::decrementAndGet);
        return true;
    }

    private void propose(InternalRaftRequest.Builder request, Consumer<MessageLite> applied, Runnable settled) {
        long term = promotedTerm.getAsLong();
        proposer.propose(request, new Completion<MessageLite>() {
            @Override
            public void complete(MessageLite result) {
                applied.accept(result);
                settled.run();
            }

            @Override
            public void fail(EtcdError error) {
                settled.run();
            }

            /**
             * Drops the request if the leadership in which it was made has ended. In a later term, at another leader or
             * here, it could revoke a lease which has been renewed since.
             */
            @Override
            public boolean isAbandoned() {
                return !leads.getAsBoolean() || term == LeaseRole.NO_TERM || term != promotedTerm.getAsLong();
            }
        });
    }

    @Override
    public boolean isConfirmedSince(long nanos) {
        if (!wasConfirmedSince(nanos)) {
            askQuorum();
        }
        // With a single voter the confirmation is immediate.
        return wasConfirmedSince(nanos);
    }

    private boolean wasConfirmedSince(long nanos) {
        return confirmedNanos - nanos >= 0 && leads.getAsBoolean();
    }

    private boolean isConfirmed() {
        if (!isConfirmedWithin(CONFIRMED_NANOS / 2)) {
            askQuorum();
        }
        return isConfirmedWithin(CONFIRMED_NANOS);
    }

    private void askQuorum() {
        if (asking.compareAndSet(false, true)) {
            long asked = clock.nanos();
            reads.await(Completion.of(
                    index -> {
                        // A read also succeeds on a follower.
                        if (leads.getAsBoolean()) {
                            confirmedNanos = asked;
                        }
                        asking.set(false);
                        wake.run();
                    },
                    error -> asking.set(false)));
        }
    }

    private boolean isConfirmedWithin(long limitNanos) {
        return clock.nanos() - confirmedNanos < limitNanos && leads.getAsBoolean();
    }

    /** The revocations that were proposed together, and the pause after them. Thread-safe. */
    private static final class Round {
        private int entered;
        private int inFlight;
        private long begunNanos;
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
            } else if (entered == ROUND_MAX) {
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
            pauseEndNanos = nowNanos + Math.max(PAUSE_MIN_NANOS, nowNanos - begunNanos);
            return true;
        }

        synchronized long roomAtNanos() {
            return entered == 0 ? pauseEndNanos : Long.MAX_VALUE;
        }
    }
}
