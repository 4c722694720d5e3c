package dev.cairn.http2;

import dev.cairn.serving.WireMessage;
import io.grpc.KnownLength;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Functions for encoded messages, which grpc-java's marshallers pass as streams. Stateless. */
final class MessageStreams {
    private static final Logger LOG = LoggerFactory.getLogger(MessageStreams.class);

    private MessageStreams() {}

    /** Returns the message with a length that is known before it is written. */
    static InputStream sized(InputStream message) {
        if (message instanceof KnownLength) {
            return message;
        }
        try (message) {
            return new KnownBytes(message.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static int length(InputStream sized) {
        try {
            return sized.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes at most this many bytes, and returns how many. A {@link WireMessage} needs no copy through an array. */
    static int readInto(ByteBuf frame, InputStream message, int most) throws IOException {
        if (!(message instanceof WireMessage wire)) {
            return frame.writeBytes(message, most);
        }
        frame.ensureWritable(most);
        int written = wire.read(frame.nioBuffer(frame.writerIndex(), most));
        frame.writerIndex(frame.writerIndex() + Math.max(0, written));
        return written;
    }

    /** Closes a message that is not sent. */
    static void discard(InputStream message) {
        try {
            message.close();
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("failed to close response message")
                    .setCause(e)
                    .log();
        }
    }

    private static final class KnownBytes extends ByteArrayInputStream implements KnownLength {
        KnownBytes(byte[] bytes) {
            super(bytes);
        }
    }
}
