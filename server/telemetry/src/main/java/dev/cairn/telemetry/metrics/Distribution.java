package dev.cairn.telemetry.metrics;

import java.util.Arrays;

/** The counts of a {@link Histogram} at one moment, or between two. Immutable. */
public final class Distribution {
    private final double[] bounds;
    private final long[] counts;
    private final double sum;

    Distribution(double[] bounds, long[] counts, double sum) {
        this.bounds = bounds;
        this.counts = counts;
        this.sum = sum;
    }

    /** The values that the same histogram has received since then. */
    public Distribution since(Distribution before) {
        long[] added = new long[counts.length];
        Arrays.setAll(added, bucket -> counts[bucket] - before.counts[bucket]);
        return new Distribution(bounds, added, sum - before.sum);
    }

    public long count() {
        return Arrays.stream(counts).sum();
    }

    /** 0 without values. */
    public double mean() {
        long count = count();
        return count == 0 ? 0 : sum / count;
    }

    /**
     * Interpolates in the bucket that holds the quantile, as Prometheus does. Values beyond the last bound count as
     * that bound. 0 without values.
     *
     * @param share above 0, and at most 1
     */
    public double quantile(double share) {
        double rank = share * count();
        if (rank == 0) {
            return 0;
        }
        double lower = 0;
        for (int bucket = 0; bucket < bounds.length; bucket++) {
            if (rank <= counts[bucket]) {
                return lower + (bounds[bucket] - lower) * rank / counts[bucket];
            }
            rank -= counts[bucket];
            lower = bounds[bucket];
        }
        return lower;
    }
}
