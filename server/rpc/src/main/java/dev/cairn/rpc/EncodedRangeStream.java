package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.cairn.http2.HeldBytes;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.DeferredRange;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a {@link EncodedRange} while the transport reads it, at once or in pieces. So a long response that waits for
 * a slow client uses only the memory of its key-values, without a copy, and a very long one only that of the next
 * key-values. Confined to one thread at a time.
 *
 * <p>The key-values are already encoded. On the wire an embedded message consists of tag, length and its bytes, so only
 * tag and length have to be added.
 */
final class EncodedRangeStream extends EncodedStream implements HeldBytes {
    /** The size of the pieces in which the deferred part is written when the transport reads everything at once. */
    private static final int PIECE_BYTES = 16 << 10;

    private final @Nullable DeferredRange deferred;
    private final int heldBytes;

    /**
     * The key-values in memory that are not started yet. Sent ones are released, and so is the response itself, because
     * sending the rest may take long.
     */
    private Iterator<ByteString> keyValues;

    private final ByteBuffer end;
    private boolean endBegun;

    // The next bytes to send: first the remaining fields, then the remaining bytes of the key-value.
    private ByteBuffer fields;
    private ByteString keyValue = ByteString.EMPTY;
    private int keyValueSent;

    EncodedRangeStream(EncodedRange answer) {
        super(Math.toIntExact(answer.encodedSize()));
        this.deferred = answer.result().deferred();
        this.keyValues = answer.result().keyValues().iterator();
        this.fields = encode(answer.beginSize(), answer::writeBegin);
        this.end = encode(answer.endSize(), answer::writeEnd);
        this.heldBytes = (int) heldBytes(answer);
    }

    static long heldBytes(EncodedRange answer) {
        DeferredRange deferred = answer.result().deferred();
        return answer.encodedSize() - (deferred == null ? 0 : deferred.encodedBytes() - deferred.bufferBytes());
    }

    @Override
    public int heldBytes() {
        return heldBytes;
    }

    private interface Fields {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    private static ByteBuffer encode(int bytes, Fields written) {
        byte[] encoded = new byte[Math.max(bytes, DeferredRange.PREFIX_BYTES_MAX)];
        CodedOutputStream out = CodedOutputStream.newInstance(encoded, 0, bytes);
        try {
            written.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.checkNoSpaceLeft();
        return ByteBuffer.wrap(encoded, 0, bytes);
    }

    /**
     * Starts the next key-value in memory or, after the deferred part, the end of the message. Returns false when
     * nothing is left.
     */
    private boolean advance() {
        if (keyValues.hasNext()) {
            begin(keyValues.next());
            return true;
        }
        if (endBegun) {
            return false;
        }
        endBegun = true;
        fields = end;
        return true;
    }

    /** Whether the next bytes come from the deferred part. */
    private boolean isAtDeferred() {
        return deferred != null && !keyValues.hasNext() && deferred.hasMore();
    }

    private void readDeferred(ByteBuffer target) throws IOException {
        keyValues = Collections.emptyIterator();
        keyValue = ByteString.EMPTY;
        keyValueSent = 0;
        try {
            Objects.requireNonNull(deferred).read(target);
        } catch (KvException e) {
            throw new IOException("the revision was compacted while the response was sent", e);
        }
    }

    private void begin(ByteString next) {
        keyValue = next;
        keyValueSent = 0;
        DeferredRange.putPrefix(fields.clear(), next.size());
        fields.flip();
    }

    @Override
    void writeRest(OutputStream target) throws IOException {
        boolean more = true;
        while (more) {
            target.write(fields.array(), fields.position(), fields.remaining());
            fields.position(fields.limit());
            keyValue.substring(keyValueSent).writeTo(target);
            keyValueSent = keyValue.size();
            if (isAtDeferred()) {
                drainDeferred(target);
            }
            more = advance();
        }
    }

    private void drainDeferred(OutputStream target) throws IOException {
        ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
        while (isAtDeferred()) {
            readDeferred(piece.clear());
            target.write(piece.array(), 0, piece.position());
        }
    }

    @Override
    void fill(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            if (fields.hasRemaining()) {
                int some = Math.min(target.remaining(), fields.remaining());
                target.put(target.position(), fields, fields.position(), some);
                target.position(target.position() + some);
                fields.position(fields.position() + some);
            } else if (keyValueSent < keyValue.size()) {
                int some = Math.min(target.remaining(), keyValue.size() - keyValueSent);
                keyValue.substring(keyValueSent, keyValueSent + some).copyTo(target);
                keyValueSent += some;
            } else if (isAtDeferred()) {
                readDeferred(target);
            } else if (!advance()) {
                break;
            }
        }
    }

    @Override
    public void close() {
        super.close();
        if (deferred != null) {
            deferred.close();
        }
    }
}
