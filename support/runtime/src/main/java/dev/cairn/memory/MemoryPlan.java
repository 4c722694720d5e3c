package dev.cairn.memory;

import dev.cairn.memory.MemoryUse.Lifetime;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Divides a heap among the accounts that {@link MemoryUse} lists. Thread-safe.
 *
 * <pre>
 * | idle server | reserves of the accounts | pool, from which all accounts borrow | margin |
 *               |--------------------------- planned ----------------------------|
 * </pre>
 *
 * <p>The margin is for garbage, and for bytes that cannot be refused. Long-lived data takes at most the pool and its
 * own small reserves. That is less than half of the heap, so it fits into the old generation.
 *
 * <p><b>Long-lived data goes first</b>, because a watcher or lease without room is refused, while work in flight only
 * waits. A long-lived account may borrow some bytes that work in flight still holds. The pool is then overdrawn, so
 * that work cannot borrow them again once it has released them.
 */
public final class MemoryPlan {
    /** The live objects of a server without work, with the classes and buffers of TLS. */
    private static final long IDLE_BYTES = 12 << 20;

    private static final int MARGIN_PERCENT = 15;

    /** The part of the heap by which long-lived data may overdraw the pool. It must be less than the margin. */
    private static final int OVERDRAFT_PERCENT = 10;

    private final long heapBytes;
    private final Set<MemoryUse> absent;
    private final long poolBytes;
    private final MemoryAccount[] accounts = new MemoryAccount[MemoryUse.values().length];

    private MemoryPlan(long heapBytes, Set<MemoryUse> absent, ToLongFunction<MemoryUse> limits) {
        this.heapBytes = heapBytes;
        this.absent = absent;
        long planned = Math.max(heapBytes / 2, heapBytes / 100 * (100 - MARGIN_PERCENT) - IDLE_BYTES);
        ToLongFunction<MemoryUse> reserves = use -> absent.contains(use) ? 0 : planned / 100 * use.reservePercent;
        long reserved = 0;
        for (MemoryUse use : MemoryUse.values()) {
            reserved += reserves.applyAsLong(use);
        }
        if (reserved > planned) {
            throw new IllegalStateException("the reserves take " + reserved + " of " + planned + " bytes");
        }
        this.poolBytes = planned - reserved;
        for (MemoryUse use : MemoryUse.values()) {
            long reserve = reserves.applyAsLong(use);
            long limit = Math.min(limits.applyAsLong(use), reserve + poolBytes);
            accounts[use.ordinal()] = new MemoryAccount(this, use.lifetime, Math.min(reserve, limit), limit);
        }
    }

    /** Creates the plan for one start of a member, with empty accounts. */
    public static MemoryPlan ofHeap(long heapBytes) {
        return new MemoryPlan(heapBytes, Set.of(MemoryUse.CACHE), use -> heapBytes / use.limitDivisor);
    }

    /** Creates the plan of a proxy, which has a cache instead of a member's data, and holds whole responses. */
    public static MemoryPlan ofProxy(long heapBytes) {
        return new MemoryPlan(
                heapBytes,
                Set.of(MemoryUse.LEASES, MemoryUse.USERS, MemoryUse.LOG, MemoryUse.STORE, MemoryUse.COMPACTED),
                use -> heapBytes / (use == MemoryUse.RESPONSES ? 2 : use.limitDivisor));
    }

    /** Creates an empty plan with one other limit, which simulations and tests can reach with little data. */
    public MemoryPlan withLimit(MemoryUse changed, long bytes) {
        return new MemoryPlan(
                heapBytes, absent, use -> use == changed ? bytes : account(use).limit());
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** The bytes that all accounts together can hold beyond their reserves. */
    public long poolBytes() {
        return poolBytes;
    }

    /** Whether this kind of process uses the account. */
    public boolean has(MemoryUse use) {
        return !absent.contains(use);
    }

    public MemoryAccount account(MemoryUse use) {
        return accounts[use.ordinal()];
    }

    /** The part of the pool that the other accounts leave to this one now. */
    long borrowableNow(MemoryAccount borrower) {
        long inFlight = borrowedByOthers(borrower, Lifetime.IN_FLIGHT);
        long overdraft = borrower.lifetime == Lifetime.LONG_LIVED ? heapBytes / 100 * OVERDRAFT_PERCENT : 0;
        return Math.max(0, borrowableAtRest(borrower) - Math.max(0, inFlight - overdraft));
    }

    /** The part of the pool that the other accounts leave to this one when their work in flight has ended. */
    long borrowableAtRest(MemoryAccount borrower) {
        return Math.max(0, poolBytes - borrowedByOthers(borrower, Lifetime.LONG_LIVED));
    }

    private long borrowedByOthers(MemoryAccount borrower, Lifetime lifetime) {
        long bytes = 0;
        for (MemoryAccount account : accounts) {
            if (account != borrower && account.lifetime == lifetime) {
                bytes += Math.max(0, account.used() - account.reserve());
            }
        }
        return bytes;
    }
}
