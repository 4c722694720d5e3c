package dev.cairn.backup.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.loops.NanoClock;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;

/** The newest state that is known to be restorable from the bucket. Thread-safe. */
public final class UploadedState {
    /** Keeps differences of the monotonic clock from overflowing. */
    private static final long AGE_MILLIS_MAX = Duration.ofDays(36_500).toMillis();

    private final SegmentEnds ends;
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

    public UploadedState(SegmentEnds ends, Clock clock, NanoClock nanos) {
        this.ends = ends;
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

    /** The age of the state. While no state is known, returns the time since the last {@link #restart}. */
    synchronized long ageSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(nanos.nanos() - (known ? currentAtNanos : startedNanos));
    }

    /** The revision of the state; 0 while no state is known. */
    synchronized long revision() {
        return revision;
    }

    /** The newest revision that these objects restore, by their names; 0 if there is no full backup. */
    long reach(Catalog stored) throws IOException {
        Full newest = stored.newestFull().orElse(null);
        if (newest == null) {
            return 0;
        }
        return newest.isLegacy() ? newest.revision() : stored.reach(newest, ends, Long.MAX_VALUE);
    }

    /**
     * Advances the state by the names of these objects. A name tells only when a segment was begun, so the state seems
     * older than it is until this member uploads a segment itself.
     */
    void advance(Catalog stored) throws IOException {
        Full newest = stored.newestFull().orElse(null);
        if (newest == null) {
            return;
        }
        long reached = reach(stored);
        advance(newest.time(), reached);
        stored.continuing(newest).stream()
                .filter(segment -> segment.after() <= reached)
                .forEach(segment -> advance(Instant.ofEpochMilli(segment.created()), reached));
    }

    /** Records that the bucket can restore the state of this time, and at least this revision. */
    synchronized void advance(Instant time, long reached) {
        long ageMillis = clock.millis() - time.toEpochMilli();
        // A time in the future says nothing about the age. Allow one second, because the time of a full backup is
        // rounded up.
        long at = ageMillis < -1000
                ? startedNanos
                : nanos.nanos() - TimeUnit.MILLISECONDS.toNanos(Math.clamp(ageMillis, 0, AGE_MILLIS_MAX));
        if (!known || at - currentAtNanos > 0) {
            currentAtNanos = at;
        }
        revision = Math.max(revision, reached);
        known = true;
    }
}
