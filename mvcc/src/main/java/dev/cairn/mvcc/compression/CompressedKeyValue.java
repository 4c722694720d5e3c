package dev.cairn.mvcc.compression;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The format of an encoded {@code mvccpb.KeyValue} whose value is compressed. Integers are big-endian. All methods take
 * a buffer that is positioned at the key-value, and do not move it.
 *
 * <pre>
 * marker 1 | dictionary 8 | checksum 4 | length 4 | value offset 4 | fields length 4 | fields | frame
 *
 * marker        0, with which no protobuf message begins
 * dictionary    the id of a {@link Dictionary}
 * checksum      CRC-32C of the original key-value
 * length        of the original key-value
 * value offset  where the value field was cut out of the original
 * fields        the original without its value field, which is a valid message
 * frame         the value field with its tag and length, as a Zstandard frame
 * </pre>
 *
 * <p>So key, revisions, length and checksum are available without decompression.
 */
public final class CompressedKeyValue {
    private static final byte MARKER = 0;
    private static final int DICTIONARY_AT = 1;
    private static final int CHECKSUM_AT = DICTIONARY_AT + Long.BYTES;
    private static final int LENGTH_AT = CHECKSUM_AT + Integer.BYTES;
    private static final int VALUE_OFFSET_AT = LENGTH_AT + Integer.BYTES;
    private static final int FIELDS_LENGTH_AT = VALUE_OFFSET_AT + Integer.BYTES;
    static final int HEADER_BYTES = FIELDS_LENGTH_AT + Integer.BYTES;

    private CompressedKeyValue() {}

    /** Writes everything before the frame. The original starts at 0, and has its value field between the offsets. */
    static void putHead(ByteBuffer to, long dictionary, ByteBuffer original, int valueStart, int valueEnd) {
        int length = original.remaining();
        to.put(MARKER).putLong(dictionary).putInt(crc(original));
        to.putInt(length).putInt(valueStart).putInt(length - (valueEnd - valueStart));
        to.put(original.slice(0, valueStart)).put(original.slice(valueEnd, length - valueEnd));
    }

    /** The CRC-32C of a key-value that is not compressed. */
    public static int crc(ByteBuffer original) {
        CRC32C crc = new CRC32C();
        crc.update(original.duplicate());
        return (int) crc.getValue();
    }

    public static boolean isCompressed(ByteBuffer stored) {
        return stored.hasRemaining() && stored.get(stored.position()) == MARKER;
    }

    /** The original length of a key-value, whether it is compressed or not. */
    public static int length(ByteBuffer stored) {
        return isCompressed(stored) ? stored.getInt(stored.position() + LENGTH_AT) : stored.remaining();
    }

    /** A message with all fields of a key-value, except for its value if that is compressed. */
    public static ByteBuffer fields(ByteBuffer stored) {
        return isCompressed(stored) ? stored.slice(stored.position() + HEADER_BYTES, fieldsLength(stored)) : stored;
    }

    public static long dictionary(ByteBuffer compressed) {
        return compressed.getLong(compressed.position() + DICTIONARY_AT);
    }

    public static int checksum(ByteBuffer compressed) {
        return compressed.getInt(compressed.position() + CHECKSUM_AT);
    }

    /** By how much the original is longer; always positive. */
    public static int savedBytes(ByteBuffer compressed) {
        return length(compressed) - compressed.remaining();
    }

    static int valueOffset(ByteBuffer compressed) {
        return compressed.getInt(compressed.position() + VALUE_OFFSET_AT);
    }

    static ByteBuffer frame(ByteBuffer compressed) {
        int start = compressed.position() + HEADER_BYTES + fieldsLength(compressed);
        return compressed.slice(start, compressed.limit() - start);
    }

    private static int fieldsLength(ByteBuffer compressed) {
        return compressed.getInt(compressed.position() + FIELDS_LENGTH_AT);
    }
}
