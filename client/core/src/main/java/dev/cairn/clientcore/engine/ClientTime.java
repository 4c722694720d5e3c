package dev.cairn.clientcore.engine;

import java.time.Duration;

/** Checks and converts the durations that an application passes to a client. Stateless. */
public final class ClientTime {
    public static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(10);

    /** Longer durations are cut to this one, which keeps sums of nanoseconds far from overflow. */
    public static final Duration FOREVER = Duration.ofDays(36_500);

    private ClientTime() {}

    /** @throws IllegalArgumentException if the duration is zero or negative */
    public static Duration positive(Duration duration) {
        if (duration.isNegative() || duration.isZero()) {
            throw new IllegalArgumentException("the duration must be positive: " + duration);
        }
        return duration;
    }

    public static long nanosOf(Duration duration) {
        return duration.isNegative() ? 0 : (duration.compareTo(FOREVER) < 0 ? duration : FOREVER).toNanos();
    }

    /** Rounds the TTL up, because leases count whole seconds. */
    public static long secondsOf(Duration ttl) {
        return ttl.toSeconds() + (ttl.toNanosPart() > 0 && ttl.toSeconds() < Long.MAX_VALUE ? 1 : 0);
    }
}
