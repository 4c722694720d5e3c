package dev.cairn.mvcc.format;

import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.compression.Dictionary;
import java.nio.ByteBuffer;

/**
 * The table {@code rev} as one transaction changes it, with the totals that the store keeps of its records: what
 * compression saves, and their padding. The totals are read at the start of the transaction, and written at its end.
 * Confined to the transaction's thread.
 *
 * <p><b>Padding</b> is the unused end of the last page of a long record. etcd wastes less of it, so it must not count
 * against the quota. For example, a value of 4,100 bytes takes two pages here, and one and a half in etcd.
 *
 * <p>An earlier build does not maintain the total. The total is therefore too low by the padding of the records that
 * such a build has written, and too high by that of the records that it has removed after a downgrade. It never falls
 * below zero. A received or restored snapshot makes it exact again.
 */
public final class RevisionTable {
    private final WriteTxn txn;
    private final DictionaryTable dictionaries;
    private final long storedPaddingBytes;
    private long paddingBytes;

    /** Whether any record may count in a total. If none does, a record can be deleted without being read. */
    private boolean anyCounted;

    public RevisionTable(WriteTxn txn) {
        this.txn = txn;
        this.dictionaries = DictionaryTable.read(txn);
        this.storedPaddingBytes = paddingBytes(txn);
        this.paddingBytes = storedPaddingBytes;
        this.anyCounted = paddingBytes != 0 || dictionaries.savedBytes() != 0;
    }

    /** The padding of all records together. */
    public static long paddingBytes(ReadTxn txn) {
        ByteBuffer encoded = txn.get(Layout.STORE, Layout.STORE_PADDING);
        return encoded == null ? 0 : encoded.getLong();
    }

    DictionaryTable dictionaries() {
        return dictionaries;
    }

    /** Counts the padding of a new record of this length. */
    void added(int recordBytes) {
        paddingBytes += txn.paddingBytes(Layout.REVISION_BYTES, recordBytes);
        anyCounted = true;
    }

    /** Appends a record of this length to {@code rev} and counts its padding. The caller fills the result. */
    ByteBuffer append(Revision revision, int recordBytes) {
        added(recordBytes);
        return txn.append(Layout.REV, Layout.revisionKey(revision), recordBytes);
    }

    /**
     * Appends a version whose key-value is in its stored form already.
     *
     * @param dictionary the one with which the key-value is compressed, if it is; it becomes the current one
     */
    public void appendStored(Version version, Dictionary dictionary) {
        ByteBuffer stored = version.keyValue().asReadOnlyByteBuffer();
        if (CompressedKeyValue.isCompressed(stored)) {
            dictionaries.select(txn, dictionary);
            dictionaries.added(stored);
        }
        RevisionRecord.encode(version, append(version.revision(), RevisionRecord.bytes(version)));
    }

    /** Stops counting a record that is about to be deleted or replaced. */
    void removed(ByteBuffer record) {
        paddingBytes = Math.max(0, paddingBytes - txn.paddingBytes(Layout.REVISION_BYTES, record.limit()));
        dictionaries.removed(RevisionRecord.stored(record));
    }

    /** Deletes a record of {@code rev} and counts it as removed. Returns whether it existed. */
    public boolean delete(Revision revision) {
        byte[] key = Layout.revisionKey(revision);
        ByteBuffer record = anyCounted ? txn.get(Layout.REV, key) : null;
        if (record != null) {
            removed(record);
        }
        return txn.delete(Layout.REV, key);
    }

    /** Writes the totals. Returns whether they have changed. */
    public boolean write() {
        boolean paddingChanged = paddingBytes != storedPaddingBytes;
        if (paddingChanged) {
            txn.put(Layout.STORE, Layout.STORE_PADDING, Layout.longBytes(paddingBytes));
        }
        return dictionaries.write(txn) || paddingChanged;
    }
}
