package dev.cairn.lease;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The periods in which the clock of the leases has stood still, because renewals may not have got through. Immutable.
 * Times are those of the {@link Lessor}.
 *
 * <p>A stop counts until {@link #REMEMBERED_NANOS} after its end. By then each holder has had time to renew. A long
 * obstruction is recorded as many short stops, so it cannot keep a lease for longer than that either. This also bounds
 * their number, given that they are recorded at intervals.
 *
 * @param stops disjoint, the newest first
 */
record ClockStops(List<Stop> stops) {
    static final ClockStops NONE = new ClockStops(List.of());

    static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(30);

    record Stop(long fromNanos, long toNanos) {}

    /** Adds the part of a period that follows all known stops. */
    ClockStops plus(long fromNanos, long toNanos) {
        long from = stops.isEmpty()
                ? fromNanos
                : Math.max(fromNanos, stops.getFirst().toNanos());
        if (from >= toNanos) {
            return this;
        }
        Stream<Stop> kept = stops.stream().takeWhile(stop -> toNanos - stop.toNanos() < REMEMBERED_NANOS);
        return new ClockStops(
                Stream.concat(Stream.of(new Stop(from, toNanos)), kept).toList());
    }

    /** How long the clock has stood still since a time. */
    long nanosSince(long sinceNanos, long nowNanos) {
        long sum = 0;
        for (Stop stop : stops) {
            if (stop.toNanos() <= sinceNanos || nowNanos - stop.toNanos() >= REMEMBERED_NANOS) {
                break;
            }
            sum += stop.toNanos() - Math.max(stop.fromNanos(), sinceNanos);
        }
        return sum;
    }
}
