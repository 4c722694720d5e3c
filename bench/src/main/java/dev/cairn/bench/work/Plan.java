package dev.cairn.bench.work;

/**
 * The duration and size of the workloads. Immutable.
 *
 * @param share the divisor of durations and counts
 * @param closedSeconds duration of the closed loop, before division by the share
 * @param openSeconds duration of the requests at a steady rate, before division by the share
 * @param warmUpSeconds duration of the warm-up of a server; not divided by the share
 */
public record Plan(int share, double closedSeconds, double openSeconds, double warmUpSeconds) {
    /** The time that the JVM of the client needs to warm up. */
    private static final double CLIENT_WARM_UP_SECONDS = 3;

    /** For starting, filling a few keys, and stopping. */
    static final double AROUND_SECONDS = 3;

    public boolean cold() {
        return warmUpSeconds == 0;
    }

    public int count(int full) {
        return Math.max(1, full / share);
    }

    public double closed() {
        return closedSeconds / share;
    }

    public double open() {
        return openSeconds / share;
    }

    /** How long the open loop runs before it is measured; zero without a warm-up. */
    public double clientWarmUp() {
        return cold() ? 0 : Math.min(CLIENT_WARM_UP_SECONDS, open());
    }
}
