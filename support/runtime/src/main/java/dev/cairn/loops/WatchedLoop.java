package dev.cairn.loops;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * A loop as the {@link Watchdog} sees it. Confined to the watchdog's thread.
 *
 * @param advanced whether the loop has made progress since the previous call. Each call also gives the loop something
 *     to do, so an idle loop advances. Never blocks
 */
public record WatchedLoop(String name, BooleanSupplier advanced) {
    /** An event loop, which advances when it runs a task. */
    public static WatchedLoop of(String name, Executor loop) {
        AtomicBoolean ran = new AtomicBoolean(true);
        return new WatchedLoop(name, () -> {
            if (!ran.getAndSet(false)) {
                return false;
            }
            try {
                loop.execute(() -> ran.set(true));
            } catch (RejectedExecutionException e) {
                // The loop has ended, so it has no work.
                ran.set(true);
            }
            return true;
        });
    }

    /** This loop, which also advances whenever a counter changes: that of long work which it does or waits for. */
    WatchedLoop orWhenChanged(LongSupplier steps) {
        long[] seen = {steps.getAsLong()};
        return new WatchedLoop(name, () -> {
            long before = seen[0];
            seen[0] = steps.getAsLong();
            return advanced.getAsBoolean() || seen[0] != before;
        });
    }
}
