package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.SegmentReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes old backups. Stateless. Call only after a new full backup has been verified; that backup is the newest and is
 * never deleted.
 *
 * <p>Keeps the configured number of full backups, newest first, and deletes older ones. It also deletes the segments
 * that no kept backup needs: those that end at or before the oldest kept backup of their line, and those of lines
 * without a kept backup. In both cases it deletes only segments that were archived before the oldest kept backup,
 * because a new line may not have a full backup yet. Files whose names do not match {@link BackupDirectory} are
 * ignored.
 */
final class Retention {
    private Retention() {}

    /**
     * Deletes what is too old.
     *
     * @param kept how many full backups to keep; 0 for all
     * @param inUse the segment that is being written
     * @return the deleted files
     */
    static List<Path> apply(BackupDirectory directory, long kept, @Nullable Path inUse) throws IOException {
        List<Full> fulls = directory.fulls();
        if (kept == 0 || fulls.size() <= kept) {
            return List.of();
        }
        int first = (int) (fulls.size() - kept);
        List<Path> removed = new ArrayList<>();
        for (Full old : fulls.subList(0, first)) {
            Files.deleteIfExists(old.file());
            removed.add(old.file());
        }
        List<Full> remaining = fulls.subList(first, fulls.size());
        for (Segment segment : directory.segments()) {
            if (!segment.file().equals(inUse) && isUnneeded(segment, remaining)) {
                Files.deleteIfExists(segment.file());
                removed.add(segment.file());
            }
        }
        BackupDirectory.sync(directory.path());
        return removed;
    }

    private static boolean isUnneeded(Segment segment, List<Full> remaining) throws IOException {
        long oldest = remaining.stream()
                .filter(full -> full.line().isPresent() && full.line().getAsLong() == segment.line())
                .mapToLong(Full::revision)
                .min()
                .orElse(Long.MAX_VALUE);
        if (segment.after() > oldest) {
            return false;
        }
        Instant since = remaining.get(0).time();
        if (!Instant.ofEpochMilli(segment.created()).isBefore(since)) {
            return false;
        }
        try (SegmentReader reader = SegmentReader.open(segment)) {
            long newest = segment.created();
            for (Group group = reader.next(); group != null; group = reader.next()) {
                newest = Math.max(newest, group.time());
            }
            return reader.complete() <= oldest && Instant.ofEpochMilli(newest).isBefore(since);
        }
    }
}
