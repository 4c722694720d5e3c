package dev.cairn.raft.quorum;

/** The vote of one voter, as far as it is known. */
public enum Vote {
    /** No response yet. */
    MISSING,
    /** The voter has agreed. */
    GRANTED,
    /** The voter has refused. */
    REJECTED
}
