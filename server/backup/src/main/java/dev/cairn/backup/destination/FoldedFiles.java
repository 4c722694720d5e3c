package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Position;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The files that an {@link InventoryBuilder} has folded into runs, or has skipped. Immutable.
 *
 * @param skippedBefore the segments that precede this full backup were skipped; null if all segments were
 */
record FoldedFiles(
        List<SegmentRun> segments,
        List<FullRun> fulls,
        @Nullable Full skippedBefore) {
    static final FoldedFiles NONE = new FoldedFiles(List.of(), List.of(), null);

    /**
     * Consecutive segments of one writer. A catalog has only the first and the last of them, and gives the first an end
     * that covers those in between.
     *
     * @param reach the last revision that the names show
     * @param usable see {@link Inventory#bytes}
     */
    record SegmentRun(Segment first, Segment last, long reach, boolean usable) {
        /** The two segments that stand for the run, or its only one. */
        List<Segment> bounds() {
            Segment covering = new Segment(
                    first.file(),
                    first.after(),
                    first.line(),
                    first.timeline(),
                    first.member(),
                    first.created(),
                    new Position(0, reach),
                    first.limit());
            return first.equals(last) ? List.of(last) : List.of(covering, last);
        }

        private boolean contains(Segment segment) {
            Comparator<Segment> order = Comparator.comparingLong(Segment::after).thenComparingLong(Segment::created);
            return first.writer().equals(segment.writer())
                    && order.compare(first, segment) <= 0
                    && order.compare(segment, last) <= 0;
        }
    }

    /**
     * Full backups of one timeline. A catalog has only the first and the last of them.
     *
     * @param usable see {@link Inventory#bytes}
     */
    record FullRun(Full first, Full last, long count, boolean usable) {}

    boolean isEmpty() {
        return equals(NONE);
    }

    /** Whether all names were read. Otherwise an old fork or gap may have been overlooked. */
    boolean isScanned() {
        return skippedBefore == null;
    }

    /** Whether a usable copy of this segment is among the folded files, or may be. */
    boolean includes(Segment segment) {
        return (skippedBefore != null && segment.precedes(skippedBefore))
                || segments.stream().anyMatch(run -> run.usable() && run.contains(segment));
    }

    /** Whether this full backup may be among the folded files. */
    boolean includes(Full full) {
        return fulls.stream()
                .anyMatch(run -> run.first().timeline() == full.timeline()
                        && Catalog.FULL_ORDER.compare(run.first(), full) <= 0
                        && Catalog.FULL_ORDER.compare(full, run.last()) <= 0);
    }

    /** The files that stand for a run in the catalog. They must not be deleted, or the rest would be forgotten. */
    Set<Path> bounds() {
        Set<Path> files = new HashSet<>();
        segments.forEach(
                run -> Collections.addAll(files, run.first().file(), run.last().file()));
        fulls.forEach(
                run -> Collections.addAll(files, run.first().file(), run.last().file()));
        return files;
    }

    /** How many usable full backups were folded between these ones of a branch. */
    long fullsBetween(List<Full> listed) {
        Set<Full> present = Set.copyOf(listed);
        return fulls.stream()
                .filter(run -> run.usable() && present.contains(run.last()))
                .mapToLong(run -> Math.max(0, run.count() - 2))
                .sum();
    }
}
