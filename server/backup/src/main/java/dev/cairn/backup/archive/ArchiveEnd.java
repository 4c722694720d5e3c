package dev.cairn.backup.archive;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.storage.snapshot.TableSource;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The end of the newest line in a backup directory. Immutable.
 *
 * @param revision everything up to this revision is archived, and intact as far as it was read here
 * @param lastRows the newest rows of the line, to compare with a store
 */
public record ArchiveEnd(long line, long revision, List<RevisionTail.Row> lastRows) {
    /** The number of rows to compare. */
    private static final int ROWS_MAX = 256;

    /** Finds the end of the newest line; null when there is no readable segment. */
    public static @Nullable ArchiveEnd find(BackupDirectory directory) throws IOException {
        List<Segment> segments = directory.segments();
        Segment newest = segments.stream().max(Catalog.SEGMENT_ORDER).orElse(null);
        if (newest == null) {
            return null;
        }
        long line = newest.line();
        List<Segment> latestFirst = segments.stream()
                .filter(segment -> segment.line() == line)
                .sorted(Comparator.comparingLong(Segment::after).reversed())
                .toList();
        ArchiveEnd end = new ArchiveEnd(line, -1, List.of());
        for (Segment segment : latestFirst) {
            // An earlier segment rarely ends after a later one. The estimate is cheap, and usually avoids reading the
            // segment.
            if (estimate(segment) > end.revision) {
                ArchiveEnd other = of(segment);
                if (other.revision > end.revision) {
                    end = other;
                }
            }
        }
        return end.revision < 0 ? null : end;
    }

    private static long estimate(Segment segment) throws IOException {
        try (SegmentReader reader = SegmentReader.skimming(segment)) {
            for (Group group = reader.next(); group != null; group = reader.next()) {
                // The reader records how far the segment reaches.
            }
            return reader.header() == null ? -1 : reader.complete();
        }
    }

    /** The end of one segment. */
    public static ArchiveEnd of(Segment segment) throws IOException {
        try (SegmentReader reader = SegmentReader.open(segment)) {
            Deque<RevisionTail.Row> last = new ArrayDeque<>();
            for (Group group = reader.next(); group != null; group = reader.next()) {
                for (RevisionTail.Row row : group.rows()) {
                    if (last.size() == ROWS_MAX) {
                        last.removeFirst();
                    }
                    last.addLast(row);
                }
            }
            long complete = reader.complete();
            last.removeIf(row -> row.revision().main() > complete);
            return new ArchiveEnd(segment.line(), reader.header() == null ? -1 : complete, List.copyOf(last));
        }
    }

    /** Whether the store has the same rows at the end of the line. Rows that it has compacted are not compared. */
    public boolean isContinuedBy(MvccStore store) {
        for (RevisionTail.Row row : lastRows) {
            ByteString held = store.keyValueAt(row.revision());
            if (held != null && !held.equals(row.keyValue())) {
                return false;
            }
        }
        return true;
    }

    /** Like {@link #isContinuedBy(MvccStore)}, for a database. Reads all of it. */
    public boolean isContinuedBy(TableSource database) throws IOException {
        Map<ByteString, ByteString> rows = new HashMap<>();
        lastRows.forEach(row ->
                rows.put(ByteString.copyFrom(EtcdRevision.encode(row.revision(), row.tombstone())), row.keyValue()));
        boolean[] same = {true};
        database.visit(new TableSource.Visitor() {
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
        return same[0];
    }
}
