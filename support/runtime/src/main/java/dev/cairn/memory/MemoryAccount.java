package dev.cairn.memory;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes of one {@link MemoryUse}. Within its reserve, an account does not look at the others. Thread-safe,
 * without locks.
 */
public final class MemoryAccount {
    final MemoryUse.Lifetime lifetime;
    private final MemoryPlan plan;
    private final long reserve;
    private final long limit;
    private final AtomicLong taken = new AtomicLong();
    private volatile @Nullable LongSupplier measured;

    private final MemoryQueue queue = new MemoryQueue(this);

    MemoryAccount(MemoryPlan plan, MemoryUse.Lifetime lifetime, long reserve, long limit) {
        this.lifetime = lifetime;
        this.plan = plan;
        this.reserve = reserve;
        this.limit = limit;
    }

    /** The one queue in which work waits for the memory of this account. */
    public MemoryQueue queue() {
        return queue;
    }

    /** The bytes that this account can hold whatever the others hold. */
    public long reserve() {
        return reserve;
    }

    /** The bytes that this account can hold while the others borrow nothing. */
    public long limit() {
        return limit;
    }

    /** The bytes that this account can hold beside the long-lived data of the others. Waiting for more is useless. */
    public long capacityAtRest() {
        return Math.min(limit, reserve + plan.borrowableAtRest(this));
    }

    /** The bytes that this account can hold beside all that the others hold now. */
    public long capacity() {
        return Math.min(limit, reserve + plan.borrowableNow(this));
    }

    public long used() {
        LongSupplier size = measured;
        return taken.get() + (size == null ? 0 : size.getAsLong());
    }

    /** The bytes that fit now. The value is negative while the account holds more than it may. */
    public long room() {
        return capacity() - used();
    }

    /** Whether the account holds more than it may. Within the reserve, this is cheaper than {@link #room}. */
    public boolean isOverdrawn() {
        long now = used();
        return now > reserve && now > capacity();
    }

    /** Counts the bytes if they fit. Two threads that compete for the last room may both fail. */
    public boolean tryTake(long bytes) {
        take(bytes);
        if (isOverdrawn()) {
            release(bytes);
            return false;
        }
        return true;
    }

    /** Counts bytes that exist already, or that cannot be refused. They reduce what the other accounts can borrow. */
    public void take(long bytes) {
        taken.addAndGet(bytes);
    }

    public void release(long bytes) {
        taken.addAndGet(-bytes);
    }

    /**
     * Counts a holder that knows its own size, in place of any earlier one. It neither takes nor releases bytes, so
     * none can leak when its content is loaded or exchanged.
     *
     * @param size is called on any thread; it must be fast, and must neither lock nor ask an account for its room
     */
    public void measure(LongSupplier size) {
        measured = size;
    }
}
