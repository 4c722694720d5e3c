package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The revisions that the backups of a branch can restore, if its full backups are sound. Immutable.
 *
 * @param ranges in ascending order, with a gap between each two
 * @param damage the damaged segments, each with its reason
 */
public record Coverage(List<Range> ranges, List<String> damage) {
    /** All revisions from the first to the last can be restored. The times are by the clock of the writer. */
    public record Range(long first, Instant from, long last, Instant until) {}

    /** Frees the local copy of a file that a {@link PointInTime.Fetcher} has downloaded. */
    @FunctionalInterface
    public interface Releaser {
        void release(Path file) throws IOException;
    }

    /** Reads all segments, one at a time, and no full backup. */
    public static Coverage of(Catalog catalog, PointInTime.Fetcher fetcher, Releaser releaser) throws IOException {
        List<String> damage = new ArrayList<>();
        Map<Segment, Range> read = new HashMap<>();
        for (Segment segment : catalog.segments()) {
            try {
                fetcher.fetch(segment.file());
                read.put(segment, read(segment, damage));
                releaser.release(segment.file());
            } catch (ArchiveException e) {
                damage.add(String.valueOf(e.getMessage()));
            }
        }
        List<Range> ranges = new ArrayList<>();
        for (Full full : catalog.fulls()) {
            Range range = new Range(full.revision(), full.time(), full.revision(), full.time());
            for (Segment segment : catalog.continuing(full)) {
                Range more = read.get(segment);
                if (more != null && more.first() <= range.last()) {
                    range = extended(range, more);
                }
            }
            int last = ranges.size() - 1;
            if (last >= 0 && range.first() - 1 <= ranges.get(last).last()) {
                ranges.set(last, extended(ranges.get(last), range));
            } else {
                ranges.add(range);
            }
        }
        return new Coverage(ranges, damage);
    }

    private static Range read(Segment segment, List<String> damage) throws IOException {
        Instant created = Instant.ofEpochMilli(segment.created());
        Instant until = created;
        try (SegmentReader reader = SegmentReader.open(segment)) {
            for (Group group = reader.next(); group != null; group = reader.next()) {
                until = Instant.ofEpochMilli(group.time());
            }
            ArchiveException flaw = reader.flaw();
            if (flaw != null && !reader.isTorn()) {
                damage.add(String.valueOf(flaw.getMessage()));
            }
            return new Range(segment.after(), created, reader.complete(), until);
        }
    }

    private static Range extended(Range range, Range more) {
        boolean further = more.last() > range.last()
                || (more.last() == range.last() && more.until().isAfter(range.until()));
        // The time of a full backup is rounded up, so later revisions may have an earlier time.
        Instant until = more.until().isBefore(range.from()) ? range.from() : more.until();
        return further ? new Range(range.first(), range.from(), more.last(), until) : range;
    }
}
