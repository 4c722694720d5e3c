package dev.cairn.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The description of the changes that {@link EtcdClient#changes} reports. By default, that is every change of the keys
 * after the call.
 *
 * @param afterRevision empty for the revision at the time of the call
 * @param progressInterval empty for no reports of progress
 */
public record WatchQuery(
        KeyRange keys,
        OptionalLong afterRevision,
        Filter filter,
        boolean previousValues,
        Optional<Duration> progressInterval) {
    private static final Duration INTERVAL_MIN = Duration.ofMillis(10);

    /** The events that the member sends. */
    public enum Filter {
        /** The member sends writes and deletions. */
        ALL,
        /** The member sends only writes. */
        PUTS,
        /** The member sends only deletions, including those at the end of a lease. */
        DELETES
    }

    /** Checks the bounds. */
    public WatchQuery {
        Objects.requireNonNull(keys, "keys");
        Objects.requireNonNull(filter, "filter");
        if (afterRevision.orElse(0) < 0) {
            throw new IllegalArgumentException("the revision must not be negative: " + afterRevision.getAsLong());
        }
        if (progressInterval.isPresent() && progressInterval.get().compareTo(INTERVAL_MIN) < 0) {
            throw new IllegalArgumentException("the interval must be at least 10 ms: " + progressInterval.get());
        }
    }

    /** Watches these keys. */
    public static WatchQuery of(KeyRange keys) {
        return new WatchQuery(keys, OptionalLong.empty(), Filter.ALL, false, Optional.empty());
    }

    /** Begins the watch after this revision, such as {@link Page#revision} or {@link Changes#revision}. */
    public WatchQuery after(long revision) {
        return new WatchQuery(keys, OptionalLong.of(revision), filter, previousValues, progressInterval);
    }

    /** Reports writes, and no deletions. */
    public WatchQuery onlyPuts() {
        return new WatchQuery(keys, afterRevision, Filter.PUTS, previousValues, progressInterval);
    }

    /** Reports deletions, and no writes. */
    public WatchQuery onlyDeletes() {
        return new WatchQuery(keys, afterRevision, Filter.DELETES, previousValues, progressInterval);
    }

    /** Fills {@link Event#previous}. */
    public WatchQuery withPreviousValues() {
        return new WatchQuery(keys, afterRevision, filter, true, progressInterval);
    }

    /**
     * Asks the member at least this often how far the watch has come. If the store has advanced without an event for
     * this watch, an item without events reports the revision. Where a remote client has more than 32 watches, those
     * that share a stream ask at most every four seconds, and may report only revisions after their own creation.
     */
    public WatchQuery progressEvery(Duration interval) {
        return new WatchQuery(keys, afterRevision, filter, previousValues, Optional.of(interval));
    }
}
