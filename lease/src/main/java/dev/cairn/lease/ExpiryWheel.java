package dev.cairn.lease;

import org.jspecify.annotations.Nullable;

/**
 * Stores leases by the tick at which they must be examined, and returns them when that tick is reached. Guarded by the
 * lessor's lock.
 *
 * <h2>Structure</h2>
 *
 * <p>A hierarchical timing wheel (Varghese and Lauck, 1987): {@value #LEVELS} levels of {@value #SLOTS} slots. One slot
 * spans a full turn of the level below. The level of a lease is the position of the highest digit, in base
 * {@value #SLOTS}, in which its tick differs from the wheel's. Adding and removing a lease therefore cost the same for
 * any TTL.
 *
 * <h2>Due slots</h2>
 *
 * <p>A slot is due when its first tick is reached. On the higher levels that is before most of its leases are due. The
 * caller examines each lease it gets, and files it again if it {@link #isEarly} or was renewed. Leases thus move down
 * the levels one at a time, so the lock is never held for long.
 *
 * <h2>Invariant</h2>
 *
 * <p>The wheel's tick is at most the first tick of every non-empty slot; a slot whose first tick equals it is being
 * drained. Therefore the slots of one level never wrap around, and the earliest is the one with the lowest number.
 */
final class ExpiryWheel {
    /** One tick is 2^28 ns, or 268 ms. A lease may be returned up to one tick late. */
    static final int TICK_SHIFT = 28;

    private static final int SLOT_BITS = 6;
    private static final int SLOTS = 1 << SLOT_BITS;
    private static final int LEVELS = 6;

    static {
        // Every non-negative time must have a slot.
        if (LEVELS * SLOT_BITS + TICK_SHIFT < Long.SIZE - 1) {
            throw new AssertionError("the wheel is too small");
        }
    }

    /**
     * The heads of the slots' circular lists. A head is not a lease; it is its own neighbour when the slot is empty.
     */
    private final Lease[] heads = new Lease[LEVELS * SLOTS];

    /** One bit for each slot of a level: set when the slot may hold leases, clear when it is empty. */
    private final long[] occupied = new long[LEVELS];

    private long tick;

    ExpiryWheel(long nowNanos) {
        tick = nowNanos >>> TICK_SHIFT;
        for (int i = 0; i < heads.length; i++) {
            Lease head = new Lease(Lessor.NO_LEASE, 0, Checkpoint.NONE);
            head.next = head;
            head.previous = head;
            heads[i] = head;
        }
    }

    /** The first tick that starts at or after the given time. */
    static long tickNotBefore(long nanos) {
        long floor = nanos >>> TICK_SHIFT;
        return floor << TICK_SHIFT == nanos ? floor : floor + 1;
    }

    /** Files a lease under a tick, or as due at once if the tick has passed. Removes it from its previous slot. */
    void file(Lease lease, long atTick) {
        remove(lease);
        long when = Math.max(atTick, tick);
        int level = (Long.SIZE - 1 - Long.numberOfLeadingZeros((tick ^ when) | (SLOTS - 1))) / SLOT_BITS;
        int slot = (int) (when >>> (level * SLOT_BITS)) & (SLOTS - 1);
        occupied[level] |= 1L << slot;
        Lease head = heads[level * SLOTS + slot];
        Lease last = linked(head.previous);
        lease.previous = last;
        lease.next = head;
        last.next = lease;
        head.previous = lease;
        lease.filedTick = when;
    }

    /** Removes the lease. No effect if it is not in the wheel. */
    void remove(Lease lease) {
        Lease next = lease.next;
        if (next != null) {
            Lease previous = linked(lease.previous);
            previous.next = next;
            next.previous = previous;
            lease.next = null;
            lease.previous = null;
        }
    }

    /**
     * Removes and returns a lease of the earliest due slot; null when no slot is due. The wheel's time never goes back.
     */
    @Nullable
    Lease poll(long nowNanos) {
        long now = nowNanos >>> TICK_SHIFT;
        for (; ; ) {
            int earliest = -1;
            long earliestTick = 0;
            // On a tie the higher level wins: its slot is drained before the leases that were filed again from it.
            for (int level = LEVELS - 1; level >= 0; level--) {
                if (occupied[level] != 0) {
                    int slot = Long.numberOfTrailingZeros(occupied[level]);
                    int shift = level * SLOT_BITS;
                    long block = tick >>> (shift + SLOT_BITS) << (shift + SLOT_BITS);
                    long first = block | (long) slot << shift;
                    if (earliest < 0 || first < earliestTick) {
                        earliest = level * SLOTS + slot;
                        earliestTick = first;
                    }
                }
            }
            if (earliest < 0 || earliestTick > now) {
                tick = Math.max(tick, now);
                return null;
            }
            tick = Math.max(tick, earliestTick);
            Lease head = heads[earliest];
            Lease lease = linked(head.next);
            if (lease != head) {
                remove(lease);
                return lease;
            }
            occupied[earliest / SLOTS] &= ~(1L << earliest % SLOTS);
        }
    }

    /** Whether a lease that was just polled was filed for a later tick. */
    static boolean isEarly(Lease lease, long nowNanos) {
        return lease.filedTick > nowNanos >>> TICK_SHIFT;
    }

    private static Lease linked(@Nullable Lease neighbour) {
        if (neighbour == null) {
            throw new IllegalStateException("inconsistent list in expiry wheel");
        }
        return neighbour;
    }
}
