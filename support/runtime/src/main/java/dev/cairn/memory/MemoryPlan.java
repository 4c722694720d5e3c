package dev.cairn.memory;

import java.util.Set;

/**
 * Divides a heap among the accounts that {@link MemoryUse} lists. What their reserves leave over is a pool, from which
 * all of them borrow. Thread-safe.
 */
public final class MemoryPlan {
    private final long heapBytes;
    private final long poolBytes;
    private final MemoryAccount[] accounts = new MemoryAccount[MemoryUse.values().length];

    private MemoryPlan(long heapBytes, Set<MemoryUse> absent) {
        this.heapBytes = heapBytes;
        // The rest is for the garbage collector, and for what does not grow with the load.
        long planned = heapBytes / 4 * 3;
        long reserved = 0;
        for (MemoryUse use : MemoryUse.values()) {
            long reserve = absent.contains(use) ? 0 : planned / 100 * use.reservePercent;
            accounts[use.ordinal()] = new MemoryAccount(this, reserve, planned / 100 * use.limitPercent);
            reserved += reserve;
        }
        if (reserved > planned) {
            throw new IllegalStateException("the reserves take " + reserved + " of " + planned + " bytes");
        }
        this.poolBytes = planned - reserved;
    }

    /** Creates a plan with empty accounts. */
    public static MemoryPlan ofHeap(long heapBytes) {
        return new MemoryPlan(heapBytes, Set.of(MemoryUse.CACHE));
    }

    /** Creates the plan of a proxy, which has a cache instead of a member's data. */
    public static MemoryPlan ofProxy(long heapBytes) {
        return new MemoryPlan(heapBytes, Set.of(MemoryUse.LEASES, MemoryUse.USERS, MemoryUse.LOG, MemoryUse.STORE));
    }

    public long heapBytes() {
        return heapBytes;
    }

    public MemoryAccount account(MemoryUse use) {
        return accounts[use.ordinal()];
    }

    /** What the accounts can still borrow. It is negative while bytes that could not be refused exceed the pool. */
    long poolRoom() {
        long room = poolBytes;
        for (MemoryAccount account : accounts) {
            room -= account.borrowed();
        }
        return room;
    }
}
