package dev.cairn.mvcc.format;

import java.nio.ByteBuffer;

/** Integers in protobuf's varint encoding: seven bits per byte, lowest first. Stateless. */
public final class Varint {
    private Varint() {}

    /** Writes up to ten bytes. Returns the offset after the last one. */
    public static int put(byte[] to, int offset, long number) {
        int at = offset;
        long left = number;
        for (; (left & ~0x7fL) != 0; left >>>= 7) {
            to[at++] = (byte) (left | 0x80);
        }
        to[at++] = (byte) left;
        return at;
    }

    static void put(ByteBuffer to, long number) {
        long left = number;
        for (; (left & ~0x7fL) != 0; left >>>= 7) {
            to.put((byte) (left | 0x80));
        }
        to.put((byte) left);
    }

    /** The number of bytes that the encoded number takes. */
    static int bytes(long number) {
        return (Long.SIZE + 6 - Long.numberOfLeadingZeros(number | 1)) / 7;
    }

    /** The number that begins at the offset. */
    static long at(ByteBuffer from, int offset) {
        long number = 0;
        int at = offset;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = from.get(at++);
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                break;
            }
        }
        return number;
    }
}
