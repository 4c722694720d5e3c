package dev.cairn.backup.destination;

import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.SegmentEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Deletes old backups from a {@link Destination}; nothing else can. Confined to one thread, and used at once.
 *
 * <p>An instance exists only if all of these hold:
 *
 * <ol>
 *   <li>All names have been read, so that no old file can hide a fork.
 *   <li>The destination has no other branch, apart from abandoned ones.
 *   <li>The newest full backup can be restored with the member's key, or without a key if the member has none.
 * </ol>
 *
 * <p>It then deletes only files whose whole content led to the member's state, and that the {@link Retention} does not
 * keep.
 */
public final class Deletion {
    private final Destination destination;
    private final Retention retention;
    private final FoldedFiles folded;
    private final SegmentEnds ends;
    private final Catalog ancestors;

    private Deletion(Destination destination, Retention retention) throws IOException {
        this.destination = destination;
        this.retention = retention;
        folded = destination.inventory.folded();
        ends = destination.index.host.ends();
        ancestors = findAncestors();
    }

    static Optional<Deletion> of(Destination destination, Retention retention) throws IOException {
        boolean safe = destination.inventory.folded().isScanned()
                && destination.fork().isEmpty()
                && destination
                        .files()
                        .newestFull()
                        .equals(destination.usableFiles().newestFull());
        return safe ? Optional.of(new Deletion(destination, retention)) : Optional.empty();
    }

    /** The files that contain only history which led to the member's state; none while they are ahead of the store. */
    private Catalog findAncestors() throws IOException {
        Catalog files = destination.allFiles();
        if (files.highestRevision() > destination.index.host.revision().getAsLong()) {
            return Catalog.EMPTY;
        }
        List<Segment> whole = new ArrayList<>();
        for (Segment segment : files.segments()) {
            boolean timelineContinued =
                    destination.history.content(segment.timeline()).exceeds(segment.limit());
            if (!timelineContinued || !ends.of(segment).exceeds(segment.limit())) {
                whole.add(segment);
            }
        }
        return new Catalog(files.fulls(), whole);
    }

    boolean hasWork() {
        return !retention.unneeded(ancestors, folded, false).isEmpty()
                || !unusedEdges().isEmpty();
    }

    /** Deletes the full backups and segments that have expired. */
    public void deleteExpired() throws IOException {
        delete(retention.unneeded(ancestors, folded, false));
    }

    /** For a full volume: also deletes the expired full backups that only their count keeps, except for the newest. */
    public void deleteExpiredBeyondCount() throws IOException {
        delete(retention.unneeded(ancestors, folded, true));
    }

    /**
     * Deletes expired segments of a directory, newest first, to free space for a new full backup. This is the last
     * resort when one full backup and its archive have filled the volume, so that archiving stopped long ago. Deleting
     * from the end keeps the remaining segments usable. Nothing is deleted unless that frees this many bytes.
     */
    public void deleteExpiredEndOfArchive(long bytes) throws IOException {
        Set<Path> bounds = folded.bounds();
        List<Path> expired = new ArrayList<>();
        long missing = bytes;
        for (int i = ancestors.segments().size() - 1; i >= 0 && missing > 0; i--) {
            Segment segment = ancestors.segments().get(i);
            if (bounds.contains(segment.file())) {
                break;
            }
            if (retention.isExpired(Instant.ofEpochMilli(segment.created()))
                    && Files.exists(segment.file())
                    && retention.isExpired(ends.check(segment).time())) {
                expired.add(segment.file());
                missing -= Files.size(segment.file());
            }
        }
        if (missing <= 0) {
            delete(expired);
        }
    }

    /** Deletes the markers of timelines that neither the member nor a listed file needs. */
    public void deleteUnusedMarkers() throws IOException {
        for (Marker.Edge edge : unusedEdges()) {
            destination.index.unmark(destination.directory(), edge.name());
        }
    }

    /** Oldest first. If they are deleted in this order, an interruption cuts no timeline off from the branch. */
    private List<Marker.Edge> unusedEdges() {
        Set<Long> needed =
                destination.neededEdges().stream().map(Marker.Edge::timeline).collect(Collectors.toSet());
        return destination
                .storedEdges()
                .filter(edge -> !needed.contains(edge.timeline()))
                .sorted(Comparator.comparingLong(edge -> edge.end().index()))
                .toList();
    }

    private void delete(List<Path> files) throws IOException {
        if (!files.isEmpty()) {
            destination.index.delete(destination.inventory, files);
        }
    }
}
