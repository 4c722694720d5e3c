package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The newest state that the backups of a branch contain. Lines without a full backup do not count. Immutable.
 *
 * @param index the log index of the newest settings that are archived with that revision
 * @param time the last time at which the cluster is known to have run
 * @param flaw damage that may hide a still newer state; null if there is none
 */
public record NewestState(
        long revision, long index, Instant time, @Nullable ArchiveException flaw) {
    public static final NewestState NONE = new NewestState(0, 0, Instant.MIN, null);

    /** Estimates the newest state from the file names alone. The catalog must not be empty. */
    public static NewestState named(Catalog catalog) {
        // The time of a full backup is rounded up.
        return new NewestState(catalog.highestRevision(), 0, catalog.newest().minusSeconds(1), null);
    }

    /**
     * Finds the newest state by reading the last segment of each writer, because the name of a local segment does not
     * say where it ends. The catalog must have a full backup.
     */
    public static NewestState find(Catalog catalog, PointInTime.Fetcher fetcher) throws IOException {
        Full newest = catalog.fulls().getLast();
        // A segment that names a timeline can have a newer state only if it continues the newest full backup.
        Set<Segment> continuing = Set.copyOf(catalog.continuing(newest));
        List<Segment> usable = catalog.segments().stream()
                .filter(segment -> segment.isLegacy() ? catalog.hasFullFor(segment) : continuing.contains(segment))
                .toList();
        long createdLast = usable.stream().mapToLong(Segment::created).max().orElse(0);
        long revision = newest.revision();
        long index = 0;
        long millis = named(catalog).time().toEpochMilli();
        ArchiveException flaw = null;
        for (Segment segment : new Catalog(List.of(), usable).lastSegments()) {
            long reach = segment.after();
            long settings = 0;
            ArchiveException damage;
            try {
                fetcher.fetch(segment.file());
                try (SegmentReader reader = SegmentReader.open(segment)) {
                    for (Group group = reader.next(); group != null; group = reader.next()) {
                        reach = group.complete();
                        millis = Math.max(millis, group.time());
                        for (ArchivedSettings each : group.settings()) {
                            settings = Math.max(settings, each.settings().index());
                        }
                    }
                    damage = reader.isTorn() ? null : reader.flaw();
                }
            } catch (ArchiveException e) {
                damage = e;
            }
            if (reach >= revision) {
                index = reach > revision ? settings : Math.max(index, settings);
                revision = reach;
            }
            // Only damage in the newest segment counts, by time or by revision. Otherwise, a damaged segment that a
            // former writer left long ago would block every restore of the newest state.
            if (damage != null && (segment.created() == createdLast || segment.equals(usable.getLast()))) {
                flaw = damage;
            }
        }
        return new NewestState(revision, index, Instant.ofEpochMilli(millis), flaw);
    }
}
