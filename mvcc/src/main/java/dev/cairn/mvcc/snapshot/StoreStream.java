package dev.cairn.mvcc.snapshot;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The format in which one member sends its store to another: the small tables, and then the revisions as they are
 * stored. The receiver builds its own index, so no page of the sender reaches it. Integers are big-endian. Stateless.
 *
 * <pre>
 * stream   "cairn-s1" | frames
 * frame    kind 1 | key length 4 | value length 4 | key | value | checksum 4
 *
 * kind         key          value
 * BUCKET       its name     empty; the pairs that follow belong to it
 * PAIR         the key      the value
 * DICTIONARY   its id 8     its content; the compressed key-values that follow need it
 * REVISION     as in etcd   the key-value, compressed or not
 * END          empty        the hash of the content 8, if the sender has one
 * </pre>
 *
 * <p>The checksum is the CRC-32C of the frame's number in the stream, in 8 bytes, and of the frame before the checksum.
 * So a frame that is lost or repeated is noticed too. Members keep a stream on disk until they have installed it.
 */
public final class StoreStream {
    /** A database of etcd begins with zeros. */
    static final long MAGIC = ByteBuffer.wrap("cairn-s1".getBytes(US_ASCII)).getLong();

    static final byte BUCKET = 1;
    static final byte PAIR = 2;
    static final byte DICTIONARY = 3;
    static final byte REVISION = 4;
    static final byte END = 5;

    static final int HEAD_BYTES = 1 + 2 * Integer.BYTES;
    static final int CHECKSUM_BYTES = Integer.BYTES;

    private StoreStream() {}

    /** Whether these bytes begin a stream. Does not move the buffer. */
    public static boolean isAtStart(ByteBuffer bytes) {
        return bytes.remaining() >= Long.BYTES && bytes.getLong(bytes.position()) == MAGIC;
    }

    /** Whether a received file is a stream, and no database of etcd. */
    public static boolean isFile(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return isAtStart(ByteBuffer.wrap(in.readNBytes(Long.BYTES)));
        }
    }

    /** Does not move the parts. */
    static int checksum(long number, ByteBuffer... parts) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
        for (ByteBuffer part : parts) {
            crc.update(part.duplicate());
        }
        return (int) crc.getValue();
    }
}
