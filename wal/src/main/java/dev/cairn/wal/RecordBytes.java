package dev.cairn.wal;

import com.google.protobuf.ByteString;

/**
 * The bytes of one record, read from the front. Confined to its owner; valid until the reader moves to the next record.
 *
 * <p>This is an array with two positions instead of a {@code ByteBuffer}: each start reads thousands of records in code
 * that the JVM still interprets, where reading a byte from a {@code ByteBuffer} costs ten calls.
 */
final class RecordBytes {
    private byte[] array;
    private int at;
    private int end;

    /** Uses the bytes {@code from} to {@code end - 1} of the array, which is not copied. */
    RecordBytes(byte[] array, int from, int end) {
        this.array = array;
        this.at = from;
        this.end = end;
    }

    void set(byte[] other, int from, int to) {
        array = other;
        at = from;
        end = to;
    }

    boolean hasRemaining() {
        return at < end;
    }

    int remaining() {
        return end - at;
    }

    /** The position of the next byte in the array. */
    int position() {
        return at;
    }

    /**
     * @throws IndexOutOfBoundsException at the end of the record
     */
    byte next() {
        if (at >= end) {
            throw new IndexOutOfBoundsException("read past end of record");
        }
        return array[at++];
    }

    /**
     * Reads an integer of up to ten bytes. Returns -1, which no caller accepts, if it is longer or the record ends
     * before it.
     */
    long varint() {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && at < end; shift += 7) {
            byte next = array[at++];
            value |= (long) (next & 0x7f) << shift;
            if (next >= 0) {
                return value;
            }
        }
        return -1;
    }

    /** Reads a copy of the next bytes. The record must contain that many. */
    ByteString take(int bytes) {
        ByteString taken = ByteString.copyFrom(array, at, bytes);
        at += bytes;
        return taken;
    }

    /** Skips bytes. The record must contain that many. */
    void skip(int bytes) {
        at += bytes;
    }

    /** Adds the remaining bytes to a checksum without reading them. */
    void addTo(ChainedCrc crc) {
        crc.update(array, at, end - at);
    }
}
