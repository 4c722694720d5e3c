package dev.cairn.failpoint;

import dev.cairn.gotext.GoDuration;
import java.text.ParseException;
import java.util.OptionalLong;

/** Parses the duration of a sleep. Stateless. */
final class Durations {
    /** One day. A sleeping thread cannot be stopped, so this is as good as forever. */
    static final long NANOS_MAX = 86_400_000_000_000L;

    private Durations() {}

    /**
     * Returns the duration of a sleep: a number of milliseconds, or text in Go's format for durations; empty for
     * anything else.
     */
    static OptionalLong nanos(Argument argument) {
        return switch (argument.kind()) {
            case NUMBER -> OptionalLong.of(bounded(Double.parseDouble(argument.text()) * 1e6));
            case TEXT -> nanos(argument.text());
            case NONE, FLAG -> OptionalLong.empty();
        };
    }

    private static OptionalLong nanos(String text) {
        try {
            return OptionalLong.of(bounded(GoDuration.parseNanos(text).doubleValue()));
        } catch (ParseException e) {
            return OptionalLong.empty();
        }
    }

    private static long bounded(double nanos) {
        return (long) Math.max(0, Math.min(nanos, NANOS_MAX));
    }
}
