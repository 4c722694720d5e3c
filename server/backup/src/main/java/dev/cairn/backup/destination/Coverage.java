package dev.cairn.backup.destination;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.SegmentReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The revisions that the backups of a branch can restore, if its full backups are intact. Immutable.
 *
 * @param ranges in ascending order, with a gap between each two
 * @param damage the damaged segments, each with its reason
 */
public record Coverage(List<Range> ranges, List<String> damage) {
    /** All revisions from the first to the last can be restored. The times are by the clock of the writer. */
    public record Range(long first, Instant from, long last, Instant until) {}

    /**
     * Reads the segments of a branch, one at a time. Folded segments are judged by their names if those show their
     * ends, because downloading years of them would take days.
     */
    static Coverage of(Catalog usable, Downloads downloads) throws IOException {
        Set<Path> listed = usable.segments().stream().map(Segment::file).collect(Collectors.toSet());
        Builder coverage = new Builder();
        downloads.forEachSegment(usable, segment -> {
            Position end = segment.end();
            if (end == null || listed.contains(segment.file())) {
                coverage.addByContent(segment, downloads);
                downloads.release();
            } else {
                coverage.addByName(segment, end);
            }
        });
        return coverage.build(usable.fulls());
    }

    /** Collects the segments of a branch. Each writer's segments must come in order. Confined to one thread. */
    static final class Builder {
        /** What each unbroken sequence of a writer's segments covers, under the first of them. */
        private final Map<Segment, Range> sequences = new HashMap<>();

        private final Map<Writer, Segment> lastSequences = new HashMap<>();
        private final List<String> damage = new ArrayList<>();

        /** Reads a segment and verifies its checksums. */
        void addByContent(Segment segment, PointInTime.Fetcher fetcher) throws IOException {
            try {
                fetcher.fetch(segment.file());
                add(segment, read(segment, damage));
            } catch (ArchiveException e) {
                damage.add(String.valueOf(e.getMessage()));
            }
        }

        /** Adds a segment without reading it. */
        void addByName(Segment segment, Position end) {
            Instant created = Instant.ofEpochMilli(segment.created());
            add(
                    segment,
                    new Range(
                            segment.after(),
                            created,
                            Math.min(end.revision(), segment.limit().revision()),
                            created));
        }

        private void add(Segment segment, Range range) {
            Segment first = lastSequences.getOrDefault(segment.writer(), segment);
            Range before = sequences.get(first);
            if (before != null && before.first() <= range.first() && range.first() <= before.last()) {
                sequences.put(first, extended(before, range));
            } else {
                lastSequences.put(segment.writer(), segment);
                sequences.put(segment, range);
            }
        }

        Coverage build(List<Full> fulls) {
            return new Coverage(join(new Catalog(fulls, List.copyOf(sequences.keySet())), sequences), damage);
        }
    }

    private static List<Range> join(Catalog catalog, Map<Segment, Range> read) {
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
        return ranges;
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
