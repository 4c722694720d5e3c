package dev.cairn.wal;

/**
 * The format of a write-ahead log segment, and the constants that readers and writers share.
 *
 * <p>Integers outside protobuf are little-endian. A segment is a sequence of frames, followed by the zeros with which
 * it was prepared:
 *
 * <pre>
 *  frame (starts at a multiple of 8)
 *   0                        7  8                     8 + length           multiple of 8
 *  +--------------------------+----------------------------+---------------------+
 *  | length word              | record, length bytes       | padding, 0..7 zeros |
 *  +--------------------------+----------------------------+---------------------+
 *
 *  length word
 *   63        56 55                                                             0
 *  +------------+----------------------------------------------------------------+
 *  | 0 or       |                                                                |
 *  | 0x80 | pad | length of the record without padding                           |
 *  +------------+----------------------------------------------------------------+
 *
 *  record (protobuf walpb.Record)
 *  +------+------+------+-------------------+------+--------+------------------+
 *  | 0x08 | type | 0x10 | crc, varint 1..5  | 0x1a | size   | data             |
 *  +------+------+------+-------------------+------+--------+------------------+
 *                                            \__ absent when there is no data _/
 * </pre>
 *
 * <p>A length word of zero, or the end of the file at a frame boundary, ends the segment.
 *
 * <p><b>Checksum.</b> CRC-32C over the data of all records since the log was created. It is one running value through
 * all segments: each record contains the value after its own data. Type and checksum fields, the frame and the padding
 * are not covered, so decoding is strict instead: only known fields are allowed, each of them once, and all lengths
 * must agree.
 *
 * <p><b>Segments.</b> A segment starts with the running checksum of its predecessor ({@link #TYPE_CRC}, zero in the
 * first segment) and the metadata. The snapshot record (0, 0) follows in the first segment, the hard state in later
 * ones. The name of a segment contains its number and the index of the first entry that it may contain. Frames never
 * cross segments.
 *
 * <p><b>Batches.</b> A batch is data that is saved together: entries first, then at most one hard state. A batch with
 * entries is durable before the next batch with entries is written. Readers use this to distinguish a torn tail from
 * damage.
 */
public final class WalFormat {
    /** When a segment has reached this size, the next batch goes to a new segment. */
    public static final long SEGMENT_BYTES = 64_000_000;

    /** Frames start at multiples of this number. */
    public static final int ALIGNMENT_BYTES = 8;

    /** The size of the length word. */
    public static final int LENGTH_BYTES = 8;

    /** The unit in which a write can be torn: a disk writes this many bytes completely or not at all. */
    public static final int SECTOR_BYTES = 512;

    static final int TYPE_METADATA = 1;
    static final int TYPE_ENTRY = 2;
    static final int TYPE_STATE = 3;
    static final int TYPE_CRC = 4;
    static final int TYPE_SNAPSHOT = 5;

    static final int RECORD_TAG_TYPE = 0x08;
    static final int RECORD_TAG_CRC = 0x10;
    static final int RECORD_TAG_DATA = 0x1a;

    static final int ENTRY_TAG_TYPE = 0x08;
    static final int ENTRY_TAG_TERM = 0x10;
    static final int ENTRY_TAG_INDEX = 0x18;
    static final int ENTRY_TAG_DATA = 0x22;

    /**
     * Tags of a message whose first fields are integers: the three fields of a hard state, and the first two of the
     * metadata.
     */
    static final int TAG_1_VARINT = 0x08;

    static final int TAG_2_VARINT = 0x10;
    static final int TAG_3_VARINT = 0x18;

    /**
     * The maximum size of a record's header, without the size of the data: type tag and type, checksum tag and
     * checksum, data tag.
     */
    static final int RECORD_HEADER_BYTES_MAX = 2 + 1 + 5 + 1;

    /** The maximum size of an encoded 32-bit size. */
    static final int SIZE_BYTES_MAX = 5;

    /** The maximum size of the tags and integers of an entry, including the size of its data. */
    static final int ENTRY_HEADER_BYTES_MAX = 2 + 11 + 11 + 1 + SIZE_BYTES_MAX;

    /** The maximum size of a frame without its data. */
    static final int FRAME_OVERHEAD_BYTES_MAX =
            LENGTH_BYTES + RECORD_HEADER_BYTES_MAX + SIZE_BYTES_MAX + (ALIGNMENT_BYTES - 1);

    /** The maximum size of a record: it must fit into one array while it is decoded. */
    static final int RECORD_BYTES_MAX = Integer.MAX_VALUE - 2 * ALIGNMENT_BYTES;

    /**
     * Terms grow by one with each election. A larger value can only be another number, for example a member id, that
     * was read at the wrong position.
     */
    static final long TERM_MAX = 1L << 48;

    static final String SEGMENT_SUFFIX = ".wal";
    static final String TEMPORARY_SUFFIX = ".tmp";
    static final String BROKEN_SUFFIX = ".broken";

    private static final long LENGTH_MASK = (1L << 56) - 1;
    private static final long PADDED_BIT = 0x80;

    private WalFormat() {}

    /** The number of zeros after a record of this length. */
    static int paddingBytes(long recordBytes) {
        return (int) (-recordBytes & (ALIGNMENT_BYTES - 1));
    }

    /** The length word of a record. */
    static long lengthWord(long recordBytes) {
        int padding = paddingBytes(recordBytes);
        return padding == 0 ? recordBytes : recordBytes | (PADDED_BIT | padding) << 56;
    }

    /** The record length that a length word contains. */
    static long recordBytes(long lengthWord) {
        return lengthWord & LENGTH_MASK;
    }

    static int varintBytes(long value) {
        // Seven bits per byte, and at least one byte.
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }
}
