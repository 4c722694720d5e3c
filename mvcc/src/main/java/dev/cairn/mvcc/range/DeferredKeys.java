package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import com.google.protobuf.WireFormat;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Varint;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.proto.mvccpb.KeyValue;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A list of keys without values. It does not refer to the store: the keys are encoded into a sequence of memory chunks.
 *
 * <p>The encoding is that of {@link KeyValues}. It is written by hand here, because for short keys protobuf's general
 * encoder takes as long as the iteration over the keys.
 */
final class DeferredKeys extends DeferredRange {
    private static final int FIRST_CHUNK_BYTES = 256;
    private static final int CHUNK_BYTES_MAX = 16 << 10;

    /** The maximum length of a key-value in addition to its key: two tags with lengths, four with numbers. */
    private static final int BESIDE_KEY_BYTES_MAX = 2 * (1 + 5) + 4 * (1 + 10);

    private static final byte KEY_TAG = KeyValue.KEY_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final byte CREATE_TAG = KeyValue.CREATE_REVISION_FIELD_NUMBER << 3;
    private static final byte MOD_TAG = KeyValue.MOD_REVISION_FIELD_NUMBER << 3;
    private static final byte VERSION_TAG = KeyValue.VERSION_FIELD_NUMBER << 3;
    private static final byte LEASE_TAG = KeyValue.LEASE_FIELD_NUMBER << 3;

    /** The full chunks are ready to be read; the last one is {@link #open}. */
    private final Deque<ByteBuffer> chunks = new ArrayDeque<>();

    private byte[] open = {};
    private int end;
    private int keyValues;
    private long encodedBytes;
    private final ResponseReservation memory;

    DeferredKeys(ResponseReservation memory) {
        this.memory = memory;
    }

    private void makeRoom(int bytes) throws KvException {
        if (open.length - end < bytes) {
            int usual = chunks.isEmpty() ? FIRST_CHUNK_BYTES : Math.min(2 * open.length, CHUNK_BYTES_MAX);
            int chunk = Math.max(bytes, usual);
            KvException.takeOrThrow(memory, chunk);
            open = new byte[chunk];
            end = 0;
            chunks.add(ByteBuffer.wrap(open));
        }
    }

    /** Adds a key-value that is already encoded. */
    void add(ByteString keyValue) throws KvException {
        int bytes = encodedBytes(keyValue.size());
        makeRoom(bytes);
        ByteBuffer to = ByteBuffer.wrap(open, end, bytes);
        putPrefix(to, keyValue.size());
        keyValue.copyTo(to);
        end += bytes;
        encodedBytes += bytes;
        chunks.getLast().limit(end);
        keyValues++;
    }

    /** @throws KvException RESPONSE_TOO_LARGE */
    void add(RangeCursor cursor) throws KvException {
        ByteBuffer key = cursor.keyBuffer();
        int keyBytes = key.remaining();
        makeRoom(keyBytes + BESIDE_KEY_BYTES_MAX);
        // The length is written in front of the key-value, but is known only afterwards. It usually takes one byte.
        int begin = end + 2;
        int at = begin;
        open[at++] = KEY_TAG;
        at = Varint.put(open, at, keyBytes);
        key.get(key.position(), open, at, keyBytes);
        at = putField(at + keyBytes, CREATE_TAG, cursor.create());
        at = putField(at, MOD_TAG, cursor.mod());
        at = putField(at, VERSION_TAG, cursor.versionNumber());
        at = putField(at, LEASE_TAG, cursor.lease());
        int length = at - begin;
        open[end] = KEY_VALUE_TAG;
        if (length > 0x7f) {
            int more = encodedBytes(length) - length - 2;
            System.arraycopy(open, begin, open, begin + more, length);
            at += more;
        }
        Varint.put(open, end + 1, length);
        encodedBytes += at - end;
        end = at;
        chunks.getLast().limit(end);
        keyValues++;
    }

    private int putField(int at, byte tag, long number) {
        if (number == 0) {
            return at;
        }
        open[at] = tag;
        return Varint.put(open, at + 1, number);
    }

    @Override
    public int keyValues() {
        return keyValues;
    }

    @Override
    public long encodedBytes() {
        return encodedBytes;
    }

    @Override
    public boolean hasMore() {
        return !chunks.isEmpty();
    }

    @Override
    public void read(ByteBuffer target) {
        while (target.hasRemaining() && !chunks.isEmpty()) {
            ByteBuffer chunk = chunks.element();
            transfer(chunk, target);
            if (!chunk.hasRemaining()) {
                chunks.remove();
            }
        }
    }

    @Override
    public void close() {
        chunks.clear();
    }
}
