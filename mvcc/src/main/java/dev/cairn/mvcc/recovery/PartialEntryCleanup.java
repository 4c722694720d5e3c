package dev.cairn.mvcc.recovery;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.RevisionTable;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import dev.cairn.mvcc.view.ReadView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Removes from the backend what a process that crashed in the middle of a long entry has left there.
 *
 * <p>Such an entry is flushed in parts, see {@code StoreFlusher}. The first part records the first revision that is
 * invalid unless the end of the entry becomes durable. After a crash, the log still has the entries of these revisions,
 * and they are applied again. Therefore each of these versions is removed here, newest first, and the previous version
 * of its key is restored. That version still exists, because compaction does not process revisions whose entry is not
 * durable.
 *
 * <p>If a key was compacted away and is written again, the new version does not refer to a previous one, although
 * compaction may not have removed the old {@code idx} entry yet. The {@code idx} entry that such a version replaces is
 * therefore saved separately until the end of the log entry is durable.
 *
 * <p>The cleanup works in batches of versions, and each transaction leaves a consistent state: after another crash, the
 * next start removes the remaining versions.
 */
public final class PartialEntryCleanup {
    private PartialEntryCleanup() {}

    /** Saves the {@code idx} entries that are replaced by versions without a reference to a previous version. */
    public static void keepReplaced(WriteTxn txn, OverlayGeneration part) {
        for (Version newest : part.versions().values()) {
            Version oldest = newest;
            while (oldest.older() != null) {
                oldest = oldest.older();
            }
            ByteBuffer entry = oldest.previous() == null ? ReadView.IDX.get(txn, newest.key()) : null;
            if (entry != null) {
                byte[] replaced = new byte[entry.remaining()];
                entry.get(entry.position(), replaced);
                txn.put(Layout.STORE, Layout.replacedKey(oldest.revision()), replaced);
            }
        }
    }

    /**
     * Deletes the cleanup records. Called in the transaction that contains the end of the entry, so there is nothing to
     * remove any more.
     */
    public static void finish(WriteTxn txn) {
        List<byte[]> kept = new ArrayList<>();
        try (Cursor cursor = txn.cursor(Layout.STORE)) {
            byte[] prefix = Layout.STORE_REPLACED;
            boolean found = cursor.seek(prefix);
            while (found) {
                byte[] key = new byte[cursor.key().remaining()];
                cursor.key().get(cursor.key().position(), key);
                found = Arrays.mismatch(prefix, key) == prefix.length;
                if (found) {
                    kept.add(key);
                    found = cursor.next();
                }
            }
        }
        kept.forEach(key -> txn.delete(Layout.STORE, key));
        txn.delete(Layout.STORE, Layout.STORE_UNFINISHED);
    }

    /**
     * Removes the versions of an unfinished entry, if there are any. Must run before anything else is read from the
     * backend.
     */
    static void rollBack(Backend backend, int versionsAtOnce) {
        boolean more = true;
        while (more) {
            try (WriteTxn txn = backend.write()) {
                ByteBuffer first = txn.get(Layout.STORE, Layout.STORE_UNFINISHED);
                if (first == null) {
                    return;
                }
                long firstMain = first.getLong(0);
                RevisionTable table = new RevisionTable(txn);
                more = rollBackSome(txn, table, firstMain, versionsAtOnce);
                table.write();
                if (!more) {
                    finish(txn);
                }
                txn.commit();
            }
        }
    }

    private static boolean rollBackSome(WriteTxn txn, RevisionTable table, long first, int versionsAtOnce) {
        for (int i = 0; i < versionsAtOnce; i++) {
            Revision revision;
            RevisionRecord record;
            try (Cursor cursor = txn.cursor(Layout.REV)) {
                if (!cursor.last() || Layout.revisionAt(cursor.key(), 0).main() < first) {
                    return false;
                }
                revision = Layout.revisionAt(cursor.key(), 0);
                record = RevisionRecord.decode(revision, cursor.value());
            }
            restoreIndex(txn, revision, record);
            table.delete(revision);
        }
        return true;
    }

    private static void restoreIndex(WriteTxn txn, Revision revision, RevisionRecord record) {
        ByteString key = record.fields().key();
        Revision previous = record.previous();
        KeyState state = before(txn, revision, record);
        if (state == null) {
            ReadView.IDX.delete(txn, key);
        } else {
            state.encode(ReadView.IDX.reserve(txn, key, state.bytes()));
        }
        if (previous != null && Layout.isAfterMilestone(record.step())) {
            txn.delete(Layout.HIST, Layout.histKey(record.id(), previous));
        }
    }

    /** The state of the key before the revision; null if the key had no {@code idx} entry. */
    private static @Nullable KeyState before(WriteTxn txn, Revision revision, RevisionRecord removed) {
        Revision previous = removed.previous();
        if (previous == null) {
            ByteBuffer replaced = txn.get(Layout.STORE, Layout.replacedKey(revision));
            return replaced == null ? null : KeyState.decode(replaced);
        }
        ByteBuffer record = txn.get(Layout.REV, Layout.revisionKey(previous));
        if (record == null && removed.previousTombstone()) {
            // A compaction has removed it, together with the key's entry.
            return null;
        }
        if (record == null) {
            throw new DamagedStoreException(
                    "revision " + revision + " refers to revision " + previous + ", which is missing");
        }
        return RevisionRecord.decode(previous, record).indexEntry(previous, record);
    }
}
