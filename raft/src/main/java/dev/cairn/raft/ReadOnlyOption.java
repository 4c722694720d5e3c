package dev.cairn.raft;

/** How a leader confirms that it still leads before it grants a read. */
public enum ReadOnlyOption {
    /** Waits for heartbeat responses from a quorum. Does not depend on clocks. */
    SAFE,
    /**
     * Relies on the leader lease that check-quorum maintains. Incorrect if clocks drift by more than an election
     * timeout.
     */
    LEASE_BASED
}
