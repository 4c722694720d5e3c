package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a directory that a member has to upload to a bucket. Immutable.
 *
 * @param missing the segments to upload, including those that are still open. After a long failure they are only the
 *     oldest and the newest, and the next comparisons find the rest.
 * @param union the usable objects of the bucket, and the missing segments
 * @param caughtUpFrom the oldest full backup in the bucket, if every segment after it is in the union; otherwise null
 */
public record SegmentDiff(
        Set<Segment> missing, Catalog union, @Nullable Full caughtUpFrom) {
    /**
     * Compares a directory with a bucket that has a usable full backup.
     *
     * @param author the member whose segments are wanted; empty for the writer, which uploads those of all members
     * @param caughtUpFrom that of the previous comparison, if its uploads have succeeded. It saves reading old names.
     */
    public static SegmentDiff between(
            Destination local, Destination bucket, OptionalLong author, @Nullable Full caughtUpFrom)
            throws IOException {
        Catalog usable = bucket.usableFiles();
        Full oldest = usable.fulls().getFirst();
        FoldedFiles folded = bucket.inventory.folded();
        Map<String, Path> objects = new HashMap<>();
        usable.segments().forEach(segment -> objects.put(segment.stem(), segment.file()));

        boolean comparesAll = author.isEmpty() && folded.isScanned();
        List<Segment> backlog = comparesAll && !oldest.equals(caughtUpFrom)
                ? oldestFolded(
                        local,
                        segment -> !segment.precedes(oldest)
                                && !folded.includes(segment)
                                && !objects.containsKey(segment.stem()))
                : List.of();
        List<Segment> present = new ArrayList<>(local.allFiles().segments());
        Set<Path> bounds = local.inventory.folded().bounds();
        present.removeIf(segment -> bounds.contains(segment.file()));
        present.addAll(backlog);

        Set<Path> wanted = Retention.files(usable.with(present), usable.fulls());
        Set<Segment> missing = new HashSet<>();
        for (Segment segment : present) {
            if (wanted.contains(segment.file())
                    && (author.isEmpty() || author.getAsLong() == segment.member())
                    && !folded.includes(segment)
                    && bucket.lacks(segment.file(), objects.getOrDefault(segment.stem(), segment.file()))) {
                missing.add(segment);
            }
        }
        boolean caughtUp = comparesAll && backlog.stream().noneMatch(missing::contains);
        return new SegmentDiff(missing, usable.with(missing), caughtUp ? oldest : null);
    }

    /** The union, but only if each gap in it is a real one, and not a part that was left for a later comparison. */
    public Optional<Catalog> completeUnion() {
        return caughtUpFrom == null ? Optional.empty() : Optional.of(union);
    }

    /** Reads a directory again, and returns the oldest folded segments of the member's branch that match. */
    private static List<Segment> oldestFolded(Destination local, Predicate<Segment> wanted) throws IOException {
        FoldedFiles folded = local.inventory.folded();
        if (folded.segments().isEmpty()) {
            return List.of();
        }
        BackupDirectory directory = local.directory();
        int countMax = local.index.host.limits().segments();
        NavigableSet<Segment> found = new TreeSet<>(Catalog.SEGMENT_ORDER);
        BackupDirectory.forEachName(directory.archive(), name -> {
            Segment segment = directory.segmentNamed(name);
            if (segment != null
                    && wanted.test(segment)
                    && folded.includes(segment)
                    && local.own.includes(directory, segment.timeline(), new Position(0, segment.after()))) {
                found.add(segment.limitedTo(local.own.ends().getOrDefault(segment.timeline(), Position.OPEN)));
                if (found.size() > countMax) {
                    found.pollLast();
                }
            }
        });
        return List.copyOf(found);
    }
}
