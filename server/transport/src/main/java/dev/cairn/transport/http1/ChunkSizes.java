package dev.cairn.transport.http1;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the lines with the sizes of a body's chunks before Netty reads them, by Go's rules. Netty 4.2.17 ends a size
 * at any control character, where a proxy in front may read another size. Confined to one body.
 */
final class ChunkSizes {
    private static final Pattern LINE = Pattern.compile("0*([0-9a-fA-F]{1,8})[ \t]*(?:;[\t -~\\x80-\\xff]*)?\r\n");
    private static final int LINE_BYTES_MAX = 4096;

    /** Each chunk may have this many bytes of framing, and twice its size. */
    private static final int FRAMING_BYTES = 16;

    private static final int EXCESS_BYTES_MAX = 16 << 10;

    enum Verdict {
        VALID,
        INCOMPLETE,
        MALFORMED
    }

    private long bytesBeforeLine;
    private long excessBytes;

    /** Checks the line at the start of the buffer, if one is due. Consumes nothing. */
    Verdict check(ByteBuf in) {
        if (bytesBeforeLine > 0) {
            return Verdict.VALID;
        }
        int length = in.bytesBefore(Math.min(in.readableBytes(), LINE_BYTES_MAX), (byte) '\n') + 1;
        if (length == 0) {
            return in.readableBytes() < LINE_BYTES_MAX ? Verdict.INCOMPLETE : Verdict.MALFORMED;
        }
        Matcher line = LINE.matcher(in.toString(in.readerIndex(), length, StandardCharsets.ISO_8859_1));
        if (!line.matches()) {
            return Verdict.MALFORMED;
        }
        long size = Long.parseLong(line.group(1), 16);
        excessBytes = Math.max(0, excessBytes + length - FRAMING_BYTES - 2 * size);
        // Only trailers follow the last chunk.
        bytesBeforeLine = size == 0 ? Long.MAX_VALUE : length + size + "\r\n".length();
        return excessBytes > EXCESS_BYTES_MAX ? Verdict.MALFORMED : Verdict.VALID;
    }

    /** The decoder has consumed this many bytes. */
    void consumed(int bytes) {
        bytesBeforeLine -= bytes;
    }
}
