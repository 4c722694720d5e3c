package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.compression.Decompressor;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;

/**
 * Reads the key-values of records of the table {@code rev}, compressed or not. Thread-safe.
 *
 * <p>Each method takes the transaction that returned the record, because that also has its dictionary. Looking the
 * dictionary up may reuse the buffer that {@link ReadTxn#get} has returned: read other parts of the record before.
 */
public final class RevisionReader implements AutoCloseable {
    private final Decompressor decompressor = new Decompressor();
    private final StoreFailure failure;

    public RevisionReader(StoreFailure failure) {
        this.failure = failure;
    }

    /** A copy of the key-value. */
    public ByteString keyValue(ReadTxn txn, ByteBuffer record) {
        ByteBuffer stored = RevisionRecord.stored(record);
        return CompressedKeyValue.isCompressed(stored)
                ? UnsafeByteOperations.unsafeWrap(decompress(txn, stored))
                : ByteString.copyFrom(stored);
    }

    /** The key-value, copied only if it is compressed. Valid as long as the transaction. */
    public ByteBuffer keyValueBuffer(ReadTxn txn, ByteBuffer record) {
        ByteBuffer stored = RevisionRecord.stored(record);
        return CompressedKeyValue.isCompressed(stored) ? ByteBuffer.wrap(decompress(txn, stored)) : stored;
    }

    /** Writes the original of a key-value, as {@link RevisionRecord#stored} returns it, to the target. */
    public void copy(ReadTxn txn, ByteBuffer stored, ByteBuffer to) {
        if (!CompressedKeyValue.isCompressed(stored)) {
            to.put(stored);
            return;
        }
        try {
            decompressor.decompress(stored, id -> DictionaryTable.load(txn, id, failure), to);
        } catch (DataFormatException e) {
            ByteString key = KeyValues.keyOf(CompressedKeyValue.fields(stored));
            throw failure.damaged("cannot decompress a value of " + KeyText.describe(key) + ": " + e.getMessage());
        }
    }

    private byte[] decompress(ReadTxn txn, ByteBuffer stored) {
        byte[] original = new byte[CompressedKeyValue.length(stored)];
        copy(txn, stored, ByteBuffer.wrap(original));
        return original;
    }

    @Override
    public void close() {
        decompressor.close();
    }
}
