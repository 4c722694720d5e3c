package dev.cairn.member.request;

/** The status of member 1, which the test sets. Thread-safe. */
public final class FakeStatus implements MemberStatus {
    public volatile long leader = 1;
    public volatile long term = 1;
    public volatile long committedIndex;
    public volatile long appliedIndex;
    public volatile boolean learner;

    @Override
    public long leader() {
        return leader;
    }

    @Override
    public boolean isLeader() {
        return leader == 1;
    }

    @Override
    public long term() {
        return term;
    }

    @Override
    public long committedIndex() {
        return Math.max(committedIndex, appliedIndex);
    }

    @Override
    public long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public boolean isLearner() {
        return learner;
    }
}
