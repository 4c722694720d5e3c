package dev.cairn.peers;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;

/**
 * Frames the chunks of an HTTP response in the buffer that holds their data. Netty's encoder writes three buffers for
 * each chunk, which TLS then joins again; for a short Raft message that costs as much as the system call. Stateless.
 */
final class HttpChunks {
    private static final int CRLF = '\r' << 8 | '\n';

    /** Room for the longest size in hexadecimal digits, and the end of its line. */
    private static final int HEAD_BYTES = 2 * Integer.BYTES + Short.BYTES;

    private HttpChunks() {}

    /** Returns an empty buffer for the data of a chunk, with room for the head before it. */
    static ByteBuf begin(ByteBufAllocator allocator, int capacity) {
        return allocator.ioBuffer(capacity).setIndex(HEAD_BYTES, HEAD_BYTES);
    }

    /** Turns a buffer from {@link #begin} into a chunk. It must have data, because an empty chunk ends the response. */
    static ByteBuf finish(ByteBuf data) {
        int start = data.readerIndex() - Short.BYTES;
        data.setShort(start, CRLF);
        for (int size = data.readableBytes(); size != 0; size >>>= 4) {
            data.setByte(--start, Character.forDigit(size & 0xf, 16));
        }
        return data.readerIndex(start).writeShort(CRLF);
    }

    /** The chunk that ends the response. */
    static ByteBuf last() {
        return Unpooled.copiedBuffer("0\r\n\r\n", StandardCharsets.US_ASCII);
    }
}
