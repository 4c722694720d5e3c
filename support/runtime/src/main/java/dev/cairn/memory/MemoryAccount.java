package dev.cairn.memory;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes of one {@link MemoryUse}. Within its reserve, an account does not look at the others. Thread-safe,
 * without locks.
 */
public final class MemoryAccount {
    private final MemoryPlan plan;
    private final long reserve;
    private final long limit;
    private final AtomicLong used = new AtomicLong();

    MemoryAccount(MemoryPlan plan, long reserve, long limit) {
        this.plan = plan;
        this.reserve = reserve;
        this.limit = limit;
    }

    /** The bytes that this account can hold whatever the others hold. */
    public long reserve() {
        return reserve;
    }

    /** The bytes that this account can hold while the others borrow nothing. */
    public long limit() {
        return limit;
    }

    public long used() {
        return used.get();
    }

    /** The bytes that fit now. The value is negative while the account holds more than it may. */
    public long room() {
        long now = used.get();
        long borrowable = Math.max(0, plan.poolRoom() + Math.max(0, now - reserve));
        return Math.min(limit, reserve + borrowable) - now;
    }

    /** Counts the bytes if they fit. Two threads that compete for the last room may both fail. */
    public boolean tryTake(long bytes) {
        if (used.addAndGet(bytes) <= reserve || room() >= 0) {
            return true;
        }
        release(bytes);
        return false;
    }

    /** Counts bytes that exist already, or that cannot be refused. They reduce what the other accounts can borrow. */
    public void take(long bytes) {
        used.addAndGet(bytes);
    }

    public void release(long bytes) {
        used.addAndGet(-bytes);
    }

    long borrowed() {
        return Math.max(0, used.get() - reserve);
    }
}
