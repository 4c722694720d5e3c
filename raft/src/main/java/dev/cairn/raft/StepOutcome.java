package dev.cairn.raft;

/** The outcome of an input. All values except {@link #ACCEPTED} are expected refusals; the node has not changed. */
public enum StepOutcome {
    /** Accepted. A proposal has been appended or forwarded to the leader; it is not committed yet. */
    ACCEPTED,
    /**
     * The proposal was dropped: there is no leader, a leadership transfer is in progress, too much is uncommitted, or
     * the node is not a member. The client may retry.
     */
    PROPOSAL_DROPPED,
    /** A response from a node that is not in the configuration. */
    PEER_NOT_FOUND,
    /** A message of a local type from another node. */
    LOCAL_MESSAGE_REFUSED
}
