package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides which backups of one branch are kept. The same rules apply to a directory and to a bucket. Immutable.
 *
 * <p>A full backup is deleted only if all three conditions hold:
 *
 * <ol>
 *   <li>There are {@code count} newer backups. This protects against a clock that jumps ahead.
 *   <li>The backup is {@code count} intervals old. This protects against many backups in a short time.
 *   <li>The next backup is {@code count - 1} intervals old. This protects against a long pause between two backups.
 * </ol>
 *
 * <p>For example, take a count of 3 and an interval of 6 hours. Of backups that are 19, 13, 7 and 1 hours old, the
 * first is deleted. Of backups that are 100, 3, 2 and 1 hours old, the first is kept by the third condition: without
 * it, only the last 3 hours could be restored.
 *
 * <p>Backups are ordered by revision and log index, so a wrong clock cannot make a new backup the oldest.
 *
 * @param count the value of {@code --backup-retention}; 0 keeps all
 */
public record Retention(long count, Duration interval, Instant now) {
    /** The time of a full backup is rounded up to a second. */
    private static final Duration ROUNDING = Duration.ofSeconds(1);

    /**
     * The full backups that the first or the third condition keeps. The others are kept only until they have expired.
     */
    List<Full> needed(List<Full> oldestFirst, FoldedFiles folded) {
        return oldestFirst.subList(surplus(oldestFirst, folded, count), oldestFirst.size());
    }

    /** How many of the oldest backups meet the first and the third condition for deletion. */
    private int surplus(List<Full> fulls, FoldedFiles folded, long newestKept) {
        // Find the newest backup that is old enough. All backups before it are at least as old, even if a wrong clock
        // has dated them in the future.
        for (long next = count == 0 ? 0 : fulls.size() - 1; next > 0; next--) {
            if (isOlder(fulls.get((int) next).time().minus(ROUNDING), count - 1)) {
                return (int) Math.max(0, Math.min(next, fulls.size() + folded.fullsBetween(fulls) - newestKept));
            }
        }
        return 0;
    }

    private boolean isOlder(Instant time, long intervals) {
        return !time.isAfter(now) && Duration.between(time, now).dividedBy(interval) >= intervals;
    }

    /** Whether something from this time is old enough to be deleted. */
    boolean isExpired(Instant time) {
        return count > 0 && isOlder(time, count);
    }

    /** The files of these full backups, and of the segments that continue them. */
    static Set<Path> files(Catalog catalog, List<Full> oldestFirst) {
        Set<Path> files = new HashSet<>();
        Set<OptionalLong> lines = new HashSet<>();
        for (Full full : oldestFirst) {
            files.add(full.file());
            // The segments that continue the oldest backup of a line include those that continue its later backups.
            if (lines.add(full.line())) {
                catalog.continuing(full).stream().map(Segment::file).forEach(files::add);
            }
        }
        return files;
    }

    /**
     * The files to delete, in the order of deletion. Segments come last, so that an interruption leaves no full backup
     * without its segments.
     *
     * @param ancestors the files that the member's state descends from
     * @param folded these files count as newer backups, and are not deleted
     * @param lowOnSpace whether to waive the first condition. The other two still protect the promised history: with a
     *     count of 3, an interval of 6 hours and backups aged 40, 30 and 3 hours, only the oldest one is deleted.
     */
    List<Path> unneeded(Catalog ancestors, FoldedFiles folded, boolean lowOnSpace) {
        List<Full> fulls = ancestors.fulls();
        if (count == 0 || fulls.isEmpty()) {
            return List.of();
        }
        int expired = 0;
        for (int i = 0; i < fulls.size(); i++) {
            expired = isExpired(fulls.get(i).time()) ? i + 1 : expired;
        }
        Set<Path> bounds = folded.bounds();
        int beforeFolded = (int)
                fulls.stream().takeWhile(full -> !bounds.contains(full.file())).count();
        int deleted = Math.min(Math.min(expired, beforeFolded), surplus(fulls, folded, lowOnSpace ? 1 : count));
        List<Full> kept = fulls.subList(deleted, fulls.size());
        Set<Path> needed = files(ancestors, kept);
        // A segment that precedes all full backups of a directory may be waiting for its upload. So it is deleted only
        // together with a full backup, or when it has expired.
        Stream<Segment> useless = ancestors.segments().stream()
                .filter(segment -> segment.after() <= kept.getFirst().revision() || segment.isLegacy())
                .filter(segment -> deleted > 0 || isExpired(Instant.ofEpochMilli(segment.created())));
        return Stream.concat(fulls.stream().map(Full::file), useless.map(Segment::file))
                .filter(file -> !needed.contains(file) && !bounds.contains(file))
                .toList();
    }
}
