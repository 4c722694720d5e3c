package dev.cairn.raft;

/** The role of a node in its term. */
public enum RaftRole {
    /** Follows a leader, or waits for one. */
    FOLLOWER("StateFollower"),
    /** Requests votes in a new term. */
    CANDIDATE("StateCandidate"),
    /** Leads its term. */
    LEADER("StateLeader"),
    /**
     * Requests pre-votes first, so that a campaign that cannot succeed does not disturb other members with a new term.
     */
    PRE_CANDIDATE("StatePreCandidate");

    private final String wireName;

    RaftRole(String wireName) {
        this.wireName = wireName;
    }

    /** The name in etcd's log lines. */
    public String wireName() {
        return wireName;
    }
}
