package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import dev.cairn.mvcc.view.StoreState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows the revisions stored in the backend, in order, for a reader that copies them elsewhere. It returns every row,
 * including tombstones and marks, regardless of concurrent compactions. Confined to one thread at a time.
 *
 * <p>Rows that were returned but not yet {@link #release released} are protected from compaction
 * ({@link CompactionPins}). Only durable rows are returned, so a crash cannot undo them. Each call of {@link #next}
 * uses one short transaction.
 *
 * <p><b>Bound.</b> The tail breaks at the limits of {@link HistoryHolder#BACKUP}, or if the store is replaced. See
 * {@link #isBroken}.
 */
public final class RevisionTail implements AutoCloseable {
    private final StoreState state;
    private final CompactionPins.Pin pin;
    private long released;
    private long complete;
    private byte[] position;

    /**
     * One version of one key.
     *
     * @param keyValue as in etcd's bucket {@code key}; for a tombstone only the key; empty for the mark of a bumped
     *     revision
     */
    public record Row(Revision revision, boolean tombstone, ByteString keyValue) {}

    /**
     * A batch of rows.
     *
     * @param complete all rows up to this main revision are contained in this piece or earlier ones; rows after it
     *     belong to a revision that continues in the next piece
     */
    public record Piece(List<Row> rows, long complete) {}

    public RevisionTail(StoreState state, CompactionPins.Pin pin, long after) {
        this.state = state;
        this.pin = pin;
        this.released = after;
        this.complete = after;
        this.position = Layout.revisionKey(after + 1, 0);
        pin.releaseBefore(after + 1);
    }

    /**
     * Reads the next rows.
     *
     * @param bytesMax the approximate size of the piece; exceeded by one row at most
     */
    public Piece next(long bytesMax) {
        List<Row> rows = new ArrayList<>();
        try (ReadView view = state.stored();
                Cursor cursor = view.txn().cursor(Layout.REV)) {
            // From this revision on, the backend may contain only a part of an entry's writes.
            ByteBuffer unfinished = view.txn().get(Layout.STORE, Layout.STORE_UNFINISHED);
            long end = unfinished == null ? Long.MAX_VALUE : unfinished.getLong(0);
            long bytes = 0;
            boolean found = cursor.seek(position);
            while (found && bytes < bytesMax) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() >= end) {
                    break;
                }
                ByteBuffer record = cursor.value();
                Row row = new Row(at, RevisionRecord.isTombstone(record), view.keyValueOf(record));
                rows.add(row);
                bytes += row.keyValue().size() + Layout.REVISION_BYTES;
                position = Layout.revisionKey(at.main(), at.sub() + 1);
                found = cursor.next();
            }
            if (!rows.isEmpty()) {
                long last = rows.getLast().revision().main();
                // Complete revisions are present as a whole, so the last one has no more rows.
                boolean goesOn = found && Layout.revisionAt(cursor.key(), 0).main() == last;
                complete = goesOn ? Math.max(complete, last - 1) : last;
            }
        }
        return new Piece(rows, complete);
    }

    /** Confirms that everything up to {@link Piece#complete} was copied, so that it may be compacted. */
    public void release() {
        released = complete;
        pin.releaseBefore(released + 1);
        pin.renew();
    }

    /** Goes back to the first row after the released revisions. */
    public void rewind() {
        complete = released;
        position = Layout.revisionKey(released + 1, 0);
    }

    /** The revision up to which everything was released. */
    public long released() {
        return released;
    }

    /**
     * Whether rows may be missing, in the last piece or from now on. The tail is then unusable. Check this after
     * {@link #next}.
     */
    public boolean isBroken() {
        return pin.isBroken();
    }

    /** The value that the backend currently holds for a key of one of the small tables. */
    public @Nullable ByteString lookUp(Table table, ByteString key) {
        try (ReadView view = state.stored()) {
            ByteBuffer value = SmallTables.stored(table).get(view.txn(), key);
            return value == null ? null : ByteString.copyFrom(value);
        }
    }

    /** Allows compaction to continue. Idempotent. */
    @Override
    public void close() {
        pin.close();
    }
}
