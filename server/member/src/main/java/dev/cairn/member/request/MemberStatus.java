package dev.cairn.member.request;

/** The current state of this member within the cluster. Thread-safe. */
public interface MemberStatus {
    /** The leader's ID; 0 when there is none. */
    long leader();

    long term();

    /** The index of the last entry known to be committed. */
    long committedIndex();

    /** The index of the last applied entry. */
    long appliedIndex();

    boolean isLearner();

    /** Whether this member leads, as far as it knows. */
    boolean isLeader();

    default boolean hasLeader() {
        return leader() != 0;
    }
}
