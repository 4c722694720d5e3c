package dev.cairn.loops;

import java.util.Iterator;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The bounded input queue of an event loop. Any thread may add items; only the loop takes them.
 *
 * <p>Bounded by count and by bytes. When either bound is reached, {@link #offer} refuses the item and the caller
 * decides what to do. An empty mailbox accepts an item of any size, so that no item is refused for ever. Items that
 * must not be lost are added with {@linkplain #put put}, whose callers must stop producing them once the bounds are
 * reached.
 */
public final class Mailbox<T> implements QueueView {
    private final ConcurrentLinkedQueue<T> items = new ConcurrentLinkedQueue<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final int countMax;
    private final long bytesMax;
    private final ToLongFunction<T> sizeBytes;
    private final Runnable wake;

    /**
     * @param sizeBytes returns the size of an item, which must not change while the item is queued
     * @param wake wakes the loop that takes the items
     */
    public Mailbox(int countMax, long bytesMax, ToLongFunction<T> sizeBytes, Runnable wake) {
        this.countMax = countMax;
        this.bytesMax = bytesMax;
        this.sizeBytes = sizeBytes;
        this.wake = wake;
    }

    /** Adds the item and wakes the loop. Returns false when the mailbox is full. */
    public boolean offer(T item) {
        long size = sizeBytes.applyAsLong(item);
        if (count.get() >= countMax || (bytes.get() > 0 && bytes.get() + size > bytesMax)) {
            return false;
        }
        put(item, size);
        return true;
    }

    /**
     * Adds the item regardless of the bounds, and wakes the loop. The caller must ensure that the bounds hold in the
     * long run.
     */
    public void put(T item) {
        put(item, sizeBytes.applyAsLong(item));
    }

    private void put(T item, long size) {
        // Several threads may pass the check at once and exceed the bound by as many items. The bound only limits
        // memory; exactness is not worth a lock.
        count.incrementAndGet();
        bytes.addAndGet(size);
        items.add(item);
        wake.run();
    }

    /** Removes and returns the oldest item; null when there is none. */
    public @Nullable T poll() {
        T item = items.poll();
        if (item != null) {
            forget(item);
        }
        return item;
    }

    /**
     * Removes this item, such as one that was added while the loop stopped. Any thread.
     *
     * @return false if it has been taken already
     */
    public boolean withdraw(T item) {
        boolean removed = items.remove(item);
        if (removed) {
            forget(item);
        }
        return removed;
    }

    /** Removes the items that match. Only the loop may call this, and only if no thread withdraws items. */
    public void removeIf(Predicate<T> matches) {
        for (Iterator<T> each = items.iterator(); each.hasNext(); ) {
            T item = each.next();
            if (matches.test(item)) {
                each.remove();
                forget(item);
            }
        }
    }

    private void forget(T item) {
        count.decrementAndGet();
        bytes.addAndGet(-sizeBytes.applyAsLong(item));
    }

    /** Returns the oldest item without removing it; null when there is none. Any thread. */
    public @Nullable T peek() {
        return items.peek();
    }

    public boolean isEmpty() {
        return items.isEmpty();
    }

    @Override
    public long bytes() {
        return bytes.get();
    }

    @Override
    public int sizeMax() {
        return countMax;
    }

    @Override
    public long bytesMax() {
        return bytesMax;
    }

    @Override
    public int size() {
        return count.get();
    }
}
