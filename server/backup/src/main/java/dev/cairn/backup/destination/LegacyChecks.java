package dev.cairn.backup.destination;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.Marker;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.SegmentReader;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Refuses a restore that would mix the legacy files of two clusters. Those files name neither a bootstrap nor a
 * timeline, so only markers and their content tell the clusters apart. Confined to one thread.
 */
final class LegacyChecks {
    private static final int ROWS_MAX = 256;

    private final Branches history;
    private final PointInTime.Fetcher fetcher;
    private final WorkProgress progress;
    private final UnaryOperator<String> placeOf;

    /** @param placeOf returns the command-line argument that selects the directory of a name */
    LegacyChecks(Branches history, PointInTime.Fetcher fetcher, WorkProgress progress, UnaryOperator<String> placeOf) {
        this.history = history;
        this.fetcher = fetcher;
        this.progress = progress;
        this.placeOf = placeOf;
    }

    /** Refuses files that contain the lines of a cluster and of its copy. */
    void refuseLineConflicts(Branch branch, Catalog files) throws ArchiveException {
        List<Marker.Conflict> conflicts = history.lineConflicts(files);
        if (conflicts.isEmpty()) {
            return;
        }
        StringBuilder text = new StringBuilder(
                placeOf.apply(branch.directory()) + " has backups of a cluster and of its copy; specify one of them:");
        for (long line :
                List.of(conflicts.getFirst().timeline(), conflicts.getFirst().other())) {
            Catalog own = branch.line(line);
            text.append("\n  --branch=" + BackupDirectory.hex(line) + "  from "
                    + own.fulls().getFirst().time() + " to about " + own.newest() + ", revisions "
                    + own.lowestRevision()
                    + " to at least " + own.highestRevision());
        }
        throw new ArchiveException(text.toString());
    }

    /**
     * Refuses a point in time that contradicts the archive in a directory without a bootstrap ID. Two clusters with the
     * same ID shared such a directory, so a link to it does not prove that this cluster wrote its files.
     *
     * @param place what the operator has named
     * @param home the directory of the point's full backup
     */
    void refuseIfTwin(String place, List<Inventory> directories, Inventory home, Catalog files, PointInTime point)
            throws IOException {
        for (Inventory other : directories) {
            Path path = other.directory().path();
            if (!other.equals(home)
                    && BackupDirectory.isClusterId(other.directory().name())
                    && !agrees(files.among(file -> file.startsWith(path)), point)) {
                throw new ArchiveException(place + " has backups of 2 clusters; specify one of them:\n  "
                        + placeOf.apply(other.directory().name()) + "\n  "
                        + placeOf.apply(home.directory().name()));
            }
        }
    }

    /**
     * Whether a segment that does not continue a full backup of this directory is no sign of a newer state. Earlier
     * releases could leave the first segment of an unused line beside their full backups.
     */
    static boolean mayBeUnused(Segment segment, BackupDirectory directory) {
        return segment.isLegacy() && segment.file().startsWith(directory.path());
    }

    /**
     * Compares the archive's last rows, at most {@link #ROWS_MAX}, with the point in time. Returns false only if both
     * have a row of the same revision and the rows differ.
     */
    private boolean agrees(Catalog archive, PointInTime point) throws IOException {
        List<Segment> before = archive.segments().stream()
                .filter(segment -> segment.after() < point.revision())
                .toList();
        Deque<RevisionTail.Row> last = new ArrayDeque<>();
        // The last segments of an idle cluster have no rows.
        for (int i = before.size() - 1; i >= 0 && last.isEmpty(); i--) {
            try {
                fetcher.fetch(before.get(i).file());
            } catch (ArchiveException damage) {
                return true;
            }
            readLastRows(before.get(i), last);
        }
        Map<ByteString, ByteString> rows = new HashMap<>();
        last.forEach(row ->
                rows.put(ByteString.copyFrom(EtcdRevision.encode(row.revision(), row.tombstone())), row.keyValue()));
        if (rows.isEmpty()) {
            return true;
        }
        boolean[] same = {true};
        try (DatabaseFile full = DatabaseFile.open(point.full().file(), true, progress)) {
            point.from(full).visit(new TableSource.Visitor() {
                private boolean inKeys;

                @Override
                public void bucket(String name) {
                    inKeys = name.equals("key");
                }

                @Override
                public void pair(byte[] key, byte[] value) {
                    ByteString archived = inKeys ? rows.get(ByteString.copyFrom(key)) : null;
                    same[0] &= archived == null || archived.equals(ByteString.copyFrom(value));
                }
            });
        }
        return same[0];
    }

    private static void readLastRows(Segment segment, Deque<RevisionTail.Row> last) throws IOException {
        try (SegmentReader reader = SegmentReader.open(segment)) {
            for (Group group = reader.next(); group != null; group = reader.next()) {
                for (RevisionTail.Row row : group.rows()) {
                    if (last.size() == ROWS_MAX) {
                        last.removeFirst();
                    }
                    last.addLast(row);
                }
            }
        }
    }
}
