package dev.cairn.mvcc.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.compression.Dictionary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a {@link StoreStream} that arrives in parts of any length, and checks each frame before it passes it on.
 * Confined to one thread at a time. Holds one part and one frame in memory. After an exception it is unusable.
 */
public final class StoreStreamReader {
    /** Receives the content in the order of the stream. It may keep the arrays. */
    public interface Visitor {
        void pair(Table table, byte[] key, byte[] value) throws InvalidContentException;

        /** @param dictionary the one with which the key-value is compressed, if it is */
        void storedRevision(byte[] key, byte[] stored, Dictionary dictionary) throws IOException;
    }

    private final Visitor visitor;
    private final long frameBytesMax;

    /** The beginning of a frame that is not complete yet. */
    private ByteBuffer pending = ByteBuffer.allocate(0);

    private boolean begun;
    private long frames;
    private @Nullable Table table;
    private Dictionary dictionary = Dictionary.NONE;
    private boolean ended;
    private OptionalLong hash = OptionalLong.empty();

    /** @param frameBytesMax a frame with a longer key and value is refused before it is held in memory */
    public StoreStreamReader(Visitor visitor, int frameBytesMax) {
        this.visitor = visitor;
        this.frameBytesMax = frameBytesMax;
    }

    /** Takes the next bytes, and moves the buffer to its end. */
    public void write(ByteBuffer bytes) throws IOException {
        pending = PendingBytes.withRoom(pending, bytes.remaining()).put(bytes).flip();
        if (!begun && pending.remaining() >= Long.BYTES) {
            begun = true;
            if (pending.getLong() != StoreStream.MAGIC) {
                throw invalid("unknown format");
            }
        }
        while (begun && hasFrame()) {
            readFrame();
        }
        if (pending.position() > 0) {
            pending.compact();
        } else {
            // To compact would copy a long frame once for each of its parts.
            pending.position(pending.limit()).limit(pending.capacity());
        }
    }

    private boolean hasFrame() throws InvalidContentException {
        if (ended && pending.hasRemaining()) {
            throw invalid("bytes after the end");
        }
        if (pending.remaining() < StoreStream.HEAD_BYTES) {
            return false;
        }
        long bytes = Integer.toUnsignedLong(pending.getInt(pending.position() + 1))
                + Integer.toUnsignedLong(pending.getInt(pending.position() + 1 + Integer.BYTES));
        if (bytes > frameBytesMax) {
            throw invalid("key and value have " + bytes + " bytes, expected at most " + frameBytesMax);
        }
        return pending.remaining() >= StoreStream.HEAD_BYTES + bytes + StoreStream.CHECKSUM_BYTES;
    }

    private void readFrame() throws IOException {
        int start = pending.position();
        byte kind = pending.get();
        byte[] key = new byte[pending.getInt()];
        byte[] value = new byte[pending.getInt()];
        pending.get(key).get(value);
        if (StoreStream.checksum(frames, pending.slice(start, pending.position() - start)) != pending.getInt()) {
            throw invalid("checksum mismatch");
        }
        switch (kind) {
            case StoreStream.BUCKET -> table = tableNamed(new String(key, UTF_8));
            case StoreStream.PAIR -> {
                if (table == null) {
                    throw invalid("pair before the first bucket");
                }
                visitor.pair(table, key, value);
            }
            case StoreStream.DICTIONARY ->
                dictionary = new Dictionary(ByteBuffer.wrap(key).getLong(), UnsafeByteOperations.unsafeWrap(value));
            case StoreStream.REVISION -> visitor.storedRevision(key, value, dictionary);
            case StoreStream.END -> {
                ended = true;
                hash = value.length == 0
                        ? OptionalLong.empty()
                        : OptionalLong.of(ByteBuffer.wrap(value).getLong());
            }
            default -> throw invalid("unknown kind " + kind);
        }
        frames++;
    }

    private Table tableNamed(String name) throws InvalidContentException {
        return Arrays.stream(Table.values())
                .filter(each -> each.bucket().equals(name))
                .findFirst()
                .orElseThrow(() -> invalid("unknown bucket " + name));
    }

    /**
     * Ends the stream.
     *
     * @return the hash that the sender has recorded for the content, if it has one
     * @throws InvalidContentException when the stream is incomplete
     */
    public OptionalLong finish() throws InvalidContentException {
        if (!ended) {
            throw invalid("unexpected end");
        }
        return hash;
    }

    private InvalidContentException invalid(String problem) {
        return new InvalidContentException("store stream, frame " + frames, problem);
    }
}
