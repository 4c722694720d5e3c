package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Target;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/** Picks the files that a restore needs out of an archive, unfolding the runs that it has to read. Stateless. */
final class RestoreWindow {
    /** How many full backups the restore may try, if the nearest ones are damaged. */
    private static final int FULLS_TRIED = 7;

    private RestoreWindow() {}

    /** Returns the last full backups before the target, and every segment that may lead from them to it. */
    static Catalog around(Target target, Catalog usable, Downloads downloads) throws IOException {
        List<FoldedFiles.SegmentRun> runs = downloads.directories().stream()
                .flatMap(inventory -> inventory.folded().segments().stream())
                .filter(run -> usable.segments().stream()
                        .anyMatch(each -> each.file().equals(run.first().file())))
                .toList();
        List<Full> starts = starts(target, usable);
        if (runs.isEmpty() || starts.isEmpty()) {
            return usable;
        }
        // An older backup with a later time stays, because it may show that the store went back.
        Full oldest = starts.getFirst();
        List<Full> fulls = usable.fulls().stream()
                .filter(full -> full.position().exceeds(oldest.position())
                        || !full.time().isBefore(oldest.time()))
                .toList();
        Predicate<Segment> early = segment -> starts.stream().allMatch(segment::precedes);
        if (runs.stream().allMatch(run -> early.test(run.last()))) {
            return new Catalog(fulls, usable.segments());
        }
        // Before and after the window, the nearest segment of each writer may still have records that the restore
        // reads.
        Predicate<Segment> late = beyond(target, usable);
        Map<Writer, Segment> lastEarly = new HashMap<>();
        Map<Writer, Segment> firstLate = new HashMap<>();
        List<Segment> segments = new ArrayList<>();
        downloads.forEachSegment(usable, segment -> {
            if (early.test(segment)) {
                lastEarly.merge(segment.writer(), segment, BinaryOperator.maxBy(Catalog.SEGMENT_ORDER));
            } else if (late.test(segment)) {
                firstLate.merge(segment.writer(), segment, BinaryOperator.minBy(Catalog.SEGMENT_ORDER));
            } else {
                segments.add(segment);
            }
        });
        segments.addAll(lastEarly.values());
        segments.addAll(firstLate.values());
        return new Catalog(fulls, segments);
    }

    private static List<Full> starts(Target target, Catalog files) {
        List<Full> fulls = files.startsFor(target);
        return fulls.subList(Math.max(0, fulls.size() - FULLS_TRIED), fulls.size());
    }

    private static Predicate<Segment> beyond(Target target, Catalog files) {
        return switch (target) {
            case Target.AtRevision(long revision) -> segment -> segment.after() > revision;
            case Target.AtTime(Instant time) -> {
                // The time of a segment alone does not decide, because one that fills a gap is created late.
                long next = revisionAfter(time, files.fulls());
                yield segment -> segment.after() >= next
                        && Instant.ofEpochMilli(segment.created()).isAfter(time);
            }
            case Target.Latest _ -> _ -> false;
        };
    }

    /** The revision of the full backup that follows all those up to this time; {@link Long#MAX_VALUE} for none. */
    private static long revisionAfter(Instant time, List<Full> fulls) {
        long next = Long.MAX_VALUE;
        for (int i = fulls.size() - 1; i >= 0 && fulls.get(i).time().isAfter(time); i--) {
            next = fulls.get(i).revision();
        }
        return next;
    }
}
