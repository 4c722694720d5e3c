package dev.cairn.raft;

import dev.cairn.raft.progress.Progress;
import dev.cairn.raft.progress.ReplicationState;

/**
 * The progress of one member, as the leader knows it at one moment. Also exists for the leader itself. Immutable.
 *
 * @param match the highest index up to which the member's log is known to match the leader's
 * @param next the index of the next entry to send
 * @param paused whether nothing is sent until the member responds
 * @param recentActive whether the member has responded since the last quorum check
 * @param pendingSnapshot in {@link State#SNAPSHOT}: the index of the snapshot in transfer, otherwise zero
 * @param inflightMessages in {@link State#REPLICATE}: the number of append messages in flight
 * @param inflightFull whether the messages in flight have reached the limit of their number or bytes
 */
public record PeerProgress(
        State state,
        long match,
        long next,
        boolean learner,
        boolean paused,
        boolean recentActive,
        long pendingSnapshot,
        int inflightMessages,
        boolean inflightFull) {

    /** How the leader replicates to the member. */
    public enum State {
        /** Sends one append message at a time, to find the index up to which the logs match. */
        PROBE("StateProbe"),
        /** Streams append messages, limited by the in-flight window. */
        REPLICATE("StateReplicate"),
        /** Sends no entries while a snapshot is in transfer. */
        SNAPSHOT("StateSnapshot");

        private final String wireName;

        State(String wireName) {
            this.wireName = wireName;
        }

        /** The name in etcd's log lines. */
        public String wireName() {
            return wireName;
        }
    }

    static PeerProgress of(Progress progress) {
        ReplicationState current = progress.state();
        State state;
        long pendingSnapshot = 0;
        int inflightMessages = 0;
        boolean inflightFull = false;
        if (current instanceof ReplicationState.Replicate replicate) {
            state = State.REPLICATE;
            inflightMessages = replicate.inflights().count();
            inflightFull = replicate.inflights().isFull();
        } else if (current instanceof ReplicationState.Snapshotting snapshotting) {
            state = State.SNAPSHOT;
            pendingSnapshot = snapshotting.pendingIndex();
        } else {
            state = State.PROBE;
        }
        return new PeerProgress(
                state,
                progress.match(),
                progress.next(),
                progress.isLearner(),
                progress.isPaused(),
                progress.isRecentActive(),
                pendingSnapshot,
                inflightMessages,
                inflightFull);
    }

    /** The format of etcd's log lines. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(state.wireName());
        text.append(" match=").append(match).append(" next=").append(next);
        if (learner) {
            text.append(" learner");
        }
        if (paused) {
            text.append(" paused");
        }
        if (pendingSnapshot > 0) {
            text.append(" pendingSnap=").append(pendingSnapshot);
        }
        if (!recentActive) {
            text.append(" inactive");
        }
        if (inflightMessages > 0) {
            text.append(" inflight=").append(inflightMessages);
            if (inflightFull) {
                text.append("[full]");
            }
        }
        return text.toString();
    }
}
