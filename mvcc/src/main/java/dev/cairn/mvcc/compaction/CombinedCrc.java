package dev.cairn.mvcc.compaction;

import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * The CRC-32C of a sequence of parts, each given either as bytes or by its own CRC and length. Confined to one thread.
 *
 * <p>A CRC is the remainder of a polynomial over GF(2), so crc(a, b) = crc(a) &middot; x<sup>bits of b</sup> + crc(b).
 * In an {@code int}, the highest bit is the coefficient of x<sup>0</sup>.
 */
final class CombinedCrc {
    private static final int POLYNOMIAL = 0x82f63b78;

    /** At index i: the factor for 2<sup>i</sup> bytes. */
    private static final int[] FACTORS = IntStream.iterate(Integer.MIN_VALUE >>> Byte.SIZE, x -> multiply(x, x))
            .limit(Long.SIZE)
            .toArray();

    /** The CRC up to and including the last part that was given by its CRC. */
    private int head;

    private long headBytes;
    private final CRC32C tail = new CRC32C();
    private long tailBytes;

    void update(byte[] bytes) {
        tailBytes += bytes.length;
        tail.update(bytes);
    }

    void update(ByteBuffer bytes) {
        tailBytes += bytes.remaining();
        tail.update(bytes);
    }

    /** Adds a part by its CRC and length. */
    void combine(int crc, long bytes) {
        head = shift(value(), bytes) ^ crc;
        headBytes += tailBytes + bytes;
        tail.reset();
        tailBytes = 0;
    }

    /** The length of all parts. */
    long bytes() {
        return headBytes + tailBytes;
    }

    int value() {
        return shift(head, tailBytes) ^ (int) tail.getValue();
    }

    private static int shift(int crc, long bytes) {
        int shifted = crc;
        for (long bits = bytes; bits != 0; bits &= bits - 1) {
            shifted = multiply(shifted, FACTORS[Long.numberOfTrailingZeros(bits)]);
        }
        return shifted;
    }

    private static int multiply(int a, int b) {
        int product = 0;
        int term = b;
        for (int rest = a; rest != 0; rest <<= 1) {
            product ^= term & (rest >> (Integer.SIZE - 1));
            term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
        }
        return product;
    }
}
