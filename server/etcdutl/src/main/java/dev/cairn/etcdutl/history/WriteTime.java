package dev.cairn.etcdutl.history;

import java.time.Duration;
import java.time.Instant;

/** The period in which a revision was written. */
public record WriteTime(Instant earliest, Instant latest) {
    private static final Duration PRECISE = Duration.ofSeconds(2);

    /** Whether the latest time may stand for the period. */
    public boolean isPrecise() {
        return Duration.between(earliest, latest).compareTo(PRECISE) <= 0;
    }
}
