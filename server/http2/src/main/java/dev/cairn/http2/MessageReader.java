package dev.cairn.http2;

import io.grpc.Decompressor;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufInputStream;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits the data of one stream into messages. Confined to the connection's event loop.
 *
 * <p>It buffers the received part of a message. The buffer grows with the bytes received, not with the length in the
 * prefix, so a client that announces long messages and does not send them takes no memory. The buffer counts towards
 * the {@link RequestMemory}.
 */
final class MessageReader {
    /** One byte for the compression flag, four for the length. */
    static final int PREFIX_BYTES = 5;

    private static final int FIRST_BUFFER_BYTES = 4096;
    private static final byte[] NO_BYTES = {};

    private final int bytesMax;
    private final RequestMemory.Holding held;
    private final @Nullable Decompressor decompressor;

    private int prefixBytes;
    private boolean compressed;
    private int length;
    private byte[] body = NO_BYTES;
    private int bodyBytes;

    /**
     * @param held counts the buffer
     * @param decompressor for compressed messages; null if the call has no encoding
     */
    MessageReader(int bytesMax, RequestMemory.Holding held, @Nullable Decompressor decompressor) {
        this.held = held;
        this.bytesMax = bytesMax;
        this.decompressor = decompressor;
    }

    /** Whether the data ended within a message. */
    boolean hasPartialMessage() {
        return prefixBytes > 0;
    }

    /**
     * Reads bytes up to the end of the next message.
     *
     * @return the message, valid until the next call and as long as the data; null if it is not complete yet, in which
     *     case all bytes have been read
     * @throws StatusRuntimeException when the message cannot be accepted
     */
    @Nullable
    InputStream read(ByteBuf data) {
        while (prefixBytes < PREFIX_BYTES) {
            if (!data.isReadable()) {
                return null;
            }
            takePrefix(data.readUnsignedByte());
        }
        if (bodyBytes == 0 && data.readableBytes() >= length) {
            prefixBytes = 0;
            return decoded(new Message(data.readSlice(length), true));
        }
        int step = Math.min(data.readableBytes(), length - bodyBytes);
        if (bodyBytes + step > body.length) {
            grow(Math.min(length, Math.max(FIRST_BUFFER_BYTES, Math.max(2 * body.length, bodyBytes + step))));
        }
        data.readBytes(body, bodyBytes, step);
        bodyBytes += step;
        if (bodyBytes < length) {
            return null;
        }
        Message message = new Message(Unpooled.wrappedBuffer(body, 0, length), false);
        discard();
        return decoded(message);
    }

    /** Returns a result of {@link #read} in a form that outlives the data. */
    static InputStream detach(InputStream result) {
        Message message = (Message) result;
        return message.borrowed ? new Message(Unpooled.copiedBuffer(message.bytes), false) : message;
    }

    /** Forgets the message that is being received, and releases its bytes. */
    void discard() {
        held.release();
        prefixBytes = 0;
        bodyBytes = 0;
        body = NO_BYTES;
    }

    private void grow(int bytes) {
        if (!held.tryResize(bytes)) {
            discard();
            throw RequestMemory.NO_ROOM.asRuntimeException();
        }
        body = Arrays.copyOf(body, bytes);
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

    private InputStream decoded(Message message) {
        Decompressor known = decompressor;
        if (!compressed || known == null) {
            return message;
        }
        try (InputStream plain = known.decompress(message)) {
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

    /** A message with a known length, which its parser can use. */
    private static final class Message extends ByteBufInputStream implements KnownLength {
        private final ByteBuf bytes;

        /** Whether the bytes are a slice of the caller's buffer. */
        private final boolean borrowed;

        Message(ByteBuf bytes, boolean borrowed) {
            super(bytes);
            this.bytes = bytes;
            this.borrowed = borrowed;
        }
    }
}
