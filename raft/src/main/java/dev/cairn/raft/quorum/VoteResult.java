package dev.cairn.raft.quorum;

/** The result of a set of votes. */
public enum VoteResult {
    /** Undecided: the missing votes can still decide either way. */
    PENDING,
    /** Lost: even with all missing votes there is no quorum. */
    LOST,
    /** Won: a quorum has granted its votes. */
    WON
}
