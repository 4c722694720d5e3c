package dev.cairn.lease;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.LeasedKey;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * One lease: its TTL, its expiry, its place in the wheel and its attached keys. There may be millions, so it is kept
 * small.
 *
 * <p>Each field states who writes it. Any thread may read the volatile ones. Times are nanoseconds since the lessor was
 * created.
 */
final class Lease {
    /** No checkpoint is planned. */
    static final long NEVER = Long.MAX_VALUE;

    private static final AtomicLongFieldUpdater<Lease> EXPIRY =
            AtomicLongFieldUpdater.newUpdater(Lease.class, "expiryNanos");

    final long id;
    final long ttlSeconds;

    /** Written under the lessor's lock. */
    volatile Checkpoint checkpoint;

    /**
     * When the lease expires; meaningless unless the member is primary. Once the lease has been found expired, this
     * holds the complement of that time, and only a change of role may set it again. Written by renewals, the expiry
     * duty and changes of role, with compare-and-set wherever two of them can race.
     */
    private volatile long expiryNanos;

    /** When a checkpoint is due. Guarded by the lessor's lock. */
    long checkpointAtNanos = NEVER;

    /** Whether a checkpoint was proposed in this term and not cleared since. Written under the lessor's lock. */
    volatile boolean checkpointOffered;

    /** Whether the lease predates the promotion, and no renewal has cleared a checkpoint since. Under the lock. */
    boolean inherited;

    /** Whether the expiry includes a delay of the promotion. Written under the lessor's lock. */
    volatile boolean spread;

    /** The tick under which the wheel holds the lease. Guarded by the lessor's lock. */
    long filedTick;

    /** Neighbours in the wheel's slot, null when the lease is in no slot. Guarded by the lessor's lock. */
    @Nullable
    Lease next;

    @Nullable
    Lease previous;

    /**
     * The attached keys: null, a single key, or a {@link LeaseKeySet}. Most leases have one key, for which a set
     * would cost more than the lease itself. Written by the apply loop only.
     */
    private volatile @Nullable Object keys;

    Lease(long id, long ttlSeconds, Checkpoint checkpoint) {
        this.id = id;
        this.ttlSeconds = ttlSeconds;
        this.checkpoint = checkpoint;
    }

    /** The TTL in seconds that a new primary gives the lease: what the last checkpoint left, or the full TTL. */
    long secondsToLive() {
        long seconds = checkpoint.seconds();
        return seconds > 0 ? seconds : ttlSeconds;
    }

    /** Whether a new primary might give the lease less than its full TTL. */
    boolean hasCheckpoint() {
        return checkpointOffered || checkpoint.seconds() > 0;
    }

    /** The time at which the lease expires or expired. */
    long expiry() {
        long expiry = expiryNanos;
        return expiry < 0 ? ~expiry : expiry;
    }

    boolean isExpired(long nowNanos) {
        // Complements are negative, so they count as expired at any time.
        return expiryNanos <= nowNanos;
    }

    /** Sets the expiry for a grant or a change of role, even if the lease was found expired. */
    void setExpiry(long nanos) {
        expiryNanos = nanos;
    }

    /** Postpones the expiry unless it is later already; returns false when the lease has expired. */
    boolean renew(long nowNanos, long newExpiryNanos) {
        for (; ; ) {
            long expiry = expiryNanos;
            if (expiry <= nowNanos) {
                return false;
            }
            if (expiry >= newExpiryNanos || EXPIRY.compareAndSet(this, expiry, newExpiryNanos)) {
                return true;
            }
        }
    }

    /** Marks the lease as expired, so that no later renewal can succeed; returns false when it has not expired. */
    boolean expire(long nowNanos) {
        for (; ; ) {
            long expiry = expiryNanos;
            if (expiry > nowNanos) {
                return false;
            }
            if (expiry < 0 || EXPIRY.compareAndSet(this, expiry, ~expiry)) {
                return true;
            }
        }
    }

    /** No effect if the key is attached already. */
    void attach(LeasedKey attached, LeaseLimits limits) {
        Object held = keys;
        if (held == null) {
            keys = attached.key();
        } else if (held instanceof LeaseKeySet several) {
            several.add(attached);
        } else if (!held.equals(attached.key())) {
            LeaseKeySet both = new LeaseKeySet((ByteString) held, limits);
            both.add(attached);
            keys = both;
        }
    }

    /** As {@link #attach}, for a key whose previous version may be attached. */
    void update(LeasedKey previous, LeasedKey newest, LeaseLimits limits) {
        if (keys instanceof LeaseKeySet several) {
            several.replace(previous, newest);
        } else {
            attach(newest, limits);
        }
    }

    /** No effect if the key is not attached. */
    void detach(LeasedKey detached) {
        if (keys instanceof LeaseKeySet several) {
            several.remove(detached);
            if (several.isEmpty()) {
                keys = null;
            }
        } else if (detached.key().equals(keys)) {
            keys = null;
        }
    }

    /** The memory that the keys take. */
    long keyHeapBytes() {
        Object held = keys;
        if (held instanceof LeaseKeySet several) {
            return several.heapBytes();
        }
        return held instanceof ByteString only ? LeaseKeySet.KEY_OVERHEAD_BYTES + only.size() : 0;
    }

    /** The further memory that a list of the keys takes. */
    long revocationBytes() {
        return keys instanceof LeaseKeySet several ? several.revocationBytes() : 0;
    }

    int keyCount() {
        Object held = keys;
        if (held instanceof LeaseKeySet several) {
            return several.size();
        }
        return held == null ? 0 : 1;
    }

    long keyBytes() {
        Object held = keys;
        if (held instanceof LeaseKeySet several) {
            return several.keyBytes();
        }
        return held instanceof ByteString only ? only.size() : 0;
    }

    @Nullable
    KeyRange keyBounds() {
        return keys instanceof LeaseKeySet several ? several.bounds() : null;
    }

    LeaseKeySet.Snapshot keys() {
        Object held = keys;
        if (held instanceof ByteString only) {
            return new LeaseKeySet.Snapshot(List.of(only), List.of());
        }
        return held instanceof LeaseKeySet several ? several.snapshot() : LeaseKeySet.Snapshot.EMPTY;
    }
}
