package dev.cairn.http2;

import io.grpc.Decompressor;
import io.grpc.HasByteBuffer;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufInputStream;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits the data of one stream into messages. Confined to the connection's event loop.
 *
 * <p>It buffers the received part of a message. The buffer grows with the bytes received, not with the length in the
 * prefix. The caller reserves the memory between {@link #readPrefix} and {@link #readBody}.
 */
final class MessageDeframer {
    /** One byte for the compression flag, four for the length. */
    static final int PREFIX_BYTES = 5;

    private static final int FIRST_BUFFER_BYTES = 4096;
    private static final byte[] NO_BYTES = {};

    private final int bytesMax;
    private final @Nullable Decompressor decompressor;

    private int prefixBytes;
    private boolean compressed;
    private int length;
    private byte[] body = NO_BYTES;
    private int bodyBytes;

    /** @param decompressor for compressed messages; null if the call has no encoding */
    MessageDeframer(int bytesMax, @Nullable Decompressor decompressor) {
        this.bytesMax = bytesMax;
        this.decompressor = decompressor;
    }

    /** Whether the data ended within a message. */
    boolean hasPartialMessage() {
        return prefixBytes > 0;
    }

    /** Whether a prefix is complete, and its message is not. */
    boolean hasLength() {
        return prefixBytes == PREFIX_BYTES;
    }

    /** The length in the last prefix. */
    int length() {
        return length;
    }

    /** The flag in the last prefix. */
    boolean isCompressed() {
        return compressed;
    }

    /** The bytes of the current message that have not arrived; 0 if its length is unknown. */
    int missingBytes() {
        return hasLength() ? length - bodyBytes : 0;
    }

    /**
     * Reads bytes up to the end of the next prefix, and returns whether that is complete.
     *
     * @throws StatusRuntimeException when the message cannot be accepted
     */
    boolean readPrefix(ByteBuf data) {
        while (!hasLength() && data.isReadable()) {
            takePrefix(data.readUnsignedByte());
        }
        return hasLength();
    }

    /**
     * Reads bytes up to the end of the message whose prefix is complete.
     *
     * @return the message as it was sent, valid as long as the data; null if it is not complete yet, in which case all
     *     bytes have been read
     */
    @Nullable
    InputStream readBody(ByteBuf data) {
        if (bodyBytes == 0 && data.readableBytes() >= length) {
            prefixBytes = 0;
            return new Message(data.readSlice(length), true);
        }
        int step = Math.min(data.readableBytes(), length - bodyBytes);
        if (bodyBytes + step > body.length) {
            body = Arrays.copyOf(
                    body, Math.min(length, Math.max(FIRST_BUFFER_BYTES, Math.max(2 * body.length, bodyBytes + step))));
        }
        data.readBytes(body, bodyBytes, step);
        bodyBytes += step;
        if (bodyBytes < length) {
            return null;
        }
        Message message = new Message(Unpooled.wrappedBuffer(body, 0, length), false);
        discard();
        return message;
    }

    /** Returns a result of {@link #readBody} or {@link #inflate} in a form that outlives the data. */
    static InputStream detach(InputStream result) {
        Message message = (Message) result;
        return message.borrowed ? new Message(Unpooled.copiedBuffer(message.bytes), false) : message;
    }

    /** Forgets the message that is being received. */
    void discard() {
        prefixBytes = 0;
        bodyBytes = 0;
        body = NO_BYTES;
    }

    private void takePrefix(int next) {
        if (prefixBytes == 0) {
            if (next > 1) {
                throw Status.INTERNAL
                        .withDescription("grpc: received unexpected payload format " + next)
                        .asRuntimeException();
            }
            compressed = next == 1;
            if (compressed && decompressor == null) {
                throw Status.INTERNAL
                        .withDescription("grpc: compressed flag set with identity or empty encoding")
                        .asRuntimeException();
            }
            length = 0;
        } else {
            length = length << Byte.SIZE | next;
        }
        prefixBytes++;
        if (prefixBytes == PREFIX_BYTES && (length < 0 || length > bytesMax)) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription("grpc: received message larger than max (" + Integer.toUnsignedString(length)
                            + " vs. " + bytesMax + ")")
                    .asRuntimeException();
        }
    }

    /**
     * Returns the content of the last message. A compressed message stays unread.
     *
     * @throws StatusRuntimeException when the message cannot be accepted
     */
    InputStream inflate(InputStream message) {
        Decompressor known = decompressor;
        if (!compressed || known == null) {
            return message;
        }
        try (InputStream plain = known.decompress(new ByteBufInputStream(((Message) message).bytes.duplicate()))) {
            byte[] bytes = plain.readNBytes(bytesMax + 1);
            if (bytes.length > bytesMax) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("grpc: received message after decompression larger than max " + bytesMax)
                        .asRuntimeException();
            }
            return new Message(Unpooled.wrappedBuffer(bytes), false);
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("grpc: failed to decompress the received message: " + e.getMessage())
                    .asRuntimeException();
        }
    }

    /** A message with a known length. Its parser may read an array of its own in place, and drop it by closing. */
    private static final class Message extends ByteBufInputStream implements KnownLength, HasByteBuffer {
        private final ByteBuf bytes;

        /** Whether the bytes are a slice of the caller's buffer. */
        private final boolean borrowed;

        Message(ByteBuf bytes, boolean borrowed) {
            super(bytes, !borrowed);
            this.bytes = bytes;
            this.borrowed = borrowed;
        }

        @Override
        public boolean byteBufferSupported() {
            return !borrowed;
        }

        @Override
        public ByteBuffer getByteBuffer() {
            return bytes.nioBuffer();
        }
    }
}
