package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which keys take the space of the store at one revision. Reads the index of a range, and all records since
 * the last compaction, in short transactions. The result does not depend on how far this member has removed compacted
 * records. Confined to one thread.
 */
public final class SpaceScan {
    private static final int STEP_RECORDS = 2000;

    /** Receives bytes of keys and values. Must not use the store. An exception ends the scan. */
    public interface Visitor {
        void live(ByteString key, long bytes, boolean leased);

        /** A version that was replaced or deleted after the last compaction, or the mark of such a deletion. */
        void history(ByteString key, long bytes);

        /** Called between two transactions. */
        default void afterStep() {}
    }

    private final StoreState state;
    private final KeyRange range;
    private final Visitor visitor;
    private final long compacted;
    private final long revision;

    public SpaceScan(StoreState state, KeyRange range, Visitor visitor) {
        this.state = state;
        this.range = range;
        this.visitor = visitor;
        this.compacted = state.compacted();
        this.revision = state.current();
    }

    /** Returns the revision. All up to it must have been flushed. */
    public long run() throws KvException {
        for (ByteString next = range.start(); next != null; next = visitKeys(next)) {
            visitor.afterStep();
        }
        for (Revision next = new Revision(compacted + 1, 0); next != null; next = visitRecords(next)) {
            visitor.afterStep();
        }
        return revision;
    }

    private @Nullable ByteString visitKeys(ByteString from) throws KvException {
        try (ReadView view = open();
                RangeCursor cursor = view.range(new KeyRange(from, range.end()), revision)) {
            for (int count = 0; cursor.next(); count++) {
                ByteString key = cursor.key();
                if (count == STEP_RECORDS) {
                    return key;
                }
                visitor.live(key, (long) key.size() + cursor.valueBytes(key), cursor.lease() != 0);
            }
            return null;
        }
    }

    private @Nullable Revision visitRecords(Revision from) throws KvException {
        try (ReadView view = open();
                Cursor cursor = view.txn().cursor(Layout.REV)) {
            boolean found = cursor.seek(Layout.revisionKey(from));
            for (int count = 0; found; count++, found = cursor.next()) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() > revision) {
                    break;
                }
                if (count == STEP_RECORDS) {
                    return at;
                }
                visitRecord(view, at, cursor.value());
            }
            return null;
        }
    }

    private void visitRecord(ReadView view, Revision at, ByteBuffer encoded) {
        Revision previous = RevisionRecord.previousOf(encoded);
        if (previous == null || RevisionRecord.isPreviousTombstone(encoded)) {
            return;
        }
        RevisionRecord record = RevisionRecord.decode(at, encoded);
        ByteString key = record.fields().key();
        if (range.contains(key)) {
            KeyState replaced = RevisionRecord.decode(previous, view.chained(previous, record.id()))
                    .state(previous);
            visitor.history(key, PrefixQuotas.liveBytes(view, key, replaced) + (record.tombstone() ? key.size() : 0));
        }
    }

    private ReadView open() throws KvException {
        ReadView view = state.open();
        if (state.compacted() != compacted) {
            view.close();
            throw new KvException(KvException.Reason.COMPACTED);
        }
        return view;
    }
}
