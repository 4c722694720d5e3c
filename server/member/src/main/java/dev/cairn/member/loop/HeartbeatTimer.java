package dev.cairn.member.loop;

import dev.cairn.raft.RaftNode;

/**
 * Publishes when a quorum has last confirmed this member as leader. The core has no clock, so this class notes the time
 * before a heartbeat is sent, and publishes it once a quorum has responded. The time of a response would prove nothing:
 * it may have been under way for any time.
 *
 * <p>Times one heartbeat at a time. Confined to the Raft loop.
 */
final class HeartbeatTimer {
    private static final long NONE = 0;

    private final RaftNode raft;
    private final StatusBoard status;
    private long heartbeat = NONE;
    private long beforeNanos;

    HeartbeatTimer(RaftNode raft, StatusBoard status) {
        this.raft = raft;
        this.status = status;
    }

    void beforeTick(long nowNanos) {
        publish();
        if (heartbeat == NONE || heartbeat == raft.nextHeartbeat()) {
            heartbeat = raft.nextHeartbeat();
            beforeNanos = nowNanos;
        }
    }

    void publish() {
        if (heartbeat != NONE && heartbeat <= raft.confirmedHeartbeat()) {
            heartbeat = NONE;
            status.confirmed(beforeNanos);
        }
    }
}
