package dev.cairn.loops;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;

/** Runs tasks after a fixed delay. Thread-safe; never blocks. Callers bound the number of tasks. */
public final class DelayedTasks {
    public interface Handle {
        /** Returns whether this call has kept the task from running. */
        boolean cancel();
    }

    private record Due(long atNanos, Runnable task) {}

    /** In the order of entry, which is also the order of their due times, because all have the same delay. */
    private final ConcurrentSkipListMap<Long, Due> waiting = new ConcurrentSkipListMap<>();

    private final AtomicLong last = new AtomicLong();
    private final NanoClock clock;
    private final long delayNanos;

    public DelayedTasks(NanoClock clock, Duration delay) {
        this.clock = clock;
        this.delayNanos = delay.toNanos();
    }

    public Handle schedule(Runnable task) {
        long number = last.incrementAndGet();
        waiting.put(number, new Due(clock.nanos() + delayNanos, task));
        return () -> waiting.remove(number) != null;
    }

    public int size() {
        return waiting.size();
    }

    /** Runs the tasks that are due, on the calling thread, and returns their number. */
    public int doWork(long nowNanos) {
        int done = 0;
        for (Map.Entry<Long, Due> entry = waiting.firstEntry();
                entry != null && entry.getValue().atNanos() - nowNanos <= 0;
                entry = waiting.firstEntry()) {
            if (waiting.remove(entry.getKey(), entry.getValue())) {
                entry.getValue().task().run();
                done++;
            }
        }
        return done;
    }
}
