package dev.cairn.backup.schedule;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.thread.NanoClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** The newest state that is known to be restorable from the bucket. Thread-safe. */
final class UploadedState {
    /** Keeps differences of the monotonic clock from overflowing. */
    private static final long AGE_MILLIS_MAX = Duration.ofDays(36_500).toMillis();

    private final Clock clock;
    private final NanoClock nanos;

    @GuardedBy("this")
    private boolean known;

    @GuardedBy("this")
    private long revision;

    @GuardedBy("this")
    private long currentAtNanos;

    @GuardedBy("this")
    private long startedNanos;

    UploadedState(Clock clock, NanoClock nanos) {
        this.clock = clock;
        this.nanos = nanos;
        this.startedNanos = nanos.nanos();
    }

    synchronized void forget() {
        known = false;
        revision = 0;
    }

    /** Forgets the state, and counts the age from now on. */
    synchronized void restart() {
        forget();
        startedNanos = nanos.nanos();
    }

    synchronized boolean isKnown() {
        return known;
    }

    /** The age of the state. While no state is known, returns the time since the last {@link #restart}. */
    synchronized long ageSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(nanos.nanos() - (known ? currentAtNanos : startedNanos));
    }

    /** The revision of the state; 0 while no state is known. */
    synchronized long revision() {
        return revision;
    }

    /** Records that the bucket can restore the state of this time, and at least this revision. */
    synchronized void advance(Instant time, long reached) {
        long ageMillis = clock.millis() - time.toEpochMilli();
        // A time in the future says nothing about the age. Allow one second, because the time of a full backup is
        // rounded up.
        long at = ageMillis < -1000
                ? startedNanos
                : nanos.nanos() - TimeUnit.MILLISECONDS.toNanos(Math.max(0, Math.min(ageMillis, AGE_MILLIS_MAX)));
        if (!known || at - currentAtNanos > 0) {
            currentAtNanos = at;
        }
        revision = Math.max(revision, reached);
        known = true;
    }
}
