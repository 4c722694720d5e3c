package dev.cairn.telemetry.metrics;

import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts values in buckets. A value belongs to the first bucket whose upper bound is not less than it. Exported buckets
 * are cumulative. Thread-safe.
 */
public final class Histogram extends Series {
    private static final double NANOS_PER_SECOND = 1e9;

    private final double[] bounds;
    private final LongAdder[] counts;
    private final DoubleAdder sum = new DoubleAdder();

    /** The bounds must be in ascending order. The array is not copied, because the series of a family share it. */
    Histogram(double[] bounds) {
        this.bounds = bounds;
        this.counts = new LongAdder[bounds.length + 1];
        for (int i = 0; i < counts.length; i++) {
            counts[i] = new LongAdder();
        }
    }

    /** A histogram that is not exported, for calls from 32 microseconds to 17 seconds. */
    public static Histogram ofCallSeconds() {
        return new Histogram(doubling(32e-6, 20));
    }

    /** Returns bounds that double from each to the next. */
    static double[] doubling(double first, int count) {
        double[] bounds = new double[count];
        double bound = first;
        for (int i = 0; i < count; i++) {
            bounds[i] = bound;
            bound *= 2;
        }
        return bounds;
    }

    static double[] bounds(double... bounds) {
        return bounds;
    }

    double[] bounds() {
        return bounds;
    }

    public void observe(double value) {
        // Linear search, because most values are small and there are at most two dozen bounds.
        int bucket = 0;
        while (bucket < bounds.length && value > bounds[bucket]) {
            bucket++;
        }
        counts[bucket].increment();
        sum.add(value);
    }

    /** For histograms in seconds. */
    public void observeNanos(long nanos) {
        observe(nanos / NANOS_PER_SECOND);
    }

    public double sum() {
        return sum.sum();
    }

    public long count() {
        long count = 0;
        for (LongAdder bucket : counts) {
            count += bucket.sum();
        }
        return count;
    }

    /** The counts up to now. */
    public Distribution distribution() {
        long[] now = new long[counts.length];
        for (int i = 0; i < now.length; i++) {
            now[i] = counts[i].sum();
        }
        return new Distribution(bounds, now, sum.sum());
    }

    @Override
    void render(StringBuilder text, String name, String labels) {
        String before = labels.isEmpty() ? "" : labels + ",";
        String bucketName = name + "_bucket";
        long count = 0;
        for (int i = 0; i < bounds.length; i++) {
            count += counts[i].sum();
            line(text, bucketName, before + "le=\"" + PrometheusNumbers.text(bounds[i]) + "\"", Long.toString(count));
        }
        count += counts[bounds.length].sum();
        line(text, bucketName, before + "le=\"+Inf\"", Long.toString(count));
        line(text, name + "_sum", labels, PrometheusNumbers.text(sum.sum()));
        line(text, name + "_count", labels, Long.toString(count));
    }
}
