package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory.Full;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Decides when a full backup is due. Confined to one thread at a time; reads no clock.
 *
 * <p>The decision is based on the newest backup in the directory, whichever member has written it. So neither a restart
 * nor a change of the leader skips or duplicates a backup. Backups that are dated more than one interval in the future
 * are ignored, because the clock that dated them was wrong. A backup is also due when none has appeared for an
 * interval of the monotonic clock, so a wall clock that is set back delays none.
 */
final class BackupSchedule {
    /** The pause after a failed attempt, unless the interval is shorter. */
    static final Duration RETRY = Duration.ofMinutes(1);

    private final Duration interval;
    private long failures;
    private long retryNanos;

    /** The backups that were present at the last call of {@link #isDue}. */
    private List<Full> seen = List.of();

    /** When {@link #isDue} last saw a new backup. */
    private long appearedNanos;

    BackupSchedule(Duration interval) {
        this.interval = interval;
    }

    /**
     * Whether a full backup is due.
     *
     * @param present the full backups of this cluster in the directory
     * @param wanted whether one is needed regardless of the time, as after a gap in the archive
     */
    boolean isDue(Instant now, long nowNanos, List<Full> present, boolean wanted) {
        if (!seen.equals(present)) {
            if (!Set.copyOf(seen).containsAll(present)) {
                appearedNanos = nowNanos;
            }
            seen = List.copyOf(present);
        }
        return !isPausing(nowNanos) && (wanted || isLate(now, nowNanos, present));
    }

    /** Whether the pause after a failed attempt is still running. */
    boolean isPausing(long nowNanos) {
        return failures > 0 && nowNanos - retryNanos < 0;
    }

    /** Whether the newest backup is at least one interval old, by the wall clock or by the monotonic clock. */
    boolean isLate(Instant now, long nowNanos, List<Full> present) {
        if (Duration.ofNanos(nowNanos - appearedNanos).compareTo(interval) >= 0) {
            return true;
        }
        Instant latestPlausible = now.plus(interval);
        return present.stream()
                .map(Full::time)
                .filter(time -> !time.isAfter(latestPlausible))
                .max(Instant::compareTo)
                .map(last -> !now.isBefore(last.plus(interval)))
                .orElse(true);
    }

    void failed(long nowNanos) {
        failures++;
        Duration pause = interval.compareTo(RETRY) < 0 ? interval : RETRY;
        retryNanos = nowNanos + Objects.requireNonNull(pause).toNanos();
    }

    void succeeded() {
        failures = 0;
    }
}
