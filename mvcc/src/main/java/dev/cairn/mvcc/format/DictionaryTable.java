package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.compression.Dictionary;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The compression dictionaries of a store, and the bytes that the records of each save. Read at the start of a
 * transaction and, if that adds or removes revisions, written at its end. Confined to the transaction's thread.
 *
 * <pre>
 * key in table store    value
 * dictionaries          id of the current dictionary 8 | for each dictionary: id 8 | saved bytes 8
 * dictionary/ id 8      the content
 * </pre>
 *
 * <p>Every compressed record saves bytes, so their sum is also a reference count: a dictionary is deleted with its last
 * record, unless it is the current one.
 */
public final class DictionaryTable {
    /** Values that keep changing their kind get no further dictionaries while this many are in use. */
    private static final int DICTIONARIES_MAX = 64;

    private final Map<Long, Long> savedBytes = new TreeMap<>();
    private long current = Dictionary.NONE.id();
    private boolean changed;

    public static DictionaryTable read(ReadTxn txn) {
        DictionaryTable table = new DictionaryTable();
        ByteBuffer encoded = txn.get(Layout.STORE, Layout.STORE_DICTIONARIES);
        if (encoded != null) {
            table.current = encoded.getLong();
            while (encoded.hasRemaining()) {
                table.savedBytes.put(encoded.getLong(), encoded.getLong());
            }
        }
        return table;
    }

    public static Dictionary load(ReadTxn txn, long id, StoreFailure failure) {
        if (id == Dictionary.NONE.id()) {
            return Dictionary.NONE;
        }
        ByteBuffer content = txn.get(Layout.STORE, Layout.dictionaryKey(id));
        if (content == null) {
            throw failure.damaged("compression dictionary " + Long.toHexString(id) + " is missing");
        }
        return new Dictionary(id, ByteString.copyFrom(content));
    }

    /** The id of the dictionary for new records. */
    public long current() {
        return current;
    }

    boolean isFull() {
        return savedBytes.size() >= DICTIONARIES_MAX;
    }

    /** By how many bytes all key-values together are shorter than their originals. */
    public long savedBytes() {
        long sum = 0;
        for (long bytes : savedBytes.values()) {
            sum += bytes;
        }
        return sum;
    }

    /** Whether no dictionary has a record counted for it. */
    public boolean isUnused() {
        return savedBytes.values().stream().allMatch(bytes -> bytes == 0);
    }

    /** Makes a dictionary the current one. */
    void select(WriteTxn txn, Dictionary dictionary) {
        if (dictionary.id() == current) {
            return;
        }
        current = dictionary.id();
        if (current != Dictionary.NONE.id()) {
            txn.put(
                    Layout.STORE,
                    Layout.dictionaryKey(current),
                    dictionary.content().toByteArray());
        }
        savedBytes.putIfAbsent(current, 0L);
        changed = true;
    }

    /** Counts a key-value that is written to {@code rev}, compressed or not. */
    void added(ByteBuffer stored) {
        count(stored, 1);
    }

    public void removed(ByteBuffer stored) {
        count(stored, -1);
    }

    private void count(ByteBuffer stored, long sign) {
        if (CompressedKeyValue.isCompressed(stored)) {
            savedBytes.merge(
                    CompressedKeyValue.dictionary(stored), sign * CompressedKeyValue.savedBytes(stored), Long::sum);
            changed = true;
        }
    }

    /** Writes the changes and deletes unused dictionaries. Returns whether there were changes. */
    boolean write(WriteTxn txn) {
        if (!changed) {
            return false;
        }
        for (long id : List.copyOf(savedBytes.keySet())) {
            if (id != current && savedBytes.remove(id, 0L)) {
                txn.delete(Layout.STORE, Layout.dictionaryKey(id));
            }
        }
        ByteBuffer to = txn.reserve(Layout.STORE, Layout.STORE_DICTIONARIES, Long.BYTES * (1 + 2 * savedBytes.size()));
        to.putLong(current);
        savedBytes.forEach((id, bytes) -> to.putLong(id).putLong(bytes));
        // A defragmentation may compress records before the first flush.
        txn.put(Layout.STORE, Layout.STORE_FORMAT, Layout.longBytes(Layout.FORMAT));
        return true;
    }
}
