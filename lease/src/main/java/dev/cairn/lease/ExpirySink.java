package dev.cairn.lease;

/**
 * Takes the lessor's requests for changes that must go through Raft: revocations and checkpoints. Used on the leader
 * only. Called by the expiry duty with the lessor's lock held, unless a method says otherwise. Implementations must
 * neither block nor throw; they put the request in a bounded queue.
 */
public interface ExpirySink {
    /** Refuses everything. For a lessor whose leases are only read and never expire. */
    ExpirySink NONE = new ExpirySink() {
        @Override
        public boolean revoke(long lease) {
            return false;
        }

        @Override
        public boolean checkpoint(long lease, long remainingTtlSeconds) {
            return false;
        }
    };

    /**
     * Requests the revocation of an expired lease. The lessor repeats the request at intervals for as long as the lease
     * exists.
     *
     * @return false when the sink is full; the lessor then stops, and offers the lease again when there is
     *     {@linkplain #roomAtNanos room}
     */
    boolean revoke(long lease);

    /**
     * The time at which the sink can take more revocations, as a reading of {@link System#nanoTime}.
     * {@link Long#MAX_VALUE} when unknown: the lessor then tries again at its next scan, unless the duty is woken
     * earlier. Called by the expiry duty without the lock.
     */
    default long roomAtNanos() {
        return Long.MAX_VALUE;
    }

    /**
     * Requests that the lease's remaining TTL be persisted. Called only if checkpoints are enabled.
     *
     * @return false when the sink is full; the lessor then offers the checkpoint again at its next scan
     */
    boolean checkpoint(long lease, long remainingTtlSeconds);
}
