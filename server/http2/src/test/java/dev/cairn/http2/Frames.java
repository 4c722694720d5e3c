package dev.cairn.http2;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Encodes the frames and header blocks of a client. */
final class Frames {
    private Frames() {}

    /** Returns the header of a frame. */
    static byte[] head(int length, int type, int flags, int stream) {
        return new byte[] {
            (byte) (length >> 16),
            (byte) (length >> 8),
            (byte) length,
            (byte) type,
            (byte) flags,
            (byte) (stream >> 24),
            (byte) (stream >> 16),
            (byte) (stream >> 8),
            (byte) stream
        };
    }

    /** Returns the header block of a call; {@code more} holds further names and values. */
    static byte[] block(String path, String... more) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        // POST and http, as indexes into the static table.
        block.write(0x83);
        block.write(0x86);
        literal(block, ":path", path);
        literal(block, "content-type", "application/grpc");
        for (int i = 0; i < more.length; i += 2) {
            literal(block, more[i], more[i + 1]);
        }
        return block.toByteArray();
    }

    /** Returns the header block of a request that is not a gRPC call. */
    static byte[] page(String method, String path, String... more) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        block.write(0x87);
        literal(block, ":method", method);
        literal(block, ":path", path);
        literal(block, ":authority", "pages.example");
        for (int i = 0; i < more.length; i += 2) {
            literal(block, more[i], more[i + 1]);
        }
        return block.toByteArray();
    }

    private static void literal(ByteArrayOutputStream block, String name, String value) {
        block.write(0);
        block.write(name.length());
        block.writeBytes(name.getBytes(StandardCharsets.US_ASCII));
        block.write(value.length());
        block.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }

    /** Returns a message of this many zero bytes with its gRPC prefix. */
    static byte[] message(int length) {
        byte[] message = new byte[MessageDeframer.PREFIX_BYTES + length];
        ByteBuffer.wrap(message).put((byte) 0).putInt(length);
        return message;
    }
}
