package dev.cairn.rpc.concurrency;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Schedules the renewals of the leases of waiting calls. Thread-safe: calls enter and leave on their event loops, and
 * the housekeeping thread runs {@link #doWork}. Bounded by the number of waiting calls, each of which has one entry.
 */
public final class Renewals {
    /** Two renewals may fail before the lease expires. */
    static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(Session.TTL_SECONDS) / 3;

    private record Due(long atNanos, Runnable task) {}

    /** In the order of entry, which is also the order of their due times, because all have the same interval. */
    private final ConcurrentSkipListMap<Long, Due> waiting = new ConcurrentSkipListMap<>();

    private final AtomicLong last = new AtomicLong();

    /** Runs the task once on the housekeeping thread, after the interval. The returned task cancels it. */
    Runnable enter(Runnable task) {
        long number = last.incrementAndGet();
        waiting.put(number, new Due(System.nanoTime() + INTERVAL_NANOS, task));
        return () -> waiting.remove(number);
    }

    /** The number of scheduled renewals. */
    int size() {
        return waiting.size();
    }

    /** Runs the renewals that are due and returns their number. */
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
