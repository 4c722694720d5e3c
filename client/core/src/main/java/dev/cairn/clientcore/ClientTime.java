package dev.cairn.clientcore;

import java.time.Duration;

/** Checks and converts the durations that an application passes to a client. Stateless. */
public final class ClientTime {
    static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(10);

    /** Longer durations are cut to this one, which keeps sums of nanoseconds far from overflow. */
    static final Duration FOREVER = Duration.ofDays(36_500);

    private ClientTime() {}

    /** @throws IllegalArgumentException if the duration is zero or negative */
    public static Duration positive(Duration duration) {
        if (duration.isNegative() || duration.isZero()) {
            throw new IllegalArgumentException("the duration must be positive: " + duration);
        }
        return duration;
    }

    static long nanosOf(Duration duration) {
        return duration.isNegative() ? 0 : (duration.compareTo(FOREVER) < 0 ? duration : FOREVER).toNanos();
    }

    /** Rounds the TTL up, because leases count whole seconds. */
    static long secondsOf(Duration ttl) {
        return ttl.toSeconds() + (ttl.toNanosPart() > 0 && ttl.toSeconds() < Long.MAX_VALUE ? 1 : 0);
    }
}
