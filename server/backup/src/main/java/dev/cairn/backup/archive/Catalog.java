package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The full backups and segments in a directory or a bucket. Immutable. It works from the file names; only
 * {@link #reach} and {@link #gaps} may cause a file to be read.
 *
 * @param fulls oldest first, by revision and then by log index. The time only orders backups for which both are equal.
 * @param segments by revision, then by time of creation
 */
public record Catalog(List<Full> fulls, List<Segment> segments) {
    public static final Comparator<Segment> SEGMENT_ORDER = Comparator.comparingLong(Segment::after)
            .thenComparingLong(Segment::created)
            .thenComparing(Segment::file);

    public static final Comparator<Full> FULL_ORDER = Comparator.comparingLong(Full::revision)
            .thenComparingLong(Full::index)
            .thenComparing(Full::time)
            .thenComparing(Full::file);

    public static final Catalog EMPTY = new Catalog(List.of(), List.of());

    public Catalog {
        fulls = fulls.stream().distinct().sorted(FULL_ORDER).toList();
        segments = segments.stream().distinct().sorted(SEGMENT_ORDER).toList();
    }

    /** This catalog with more segments. */
    public Catalog with(Collection<Segment> more) {
        return and(new Catalog(List.of(), List.copyOf(more)));
    }

    /** The files of both catalogs. */
    public Catalog and(Catalog other) {
        return new Catalog(
                Stream.concat(fulls.stream(), other.fulls.stream()).toList(),
                Stream.concat(segments.stream(), other.segments.stream()).toList());
    }

    /**
     * The segments that may have records from after this full backup. These are the segments of its line, with two
     * exceptions: segments whose timeline had ended before the backup, and segments that their writer had already
     * followed with another one.
     *
     * <p>For example, take a backup of revision 100. Member A has segments that begin after revisions 10, 80 and 120,
     * and member B has one that begins after revision 50. Only A's first segment is left out, because A continued it at
     * revision 80. B's segment stays: segments of different writers can overlap, so it may reach beyond revision 100.
     */
    public List<Segment> continuing(Full full) {
        List<Segment> line = segments.stream()
                .filter(segment -> full.line().equals(OptionalLong.of(segment.line())))
                .filter(segment -> segment.limit().index() >= full.index())
                .toList();
        Map<Writer, Segment> lastBefore = new HashMap<>();
        for (Segment segment : line) {
            if (segment.precedes(full)) {
                lastBefore.put(segment.writer(), segment);
            }
        }
        return line.stream()
                .filter(segment -> {
                    Segment last = lastBefore.getOrDefault(segment.writer(), segment);
                    return SEGMENT_ORDER.compare(segment, last) >= 0;
                })
                .toList();
    }

    /** The full backups from which this target may be restored, oldest first. */
    public List<Full> startsFor(Target target) {
        List<Full> starts = new ArrayList<>(fulls);
        switch (target) {
            case Target.AtRevision(long revision) -> starts.removeIf(full -> full.revision() > revision);
            case Target.AtTime(Instant time) -> {
                // Do not fall back to another line, which may lack revisions that were written before the target time.
                Optional<OptionalLong> line = startFor(time).map(Full::line);
                starts.removeIf(full -> full.time().isAfter(time) || !line.equals(Optional.of(full.line())));
            }
            case Target.Latest _ -> {}
        }
        return starts;
    }

    /**
     * The full backup from which to restore this time. Among the files that were begun by that time, the latest one
     * selects a line, and the result is the newest full backup of that line up to that time.
     *
     * <p>The result need not be the newest backup of all, because legacy files may belong to several lines.
     */
    private Optional<Full> startFor(Instant time) {
        Map<OptionalLong, Instant> lastBegun = new HashMap<>();
        for (Segment segment : segments) {
            Instant created = Instant.ofEpochMilli(segment.created());
            if (!created.isAfter(time)) {
                lastBegun.merge(OptionalLong.of(segment.line()), created, Catalog::later);
            }
        }
        return fulls.stream()
                .filter(full -> !full.time().isAfter(time))
                .max(Comparator.comparing(
                                (Full full) -> later(full.time(), lastBegun.getOrDefault(full.line(), Instant.MIN)))
                        .thenComparing(Full::time)
                        .thenComparing(Full::revision));
    }

    /** The time at which the newest file was begun; {@link Instant#MIN} if there is none. */
    public Instant newest() {
        return newestUntil(Instant.MAX);
    }

    /** Like {@link #newest}, among the files that were begun by this time. */
    public Instant newestUntil(Instant limit) {
        return Stream.concat(
                        fulls.stream().map(Full::time),
                        segments.stream().map(segment -> Instant.ofEpochMilli(segment.created())))
                .filter(time -> !time.isAfter(limit))
                .reduce(Instant.MIN, Catalog::later);
    }

    /** The files of one line. */
    public Catalog line(long line) {
        return new Catalog(
                fulls.stream()
                        .filter(full -> full.line().equals(OptionalLong.of(line)))
                        .toList(),
                segments.stream().filter(segment -> segment.line() == line).toList());
    }

    /** The files whose timeline matches the predicate. */
    public Catalog timelines(LongPredicate wanted) {
        return new Catalog(
                fulls.stream().filter(full -> wanted.test(full.timeline())).toList(),
                segments.stream()
                        .filter(segment -> wanted.test(segment.timeline()))
                        .toList());
    }

    /** The files of earlier releases, whose names have no timeline. */
    public Catalog legacy() {
        return timelines(timeline -> timeline == BackupDirectory.NO_TIMELINE);
    }

    /** The files whose names have a timeline. Only these can show a gap, or how far an archive reaches. */
    public Catalog withoutLegacy() {
        return timelines(timeline -> timeline != BackupDirectory.NO_TIMELINE);
    }

    /** The files whose path matches the predicate. */
    public Catalog among(Predicate<Path> wanted) {
        return new Catalog(
                fulls.stream().filter(full -> wanted.test(full.file())).toList(),
                segments.stream().filter(segment -> wanted.test(segment.file())).toList());
    }

    /** The files of these timelines, up to the given end of each. A segment that may cross the end is limited to it. */
    public Catalog upTo(Map<Long, Position> ends) {
        Catalog named = timelines(ends::containsKey);
        return new Catalog(
                named.fulls.stream()
                        .filter(full -> !full.position().exceeds(ends.getOrDefault(full.timeline(), Position.ZERO)))
                        .toList(),
                named.segments.stream()
                        .map(segment -> segment.limitedTo(ends.getOrDefault(segment.timeline(), Position.ZERO)))
                        .filter(segment -> segment.after() <= segment.limit().revision())
                        .toList());
    }

    /** The last segment of each writer, in the order of the catalog. */
    public List<Segment> lastSegments() {
        Map<Writer, Segment> lasts = new HashMap<>();
        segments.forEach(segment -> lasts.put(segment.writer(), segment));
        return lasts.values().stream().sorted(SEGMENT_ORDER).toList();
    }

    /**
     * The revision up to which the segments continue a full backup without a gap.
     *
     * @param enough the search stops once it has reached this revision
     */
    public long reach(Full full, SegmentEnds ends, long enough) throws IOException {
        long reached = full.revision();
        for (Segment segment : continuing(full)) {
            if (reached >= enough || segment.after() > reached) {
                break;
            }
            reached = Math.max(
                    reached,
                    Math.min(ends.of(segment).revision(), segment.limit().revision()));
        }
        return reached;
    }

    /** The revisions after this full backup that no segment has, although a later segment follows. Oldest first. */
    public List<Gap> gaps(Full full, SegmentEnds ends) throws IOException {
        List<Gap> gaps = new ArrayList<>();
        long reached = full.revision();
        for (Segment segment : continuing(full)) {
            if (segment.after() > reached) {
                gaps.add(new Gap(reached, segment.after(), Instant.ofEpochMilli(segment.created())));
            }
            reached = Math.max(
                    reached,
                    Math.min(ends.of(segment).revision(), segment.limit().revision()));
        }
        return gaps;
    }

    /** The full backup with the newest content. */
    public Optional<Full> newestFull() {
        return fulls.isEmpty() ? Optional.empty() : Optional.of(fulls.getLast());
    }

    public boolean isEmpty() {
        return fulls.isEmpty() && segments.isEmpty();
    }

    /** The lowest revision that a name shows; {@link Long#MAX_VALUE} if there is none. */
    public long lowestRevision() {
        return Math.min(
                fulls.isEmpty() ? Long.MAX_VALUE : fulls.getFirst().revision(),
                segments.isEmpty() ? Long.MAX_VALUE : segments.getFirst().after());
    }

    /** The highest revision that a name shows; 0 if there is none. */
    public long highestRevision() {
        return Math.max(
                fulls.isEmpty() ? 0 : fulls.getLast().revision(),
                segments.isEmpty() ? 0 : segments.getLast().after());
    }

    /** Whether the catalog has a full backup of the segment's line. A segment cannot be restored without one. */
    public boolean hasFullFor(Segment segment) {
        return fulls.stream().anyMatch(full -> full.line().equals(OptionalLong.of(segment.line())));
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }
}
