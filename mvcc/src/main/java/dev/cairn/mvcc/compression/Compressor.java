package dev.cairn.mvcc.compression;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.cairn.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Makes {@link CompressedKeyValue}s with one dictionary. Confined to one thread at a time. Holds two buffers outside
 * the heap, each of about {@link #BYTES_MAX} at most.
 */
public final class Compressor implements AutoCloseable {
    /** Shorter key-values gain too little for the time that each read of them would take. */
    private static final int BYTES_MIN = 512;

    /** More than etcd's default limit of a request. Bounds the buffers, and the time for which a read decompresses. */
    static final int BYTES_MAX = 2 << 20;

    /** A key-value stays as it is unless compression saves {@code 1 / SAVED_SHARE} of it. */
    private static final int SAVED_SHARE = 8;

    static final int LEVEL = 3;

    private static final int VALUE_TAG = KeyValue.VALUE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private final Dictionary dictionary;
    private @Nullable ZstdCompressCtx context;
    private ByteBuffer input = ByteBuffer.allocate(0);
    private ByteBuffer output = ByteBuffer.allocate(0);

    public Compressor(Dictionary dictionary) {
        this.dictionary = dictionary;
    }

    /** Whether compression is tried for an encoded key-value of this length. */
    public static boolean accepts(int bytes) {
        return bytes >= BYTES_MIN && bytes <= BYTES_MAX && ZstdLibrary.isAvailable();
    }

    public Dictionary dictionary() {
        return dictionary;
    }

    /** The compressed form of an encoded key-value, valid until the next call; null if it is to be stored as it is. */
    public @Nullable ByteBuffer compress(ByteString keyValue) {
        if (!accepts(keyValue.size())) {
            return null;
        }
        try {
            CodedInputStream in = keyValue.newCodedInput();
            while (!in.isAtEnd()) {
                int start = in.getTotalBytesRead();
                int tag = in.readTag();
                in.skipField(tag);
                if (tag == VALUE_TAG) {
                    return compress(keyValue, start, in.getTotalBytesRead());
                }
            }
            return null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private @Nullable ByteBuffer compress(ByteString keyValue, int valueStart, int valueEnd) {
        load(keyValue);
        CompressedKeyValue.putHead(output, dictionary.id(), input, valueStart, valueEnd);
        context().compress(output, input.limit(valueEnd).position(valueStart));
        return isWorthwhile(keyValue.size(), output.position()) ? output.flip() : null;
    }

    /** Whether compression saves enough. */
    static boolean isWorthwhile(long bytes, long compressedBytes) {
        return compressedBytes <= bytes - bytes / SAVED_SHARE;
    }

    /** The length of any bytes after compression. */
    int compressedBytes(ByteString bytes) {
        load(bytes);
        return context().compress(output, input);
    }

    private void load(ByteString bytes) {
        if (input.capacity() < bytes.size()) {
            int capacity = Math.min(BYTES_MAX, 2 * bytes.size());
            input = ByteBuffer.allocateDirect(capacity);
            output = ByteBuffer.allocateDirect(CompressedKeyValue.HEADER_BYTES + (int) Zstd.compressBound(capacity));
        }
        bytes.copyTo(input.clear());
        input.flip();
        output.clear();
    }

    private ZstdCompressCtx context() {
        ZstdCompressCtx open = context;
        if (open == null) {
            open = new ZstdCompressCtx().setLevel(LEVEL).setDictID(false);
            if (!dictionary.content().isEmpty()) {
                open.loadDict(dictionary.content().toByteArray());
            }
            context = open;
        }
        return open;
    }

    @Override
    public void close() {
        if (context != null) {
            context.close();
            context = null;
        }
    }
}
