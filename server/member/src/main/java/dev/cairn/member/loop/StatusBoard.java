package dev.cairn.member.loop;

import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.MemberStatus;
import java.util.function.LongSupplier;

/**
 * The status that the Raft loop publishes to other threads. Written only by the Raft loop, read by any thread. The
 * fields are independent: no reader needs a consistent view of several.
 */
public final class StatusBoard implements MemberStatus {
    private static final long LONG_AGO_NANOS = Long.MAX_VALUE / 2;

    private volatile long leader;
    private volatile long term;
    private volatile long committedIndex;
    private volatile boolean learner;
    private volatile boolean soloLeader;
    private volatile boolean alone = true;
    private final LongSupplier appliedIndex;
    private volatile long leaderSinceNanos;
    private volatile long lastLeader;
    private volatile long confirmedNanos;
    private final long memberId;
    private final NanoClock clock;

    public StatusBoard(long memberId, LongSupplier appliedIndex, NanoClock clock) {
        this.memberId = memberId;
        this.clock = clock;
        this.appliedIndex = appliedIndex;
        this.confirmedNanos = clock.nanos() - LONG_AGO_NANOS;
    }

    @Override
    public long leader() {
        return leader;
    }

    @Override
    public boolean isLeader() {
        return leader == memberId;
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public long committedIndex() {
        return committedIndex;
    }

    @Override
    public long appliedIndex() {
        return appliedIndex.getAsLong();
    }

    @Override
    public boolean isLearner() {
        return learner;
    }

    /**
     * Whether this member is the leader, is the only member, and has applied an entry of its term, and with it
     * everything that was acknowledged in earlier terms. In its own term it acknowledges only what it has applied. So
     * linearizable reads can use its store directly.
     */
    boolean isSoloLeader() {
        return soloLeader;
    }

    /**
     * Whether this is the only member of the cluster, counting voters and learners, according to the configuration that
     * the Raft loop has applied.
     */
    public boolean isAlone() {
        return alone;
    }

    /**
     * Whether a quorum has responded to a heartbeat that this member sent at most this long ago. If so, no leader of a
     * later term was elected before that time.
     */
    public boolean isConfirmedWithin(long nanos) {
        return clock.nanos() - confirmedNanos <= nanos;
    }

    void confirmed(long sentNanos) {
        confirmedNanos = sentNanos;
    }

    void alone(boolean value) {
        alone = value;
    }

    void leader(long id) {
        if (id != 0 && id != leader) {
            leaderSinceNanos = clock.nanos();
            lastLeader = id;
        }
        leader = id;
    }

    /** When the current leader, or the last one, became known. Undefined unless {@link #hasHadLeader}. */
    public long leaderSinceNanos() {
        return leaderSinceNanos;
    }

    public boolean hasHadLeader() {
        return lastLeader != 0;
    }

    /** The current leader, or else the one that this member has known last; 0 if there was none. */
    public long lastLeader() {
        return lastLeader;
    }

    void hardState(long newTerm, long newCommittedIndex) {
        term = newTerm;
        committedIndex = newCommittedIndex;
    }

    void learner(boolean value) {
        learner = value;
    }

    void soloLeader(boolean value) {
        soloLeader = value;
    }
}
