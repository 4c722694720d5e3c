package dev.cairn.raft.progress;

/**
 * How a leader sends entries to one member.
 *
 * <pre>
 *               the member has accepted an append
 *  PROBE ------------------------------------------> REPLICATE
 *       |  ^ <-----------------------------------------     |
 *       |  |    an append was rejected or lost              |
 *       |  |                                                |
 *       |  |  snapshot delivered, failed or not needed      |
 *       v  |                                                |
 *    SNAPSHOTTING <-----------------------------------------+
 *               the entries that it needs are compacted
 * </pre>
 *
 * <p>Each state contains only the data that it needs.
 */
public sealed interface ReplicationState {
    /**
     * Finds the index at which the logs match: sends one append message, then waits for a response to it or to a
     * heartbeat.
     */
    final class Probe implements ReplicationState {
        private boolean waiting;

        /** Whether the append message has been sent. */
        boolean isWaiting() {
            return waiting;
        }

        void waiting(boolean value) {
            waiting = value;
        }
    }

    /** Streams entries without waiting for responses, within the in-flight window. */
    final class Replicate implements ReplicationState {
        private final Inflights inflights;
        /**
         * Set when the window is full. A heartbeat response clears it without freeing the window. One empty append
         * message may then be sent; if the member rejects it, the messages in the window are lost.
         */
        private boolean paused;

        Replicate(Inflights inflights) {
            this.inflights = inflights;
        }

        /** The append messages in flight. */
        public Inflights inflights() {
            return inflights;
        }

        boolean isPaused() {
            return paused;
        }

        void paused(boolean value) {
            paused = value;
        }
    }

    /** Sends nothing until the member has the snapshot, or has caught up in another way. */
    final class Snapshotting implements ReplicationState {
        private final long pendingIndex;

        Snapshotting(long pendingIndex) {
            this.pendingIndex = pendingIndex;
        }

        /** The index of the snapshot that was sent. */
        public long pendingIndex() {
            return pendingIndex;
        }
    }
}
