package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.ResponseCharge;
import dev.cairn.serving.WireMessage;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * A message that the client or the socket does not accept yet. It is encoded when it is sent, so until then it
 * takes only the memory of the object that the service made. Confined to the connection's event loop.
 */
final class PendingMessage {
    /** The memory of this object and of those that the service has made for a small message. */
    static final int OBJECT_BYTES = 256;

    private final ByteBuffer prefix;
    private final InputStream message;
    private final Runnable onClose;
    private int left;

    /** The memory that is counted for this message. */
    long countedBytes;

    /** The memory that other messages hold too. It is counted only once the client has stopped reading. */
    long sharedBytes;

    private PendingMessage(InputStream message, int length, long ownBytes, long sharedBytes, Runnable onClose) {
        this.onClose = onClose;
        this.prefix = ByteBuffer.allocate(MessageDeframer.PREFIX_BYTES)
                .put((byte) Compression.flag(message))
                .putInt(length)
                .flip();
        this.message = message;
        this.left = length;
        this.countedBytes = OBJECT_BYTES + ownBytes;
        this.sharedBytes = sharedBytes;
    }

    static PendingMessage of(InputStream message, int length, boolean singleResponse, ConnectionMemory memory) {
        ResponseCharge charge = ResponseCharge.begin(message, length, memory);
        // The only response of a call keeps that call in memory while it waits.
        long ofCall = singleResponse ? PortMemory.STREAM_BYTES : 0;
        return new PendingMessage(message, length, ofCall + charge.ownBytes(), charge.sharedBytes(), charge.end());
    }

    /** Writes at most this many bytes of the message and returns how many. */
    int writeSome(ByteBuf out, int most) throws IOException {
        if (prefix.hasRemaining()) {
            int some = Math.min(most, prefix.remaining());
            out.writeBytes(prefix.slice(prefix.position(), some));
            prefix.position(prefix.position() + some);
            return some;
        }
        int written = MessageStreams.readInto(out, message, Math.min(most, left));
        if (written <= 0) {
            throw new EOFException("response message is " + left + " bytes shorter than its length");
        }
        left -= written;
        return written;
    }

    boolean hasTicket() {
        return message instanceof WireMessage wire && wire.hasTicket();
    }

    boolean isComplete() {
        return left == 0 && !prefix.hasRemaining();
    }

    void close() {
        onClose.run();
        MessageStreams.discard(message);
    }
}
