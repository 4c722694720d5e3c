package dev.cairn.mvcc.inspection;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;

/**
 * Checks that a store in use holds what its {@link ContentHash} says. Members compare that hash all the time, so this
 * compares the store with those of the peers. It finds what checksums cannot: the old page that a disk returns after it
 * has lost a write. Confined to one thread.
 *
 */
final class ContentScrub {
    private final StoreState state;

    private boolean done;

    /** The first key whose record has not been looked up. */
    private ByteString next = ByteString.EMPTY;

    ContentScrub(StoreState state) {
        this.state = state;
    }

    boolean isDone() {
        return done;
    }

    /**
     * Sums the index and the small tables in one transaction, without reading values.
     *
     * @throws DamagedStoreException when the sum is wrong. Clients would get wrong answers without an error, so the
     *     store fails too.
     */
    void checkSum() {
        if (!state.failure().tolerating(this::matchesHash)) {
            throw state.damaged("its content does not match its hash, so the disk has lost a write");
        }
    }

    /**
     * Looks up the records of the next live keys, and returns the length of their values.
     *
     * @param recordCostBytes what a record counts towards {@code bytesMax} in addition to its length
     * @throws DamagedStoreException when a record is missing. The store goes on until a read needs that record.
     */
    long checkRecords(long bytesMax, int recordCostBytes) {
        return state.failure().tolerating(() -> lookUp(bytesMax, recordCostBytes));
    }

    private boolean matchesHash() {
        try (ReadView view = state.stored()) {
            return ContentHash.matches(view.txn());
        }
    }

    private long lookUp(long bytesMax, int recordCostBytes) {
        long bytes = 0;
        long cost = 0;
        try (ReadView view = state.stored();
                KeyTable.Scan scan = ReadView.IDX.scan(view.txn(), next)) {
            for (; !scan.atEnd() && cost < bytesMax; scan.next()) {
                KeyState newest = KeyState.decode(scan.value());
                checkRecord(view.txn(), newest);
                bytes += newest.keyValueBytes();
                cost += newest.keyValueBytes() + recordCostBytes;
            }
            done = scan.atEnd();
            next = done ? next : scan.key();
        }
        return bytes;
    }

    private static void checkRecord(ReadTxn txn, KeyState newest) {
        if (newest.tombstone()) {
            return;
        }
        int stored = ContentHash.storedChecksum(txn, newest);
        if (newest.checksum() != 0 && newest.checksum() != stored) {
            throw new DamagedStoreException(
                    "a key refers to revision " + newest.revision() + ", which has another value");
        }
    }
}
