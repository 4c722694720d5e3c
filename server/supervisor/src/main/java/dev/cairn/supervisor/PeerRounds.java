package dev.cairn.supervisor;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The rounds of requests that a {@link Supervisor} sends to its peers. At most one is under way, and each ends in one
 * event. Confined to one thread.
 */
final class PeerRounds {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A round that is under way. */
    interface Round {
        /** Sends the requests that are due, and returns the outcome; null until there is one. */
        @Nullable
        SupervisorEvent advance(long nowNanos) throws IOException;
    }

    /** Begins rounds of one kind. */
    interface Source {
        Round begin() throws IOException;
    }

    private @Nullable Source source;
    private @Nullable Round current;

    /** When the next round begins; null if none is to begin. */
    private @Nullable Long dueNanos;

    /** Makes a round of this kind due. */
    void start(Source kind, long nowNanos) {
        source = kind;
        dueNanos = nowNanos;
    }

    /** Schedules another round of the kind that was last started, unless the rounds have been cancelled since. */
    void repeatAt(long nanos) {
        if (source != null) {
            dueNanos = nanos;
        }
    }

    /** Runs this round once, after the one that has just ended. */
    void followWith(Round round) {
        current = round;
    }

    void cancel() {
        source = null;
        current = null;
        dueNanos = null;
    }

    /** Begins a round when one is due, and returns its outcome when it has one. */
    @Nullable
    SupervisorEvent advance(long nowNanos) throws IOException {
        if (source != null && dueNanos != null && nowNanos - dueNanos >= 0) {
            dueNanos = null;
            current = source.begin();
        }
        SupervisorEvent outcome = current == null ? null : current.advance(nowNanos);
        if (outcome != null) {
            current = null;
        }
        return outcome;
    }

    /** How long the next call of {@link #advance} may wait. */
    long waitNanos(long nowNanos) {
        if (current != null) {
            return POLL_NANOS;
        }
        return dueNanos == null ? Long.MAX_VALUE : dueNanos - nowNanos;
    }
}
