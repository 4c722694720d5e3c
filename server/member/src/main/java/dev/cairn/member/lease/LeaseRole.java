package dev.cairn.member.lease;

import dev.cairn.lease.Lessor;
import dev.cairn.loops.Duty;
import dev.cairn.loops.NanoClock;

/**
 * Promotes the lessor while this member leads, so that it measures time and looks for expired leases. The Raft loop
 * only records the new role, because a promotion visits every lease; the housekeeping thread carries it out.
 *
 * <p>A new leader promotes the lessor only after it has applied an entry of its own term, and with it all entries of
 * earlier terms in its log. Otherwise the revocation of a lease that was proposed in an earlier term and is committed
 * only now could end a lease that this leader has just renewed. (etcd renews leases immediately.)
 */
public final class LeaseRole implements Duty {
    static final long NO_TERM = 0;

    private final Lessor lessor;
    private final long extendNanos;
    private final Runnable wake;
    private final NanoClock clock;

    /** The term in which this member leads, or {@link #NO_TERM}. Written by the Raft loop. */
    private volatile long leadingTerm = NO_TERM;
    /** The newest term of an applied entry. Written by the apply loop. */
    private volatile long appliedTerm;

    /** The term for which the lessor is promoted. Written by the housekeeping thread. */
    private volatile long promotedTerm = NO_TERM;

    /**
     * @param appliedTerm the term of the last entry in the store
     * @param extendNanos the election timeout, by which leases are extended when this member becomes the leader
     * @param wake wakes the housekeeping thread
     */
    public LeaseRole(Lessor lessor, long appliedTerm, long extendNanos, Runnable wake, NanoClock clock) {
        this.clock = clock;
        this.lessor = lessor;
        this.appliedTerm = appliedTerm;
        this.extendNanos = extendNanos;
        this.wake = wake;
        lessor.setRoleSource(this::leads);
    }

    /**
     * Whether the lessor is promoted for the current leadership. The lessor is demoted shortly after leadership has
     * ended, and must not answer requests in between.
     */
    private boolean leads() {
        return promotedTerm() != NO_TERM;
    }

    /** The term for which the lessor is promoted; 0 if that leadership has ended, or there is none. Any thread. */
    public long promotedTerm() {
        long term = promotedTerm;
        return term == leadingTerm ? term : NO_TERM;
    }

    /** This member has become the leader in this term. Raft loop. */
    public void lead(long term) {
        leadingTerm = term;
        wake.run();
    }

    /** This member is not the leader. Raft loop. */
    public void stepDown() {
        leadingTerm = NO_TERM;
        wake.run();
    }

    /** An entry of this term has been applied. Apply loop. */
    public void applied(long term) {
        if (term != appliedTerm) {
            lessor.setPreviousTerm(appliedTerm);
            appliedTerm = term;
            wake.run();
        }
    }

    @Override
    public int doWork(long nowNanos) {
        return takeOver() + lessor.doWork(nowNanos);
    }

    @Override
    public long nextDeadlineNanos() {
        return lessor.nextDeadlineNanos();
    }

    private int takeOver() {
        long term = leadingTerm;
        if (term == promotedTerm) {
            return 0;
        }
        if (promotedTerm != NO_TERM) {
            promotedTerm = NO_TERM;
            lessor.demote();
            return 1;
        }
        if (term != appliedTerm) {
            return 0;
        }
        promotedTerm = term;
        // The time of this turn may have been read before the election.
        lessor.promote(clock.nanos(), extendNanos);
        return 1;
    }
}
