package dev.cairn.member.lease;

import dev.cairn.lease.Lessor;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.PeriodicDuties;
import dev.cairn.member.request.Completion;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the rule that a lease whose holder sends its renewals in time does not end. Whatever in a member delays a
 * renewal on its way to the leader's lessor, or refuses one that is valid, tells this class. The clock of all leases
 * then stands still, because the renewals behind that one are unknown. Thread-safe; never blocks.
 *
 * <p>The times follow from one unit, the election timeout or a second if that is more. Operators scale it with the
 * latency between their members, so an ordinary round trip to the leader is no delay.
 *
 * <pre>
 * an eighth   between two checks
 * a half      after which a hold stops the clock, and after which a missing check shows that the process was paused
 * one         for which each stop counts backwards, so it includes the time until the hold was noticed
 * three       for which a refusal stops the clock, so that the holder can try again
 * </pre>
 *
 * <p>The callers bound the number of holds.
 */
public final class HeldRenewals {
    private static final Logger LOG = LoggerFactory.getLogger(HeldRenewals.class);
    private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int CHECKS_PER_UNIT = 8;
    private static final int REFUSAL_UNITS = 3;

    /** A delay that has begun. */
    public final class Hold {
        private final long sinceNanos;

        private Hold(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }

        /** Idempotent. */
        public void release() {
            holds.remove(this);
        }
    }

    private final Lessor lessor;
    private final NanoClock clock;
    private final long unitNanos;
    private final Set<Hold> holds = ConcurrentHashMap.newKeySet();
    private volatile long refusedUntilNanos;
    private volatile long nextLogNanos;

    public HeldRenewals(Lessor lessor, NanoClock clock, long electionTimeoutNanos) {
        this.lessor = lessor;
        this.clock = clock;
        unitNanos = Math.max(electionTimeoutNanos, TimeUnit.SECONDS.toNanos(1));
        refusedUntilNanos = clock.nanos();
        nextLogNanos = refusedUntilNanos;
    }

    /** Renewals wait from now on, until the hold is released. */
    public Hold hold() {
        return holdSince(clock.nanos());
    }

    Hold holdSince(long sinceNanos) {
        Hold hold = new Hold(sinceNanos);
        holds.add(hold);
        return hold;
    }

    /** Renewals wait from now on, until the returned completion has its outcome. */
    public <T> Completion<T> holdUntil(Completion<T> then) {
        Hold hold = hold();
        return Completion.of(
                value -> {
                    hold.release();
                    then.complete(value);
                },
                error -> {
                    hold.release();
                    then.fail(error);
                },
                then::isAbandoned);
    }

    /** A renewal, or a call or connection that may have carried some, was turned away through no fault of its own. */
    public void refused() {
        refusedUntilNanos = clock.nanos() + REFUSAL_UNITS * unitNanos;
    }

    /** A follower has held renewals up just now. */
    public void heldByFollower() {
        stopClock("a follower delays or refuses renewals");
    }

    private void stopClock(String cause) {
        if (!lessor.isPrimary() || lessor.size() == 0) {
            return;
        }
        long now = clock.nanos();
        lessor.holdExpiry(now, unitNanos);
        if (now - nextLogNanos >= 0) {
            nextLogNanos = now + LOG_PAUSE_NANOS;
            LOG.atInfo()
                    .setMessage("postponing the expiry of leases")
                    .addKeyValue("cause", cause)
                    .log();
        }
    }

    /** The time between two checks. */
    public long checkNanos() {
        return unitNanos / CHECKS_PER_UNIT;
    }

    /**
     * The checks, for a thread that never blocks.
     *
     * @param hasQuorum whether a quorum has confirmed this member as leader lately; without one, the renewals of
     *     followers may not reach it
     */
    public Duty duty(BooleanSupplier hasQuorum, LeaderLessor leader) {
        return PeriodicDuties.onlyEvery(checkNanos(), clock.nanos(), () -> {
            long now = clock.nanos();
            lessor.tick(now, unitNanos / 2);
            boolean held = now - refusedUntilNanos < 0
                    || holds.stream().anyMatch(hold -> now - hold.sinceNanos >= unitNanos / 2);
            if (!lessor.isPrimary()) {
                if (held) {
                    leader.reportHeld();
                }
            } else if (held) {
                stopClock("this member delays or refuses renewals");
            } else if (!hasQuorum.getAsBoolean()) {
                stopClock("no quorum has confirmed this leader");
            }
        });
    }
}
