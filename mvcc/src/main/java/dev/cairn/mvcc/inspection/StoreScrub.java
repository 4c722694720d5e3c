package dev.cairn.mvcc.inspection;

import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.index.BufferedIndex;
import dev.cairn.mvcc.view.StoreState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * One pass over the records of a store that is in use. Each must match its checksum, follow its predecessor, and be
 * found by a search for its key, which covers the pages that lead to it. Confined to one thread.
 *
 * <p>Each step has a read transaction of its own, and only a key is kept between two steps. So the pass holds back no
 * compaction and no reuse of pages, and continues in the new file after a defragmentation or a received snapshot. A
 * table is read up to the key that was its last one when the pass reached it, so that writes cannot prolong the pass.
 *
 * <p>Unlike a read, the pass does not make the store fail: nobody has asked for the damaged record yet. It begins and
 * ends with the checks of a {@link ContentScrub}, the first of which may.
 */
public final class StoreScrub {
    /** What a record counts in addition to its length, since searching it takes as long as reading that much. */
    private static final int RECORD_COST_BYTES = 256;

    private final StoreState state;
    private final ContentScrub content;
    private boolean summed;
    private final StoreFailure unreported = new StoreFailure(cause -> {});

    /** An array for each length of a key, so that a record allocates nothing. */
    private final byte[][] keys = new byte[Backend.KEY_BYTES_MAX + 1][];

    private int table;

    /** The last key that was checked; null at the start of a table. */
    private byte @Nullable [] checked;

    private byte[] end = new byte[0];

    public StoreScrub(StoreState state) {
        this.state = state;
        content = new ContentScrub(state);
    }

    public boolean isDone() {
        return table == Layout.TABLES.size() && content.isDone();
    }

    /**
     * Checks the next records of one table: at least one, and no more once they have this length.
     *
     * @return the length of the records
     * @throws DamagedStoreException when a record is damaged
     * @throws dev.cairn.mvcc.backend.BackendException when the storage refuses to read
     */
    public long step(long bytesMax) {
        if (!summed) {
            summed = true;
            content.checkSum();
            return 0;
        }
        if (table == Layout.TABLES.size()) {
            return content.checkRecords(bytesMax, RECORD_COST_BYTES);
        }
        TableRef current = Layout.TABLES.get(table);
        long bytes = 0;
        long cost = 0;
        try (ReadTxn txn = open();
                Cursor cursor = txn.cursor(current)) {
            for (boolean found = resume(cursor); found; found = cursor.next()) {
                int length = cursor.key().remaining() + cursor.value().remaining();
                byte[] key = check(txn, current, cursor.key());
                bytes += length;
                cost += length + RECORD_COST_BYTES;
                if (Arrays.compareUnsigned(key, end) >= 0) {
                    break;
                }
                if (cost >= bytesMax) {
                    return bytes;
                }
            }
        }
        table++;
        checked = null;
        return bytes;
    }

    /** A read transaction on the present file of the store, which the caller closes. */
    public ReadTxn open() {
        while (true) {
            BufferedIndex backend = state.backend();
            try {
                return ((ChecksummedBackend) backend.stored())
                        .reportingTo(unreported)
                        .read();
            } catch (IllegalStateException e) {
                // A received store may have replaced this one, which is closed then.
                if (backend == state.backend()) {
                    throw e;
                }
            }
        }
    }

    /** Moves to the first record that has not been checked. */
    private boolean resume(Cursor cursor) {
        byte[] after = checked;
        if (after != null) {
            return cursor.seek(after) && (!cursor.key().equals(ByteBuffer.wrap(after)) || cursor.next());
        }
        if (!cursor.last()) {
            return false;
        }
        end = new byte[cursor.key().remaining()];
        cursor.key().get(0, end);
        return cursor.first();
    }

    private byte[] check(ReadTxn txn, TableRef current, ByteBuffer stored) {
        byte[] before = checked;
        // Before the copy, which may overwrite the previous key.
        boolean follows = before == null || isAbove(stored, before);
        int length = stored.remaining();
        if (keys[length] == null) {
            keys[length] = new byte[length];
        }
        byte[] key = keys[length];
        stored.get(0, key);
        if (!follows || txn.get(current, key) == null) {
            throw new DamagedStoreException("the record of table " + current.name() + " with key "
                    + HexFormat.of().formatHex(key) + " is not where a search leads");
        }
        checked = key;
        return key;
    }

    private static boolean isAbove(ByteBuffer key, byte[] other) {
        for (int i = 0; i < Math.min(key.remaining(), other.length); i++) {
            if (key.get(i) != other[i]) {
                return Byte.compareUnsigned(key.get(i), other[i]) > 0;
            }
        }
        return key.remaining() > other.length;
    }
}
