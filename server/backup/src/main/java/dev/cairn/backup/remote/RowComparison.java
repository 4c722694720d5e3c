package dev.cairn.backup.remote;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Group;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.SegmentReader;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks whether a point in time continues the archive of an earlier release. Those archives name no founding, so only
 * their content can show whether the same cluster wrote them. Stateless.
 */
final class RowComparison {
    private static final int ROWS_MAX = 256;

    private RowComparison() {}

    /**
     * Compares the archive's last rows, at most {@link #ROWS_MAX}, with the point in time. Returns false only if both
     * have a row of the same revision and the rows differ.
     */
    static boolean agrees(Catalog archive, PointInTime way, PointInTime.Fetcher fetcher, WorkProgress progress)
            throws IOException {
        List<Segment> before = archive.segments().stream()
                .filter(segment -> segment.after() < way.revision())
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
        try (DatabaseFile full = DatabaseFile.open(way.full().file(), true, progress)) {
            way.from(full).visit(new TableSource.Visitor() {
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
