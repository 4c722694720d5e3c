package dev.cairn.mvcc.recovery;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.compression.ZstdLibrary;
import dev.cairn.mvcc.format.DictionaryTable;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.view.SmallTables;
import java.nio.ByteBuffer;

/**
 * The state of the store as recorded in a backend when it is opened. Immutable.
 *
 * @param current the newest revision: that of the last record, or the compacted one if that is higher; 1 in a new store
 * @param finished the last completed compaction; -1 if there was none
 * @param scheduled the last requested compaction; -1 if there was none
 * @param keys the number of live keys
 * @param lineage see {@link Layout#STORE_LINEAGE}; empty if there is none
 */
public record StoreAtStart(
        AppliedState applied, long current, long finished, long scheduled, long keys, ByteString lineage) {
    /** The revision of a store to which nothing was ever written. */
    private static final long EMPTY_REVISION = 1;

    private static final long NEVER = -1;

    public long compacted() {
        return Math.max(finished, scheduled);
    }

    /**
     * Reads the state from the backend, after removing the versions of an unfinished long entry. Initializes a new
     * store.
     */
    public static StoreAtStart from(Backend backend, StoreLimits limits) {
        boolean isNew;
        try (ReadTxn txn = backend.read()) {
            ByteBuffer format = txn.get(Layout.STORE, Layout.STORE_FORMAT);
            isNew = format == null;
            if (format != null) {
                checkFormat(format.getLong(0));
                checkCompression(txn);
            }
        }
        if (!isNew) {
            PartialEntryCleanup.rollBack(backend, limits.rolledBackVersionsAtOnce());
        }
        try (ReadTxn txn = backend.read()) {
            if (!isNew) {
                return read(txn);
            }
            for (TableRef table : Layout.TABLES) {
                if (txn.entries(table) > 0) {
                    throw new DamagedStoreException("table " + table.name() + " holds " + txn.entries(table)
                            + " records, but the store has no format version");
                }
            }
        }
        try (WriteTxn txn = backend.write()) {
            txn.put(Layout.STORE, Layout.STORE_FORMAT, Layout.longBytes(Layout.FORMAT));
            txn.put(Layout.STORE, Layout.STORE_KEYS, Layout.longBytes(0));
            txn.commit();
        }
        return new StoreAtStart(
                new AppliedState(0, 0, ByteString.EMPTY), EMPTY_REVISION, NEVER, NEVER, 0, ByteString.EMPTY);
    }

    private static void checkFormat(long format) {
        if (format > Layout.FORMAT) {
            throw new BackendException(
                    "the store has format " + format + ", but this version of Cairn supports formats up to "
                            + Layout.FORMAT + "; use the newer version that has written it",
                    null);
        }
        if (format < Layout.OLDEST_FORMAT) {
            throw new BackendException("the store has unknown format " + format, null);
        }
    }

    private static void checkCompression(ReadTxn txn) {
        if (!DictionaryTable.read(txn).isUnused() && !ZstdLibrary.isAvailable()) {
            throw new BackendException(
                    "the store has compressed values, but the native library of Zstandard cannot be loaded", null);
        }
    }

    private static StoreAtStart read(ReadTxn txn) {
        long current = EMPTY_REVISION;
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            if (cursor.last()) {
                current = Layout.revisionAt(cursor.key(), 0).main();
            }
        }
        long finished = compaction(txn, Layout.META_FINISHED_COMPACTION);
        long scheduled = compaction(txn, Layout.META_SCHEDULED_COMPACTION);
        current = Math.max(current, Math.max(finished, scheduled));
        ByteBuffer keys = txn.get(Layout.STORE, Layout.STORE_KEYS);
        long liveKeys = keys == null ? 0 : keys.getLong(0);
        ByteBuffer stored = txn.get(Layout.STORE, Layout.STORE_LINEAGE);
        ByteString lineage = stored == null ? ByteString.EMPTY : ByteString.copyFrom(stored);
        return new StoreAtStart(applied(txn), current, finished, scheduled, liveKeys, lineage);
    }

    /** The last log entry whose changes are in the backend. */
    public static AppliedState applied(ReadTxn txn) {
        ByteBuffer confState = SmallTables.stored(Table.META).get(txn, Layout.META_CONF_STATE);
        ByteString configuration = confState == null ? ByteString.EMPTY : ByteString.copyFrom(confState);
        return new AppliedState(
                number(txn, Layout.META_CONSISTENT_INDEX), number(txn, Layout.META_TERM), configuration);
    }

    private static long compaction(ReadTxn txn, ByteString name) {
        ByteBuffer value = SmallTables.stored(Table.META).get(txn, name);
        return value == null ? NEVER : Layout.compactionOf(ByteString.copyFrom(value));
    }

    private static long number(ReadTxn txn, ByteString name) {
        ByteBuffer value = SmallTables.stored(Table.META).get(txn, name);
        return value == null ? 0 : value.getLong(0);
    }
}
