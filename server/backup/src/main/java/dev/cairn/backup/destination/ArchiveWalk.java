package dev.cairn.backup.destination;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.SegmentReader;
import dev.cairn.backup.archive.Target;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.snapshot.RevisionTail;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads the archive of a branch from a point on, one segment at a time. Used once, by one thread. */
final class ArchiveWalk {
    private final Downloads downloads;
    private final ArchiveVisitor visitor;

    /** All revisions up to this one are passed on, or reported as missing. */
    private long complete;

    private Revision last = new Revision(0, 0);

    // The record that was read last.
    private Instant recordTime = Instant.EPOCH;
    private @Nullable Writer recordWriter;

    /** A segment that ends within a record is usual after a crash, unless a gap follows. */
    private @Nullable ArchiveException torn;

    private Instant pauseBegin = Instant.EPOCH;
    private Instant pauseEnd = Instant.EPOCH;

    ArchiveWalk(Downloads downloads, ArchiveVisitor visitor) {
        this.downloads = downloads;
        this.visitor = visitor;
    }

    /**
     * Returns the last complete revision.
     *
     * @param start for a time, the walk may begin earlier
     */
    long run(Catalog usable, Target start) throws IOException {
        Predicate<Segment> isEarlier = segment -> switch (start) {
            case Target.AtRevision(long revision) -> segment.after() <= revision;
            case Target.AtTime(Instant time) -> segment.created() <= time.toEpochMilli();
            case Target.Latest _ -> true;
        };
        // Of the segments that begin before the start, only the last one of each writer can reach beyond it.
        Map<Writer, Segment> earlier = new HashMap<>();
        List<Segment> segments = new ArrayList<>();
        downloads.forEachSegment(usable, segment -> {
            if (isEarlier.test(segment)) {
                earlier.put(segment.writer(), segment);
            } else {
                segments.add(segment);
            }
        });
        complete = start instanceof Target.AtRevision(long revision)
                ? revision
                : earlier.values().stream().mapToLong(Segment::after).max().orElse(1);
        segments.addAll(earlier.values());
        segments.sort(Catalog.SEGMENT_ORDER);
        for (Segment segment : segments) {
            if (!read(segment)) {
                break;
            }
        }
        return complete;
    }

    /** Damage ends a segment, and shows as a gap before the next. Returns whether to go on. */
    private boolean read(Segment segment) throws IOException {
        if (segment.after() > complete) {
            if (torn != null) {
                visitor.damage(torn);
            }
            visitor.gap(complete, segment.after());
            complete = segment.after();
        }
        torn = null;
        try {
            downloads.fetch(segment.file());
        } catch (ArchiveException e) {
            visitor.damage(e);
            return true;
        }
        try (SegmentReader reader = SegmentReader.open(segment)) {
            for (Group group = reader.next(); group != null; group = reader.next()) {
                List<RevisionTail.Row> rows = group.rows().stream()
                        .filter(row -> row.revision().main() > complete
                                && row.revision().compareTo(last) > 0)
                        .toList();
                Instant time = Instant.ofEpochMilli(group.time());
                if (!visitor.rows(earliest(segment, time), time, rows)) {
                    return false;
                }
                last = rows.isEmpty() ? last : rows.getLast().revision();
                complete = Math.max(complete, group.complete());
            }
            ArchiveException flaw = reader.flaw();
            if (reader.isTorn()) {
                torn = flaw;
            } else if (flaw != null) {
                visitor.damage(flaw);
            }
            return true;
        } finally {
            downloads.release();
        }
    }

    /**
     * The changes at the end of a pause may have been made at any time in it. So may those of the next records, while
     * the writer catches up.
     */
    private Instant earliest(Segment segment, Instant time) {
        if (recordWriter != null
                && (!segment.writer().equals(recordWriter) || time.isAfter(recordTime.plus(PointInTime.SILENCE_MAX)))) {
            pauseBegin = recordTime;
            pauseEnd = time;
        }
        recordWriter = segment.writer();
        recordTime = time;
        Instant usual = time.minus(PointInTime.RESOLUTION);
        return usual.isBefore(pauseEnd) && pauseBegin.isBefore(usual) ? pauseBegin : usual;
    }
}
