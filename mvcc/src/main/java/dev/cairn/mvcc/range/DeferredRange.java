package dev.cairn.mvcc.range;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import java.nio.ByteBuffer;

/**
 * The end of a list of key-values that is too long to be kept one by one. It is read in pieces, encoded as in the
 * response. Used by one thread at a time.
 */
public abstract sealed class DeferredRange implements AutoCloseable permits DeferredKeyValues, DeferredKeys {
    static final byte KEY_VALUE_TAG = RangeResponse.KVS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    DeferredRange() {}

    /** Writes the prefix of a key-value of so many bytes in a {@link RangeResponse}: its tag and its length. */
    static void putPrefix(ByteBuffer to, int keyValueBytes) {
        putPrefix(to, KEY_VALUE_TAG, keyValueBytes);
    }

    static void putPrefix(ByteBuffer to, byte tag, int keyValueBytes) {
        to.put(tag);
        int left = keyValueBytes;
        for (; left > 0x7f; left >>>= 7) {
            to.put((byte) (left | 0x80));
        }
        to.put((byte) left);
    }

    /** Moves as many bytes from one buffer to the other as are available and fit. */
    static void transfer(ByteBuffer from, ByteBuffer to) {
        int bytes = Math.min(from.remaining(), to.remaining());
        to.put(from.slice(from.position(), bytes));
        from.position(from.position() + bytes);
    }

    /** The length of an encoded key-value including its tag and length. */
    static int encodedBytes(int keyValueBytes) {
        return 1 + CodedOutputStream.computeUInt32SizeNoTag(keyValueBytes) + keyValueBytes;
    }

    /** The number of key-values, including those already read. */
    public abstract int keyValues();

    /** The total length of the key-values as fields of the response, including those already read. */
    public abstract long encodedBytes();

    /** The memory that {@link #read} needs for a key-value that does not fit its target. */
    public int bufferBytes() {
        return 0;
    }

    /** Whether {@link #read} has more to write. */
    public abstract boolean hasMore();

    /**
     * Writes the next key-values, in the order of the response and encoded as its fields, until the target is full or
     * all are written. May keep a transaction on the store open while it writes, so the target should be short.
     *
     * @throws KvException COMPACTED when the last read was so long ago that compaction may have removed key-values
     */
    public abstract void read(ByteBuffer target) throws KvException;

    /** Drops the content, and lets compaction remove the revisions. Idempotent. */
    @Override
    public abstract void close();
}
