package dev.cairn.mvcc;

import java.util.function.LongPredicate;

/**
 * Tells the store which leases exist, and receives from it which keys are attached to them. Called on the apply loop
 * only.
 */
public interface LeaseAttachments {
    /** Whether the lease exists, so that a key may be attached to it. */
    boolean exists(long lease);

    /**
     * Whether the lease exists and already existed when the scan of the stored keys began. The scan attaches keys to
     * such leases only. A lease that was granted later has only keys that were written later. A stored key may name the
     * same number, but then it belonged to an earlier lease.
     */
    default boolean wasRestored(long lease) {
        return exists(lease);
    }

    /**
     * Called when all keys are attached that the store held when it was given these leases. From now on the set of keys
     * attached to each lease is complete.
     */
    default void attachedAll() {}

    /** Attaches the key to the lease. Attaching twice is harmless. */
    void attach(long lease, LeasedKey key);

    /**
     * Detaches the key from the lease. Harmless if it is not attached, as the scan of the stored keys may not have
     * reached it yet.
     */
    void detach(long lease, LeasedKey key);

    /** Called instead of the two methods above when a put keeps the lease of a key. */
    default void update(long lease, LeasedKey previous, LeasedKey newest) {
        attach(lease, newest);
    }

    /** Called before the first key is attached. */
    default void setLookup(LeasedKeyLookup lookup) {}

    /** Called before the store is replaced. The revisions of attached keys must no longer be looked up. */
    default void invalidateKeys() {}

    /** An implementation that does not record which keys are attached. */
    static LeaseAttachments forgetful(LongPredicate exists) {
        return new LeaseAttachments() {
            @Override
            public boolean exists(long lease) {
                return exists.test(lease);
            }

            @Override
            public void attach(long lease, LeasedKey key) {}

            @Override
            public void detach(long lease, LeasedKey key) {}
        };
    }
}
