package dev.cairn.virtual;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** A clock that follows another one, possibly faster or slower, and may jump forward. Thread-safe. */
public final class VirtualClock {
    private final LongSupplier source;
    private final double rate;
    private final long sourceStart;
    private final long start;
    private final AtomicLong skipped = new AtomicLong();

    /**
     * @param source the clock to follow, in nanoseconds
     * @param rate the speed relative to the source; 1 is exact
     * @param start the first reading
     */
    public VirtualClock(LongSupplier source, double rate, long start) {
        this.source = source;
        this.rate = rate;
        this.sourceStart = source.getAsLong();
        this.start = start;
    }

    public long nanos() {
        return start + skipped.get() + (long) ((source.getAsLong() - sourceStart) * rate);
    }

    public void jump(long nanos) {
        skipped.addAndGet(nanos);
    }

    /** The sum of all jumps. */
    public long skippedNanos() {
        return skipped.get();
    }

    /** The source's time at which this clock shows the given time, unless it jumps. */
    public long when(long nanos) {
        return source.getAsLong() + (long) Math.ceil((nanos - nanos()) / rate);
    }
}
