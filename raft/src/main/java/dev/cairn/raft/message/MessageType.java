package dev.cairn.raft.message;

/**
 * The type of a {@link Message}. Numbers and names are those of etcd.
 *
 * <p>A <em>local</em> type is never sent over the network. A <em>response</em> answers a request of another node and is
 * refused if the sender is not in the configuration.
 */
public enum MessageType {
    /** The election timeout has expired: start a campaign. */
    HUP(0, "MsgHup", true, false),
    /** The heartbeat timeout has expired: send heartbeats. */
    BEAT(1, "MsgBeat", true, false),
    /** Entries to append; a follower forwards them to its leader. */
    PROP(2, "MsgProp", false, false),
    /** Entries from the leader that follow a given position in the log. */
    APP(3, "MsgApp", false, false),
    /** The index up to which the logs of follower and leader match, or the index at which they do not. */
    APP_RESP(4, "MsgAppResp", false, true),
    /** Requests a vote. */
    VOTE(5, "MsgVote", false, false),
    /** Grants or rejects a vote. */
    VOTE_RESP(6, "MsgVoteResp", false, true),
    /** A snapshot, instead of entries that the leader no longer has. */
    SNAP(7, "MsgSnap", false, false),
    /** Shows that the leader is alive. Carries a commit index that is safe for the receiver. */
    HEARTBEAT(8, "MsgHeartbeat", false, false),
    /** The response to a heartbeat. Returns the context of a pending read. */
    HEARTBEAT_RESP(9, "MsgHeartbeatResp", false, true),
    /** The transport could not deliver a message to a follower. */
    UNREACHABLE(10, "MsgUnreachable", true, true),
    /** The transport has delivered a snapshot, or failed to. */
    SNAP_STATUS(11, "MsgSnapStatus", true, false),
    /** Makes the leader check whether a quorum still responds. */
    CHECK_QUORUM(12, "MsgCheckQuorum", true, false),
    /** Requests the transfer of leadership to the sender of this message. */
    TRANSFER_LEADER(13, "MsgTransferLeader", false, false),
    /** Makes the receiver campaign immediately. */
    TIMEOUT_NOW(14, "MsgTimeoutNow", false, false),
    /** Requests an index at which a linearizable read may be served. */
    READ_INDEX(15, "MsgReadIndex", false, false),
    /** The response to a forwarded {@link #READ_INDEX}. */
    READ_INDEX_RESP(16, "MsgReadIndexResp", false, true),
    /** Asks whether the receiver would grant a vote, without changing any term. */
    PRE_VOTE(17, "MsgPreVote", false, false),
    /** The response to {@link #PRE_VOTE}. */
    PRE_VOTE_RESP(18, "MsgPreVoteResp", false, true),
    /** To the local log: make hard state, entries and snapshot durable, then deliver the attached responses. */
    STORAGE_APPEND(19, "MsgStorageAppend", true, false),
    /** From the local log: entries up to an index, or a snapshot, are durable. */
    STORAGE_APPEND_RESP(20, "MsgStorageAppendResp", true, true),
    /** To the local state machine: apply committed entries, then deliver the attached responses. */
    STORAGE_APPLY(21, "MsgStorageApply", true, false),
    /** From the local state machine: these entries are applied. */
    STORAGE_APPLY_RESP(22, "MsgStorageApplyResp", true, true),
    /** Makes a follower forget its leader, so that it can immediately vote for another node. */
    FORGET_LEADER(23, "MsgForgetLeader", false, false);

    private static final MessageType[] BY_NUMBER = values();

    private final int number;
    private final String wireName;
    private final boolean local;
    private final boolean response;

    MessageType(int number, String wireName, boolean local, boolean response) {
        this.number = number;
        this.wireName = wireName;
        this.local = local;
        this.response = response;
    }

    /** The number on the wire. */
    public int number() {
        return number;
    }

    /** The name in etcd's log lines and metrics. */
    public String wireName() {
        return wireName;
    }

    /** Whether messages of this type are never sent to other nodes. */
    public boolean isLocal() {
        return local;
    }

    /** Whether messages of this type are responses. */
    public boolean isResponse() {
        return response;
    }

    /**
     * The type with this number.
     *
     * @throws IllegalArgumentException for a number that etcd does not define
     */
    public static MessageType of(int number) {
        if (number < 0 || number >= BY_NUMBER.length) {
            throw new IllegalArgumentException("unknown message type " + number);
        }
        return BY_NUMBER[number];
    }
}
