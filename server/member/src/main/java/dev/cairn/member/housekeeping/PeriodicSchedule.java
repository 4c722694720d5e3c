package dev.cairn.member.housekeeping;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Keeps the history of the last {@code period}, on etcd's schedule. Confined to the thread that runs the duty.
 *
 * <p><b>Samples.</b> The store's revision is recorded ten times per interval. The interval is the period, but at most
 * an hour. As many samples are kept as cover one period. Members that are not the leader also take samples, because
 * they may become the leader at any time.
 *
 * <p><b>Compactions.</b> After the first whole period, and then once per interval, the oldest sample is the target. A
 * failed compaction is repeated with the next sample.
 */
final class PeriodicSchedule implements CompactionSchedule {
    private static final long INTERVAL_NANOS_MAX = TimeUnit.HOURS.toNanos(1);
    private static final int SAMPLES_PER_INTERVAL = 10;

    private final Duration period;
    private final long intervalNanos;
    private final int samplesMax;
    private final ArrayDeque<Long> samples = new ArrayDeque<>();

    /** No compaction is due before this time. */
    private long dueNanos;

    PeriodicSchedule(Duration period) {
        long periodNanos = period.toNanos();
        if (periodNanos < SAMPLES_PER_INTERVAL) {
            throw new IllegalArgumentException("period: " + period + " (expected: at least 10ns)");
        }
        this.period = period;
        this.intervalNanos = Math.min(periodNanos, INTERVAL_NANOS_MAX);
        this.samplesMax = Math.toIntExact(periodNanos / checkIntervalNanos() + 1);
    }

    @Override
    public long checkIntervalNanos() {
        return intervalNanos / SAMPLES_PER_INTERVAL;
    }

    @Override
    public long target(long currentRevision, long nowNanos) {
        return nowNanos - dueNanos < 0 ? 0 : samples.element();
    }

    @Override
    public void sample(long currentRevision, long nowNanos) {
        if (samples.isEmpty()) {
            dueNanos = nowNanos + period.toNanos();
        }
        samples.add(currentRevision);
        if (samples.size() > samplesMax) {
            samples.remove();
        }
    }

    @Override
    public void onCompacted(long nowNanos) {
        dueNanos = nowNanos + intervalNanos;
    }

    @Override
    public String mode() {
        return "periodic";
    }

    @Override
    public LoggingEventBuilder addRetention(LoggingEventBuilder line) {
        return line.addKeyValue("compact-period", period);
    }
}
