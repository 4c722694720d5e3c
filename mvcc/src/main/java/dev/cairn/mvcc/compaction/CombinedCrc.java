package dev.cairn.mvcc.compaction;

import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.RevisionRecord;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The CRC-32C of a sequence of parts, each given either as bytes or by its own CRC and length. Confined to one thread.
 *
 * <p>A CRC is the remainder of a polynomial over GF(2), so crc(a, b) = crc(a) &middot; x<sup>bits of b</sup> + crc(b).
 * In an {@code int}, the highest bit is the coefficient of x<sup>0</sup>.
 */
public final class CombinedCrc {
    private static final int POLYNOMIAL = 0x82f63b78;

    /** At [i][n]: the factor for n &middot; 256<sup>i</sup> bytes. */
    private static final int[][] FACTORS = Stream.iterate(
                    powersOf(Integer.MIN_VALUE >>> Byte.SIZE), row -> powersOf(multiply(row[255], row[1])))
            .limit(Long.BYTES)
            .toArray(int[][]::new);

    /** The CRC up to and including the last part that was given by its CRC. */
    private int head;

    private long headBytes;
    private final CRC32C tail = new CRC32C();
    private long tailBytes;

    public void update(byte[] bytes) {
        tailBytes += bytes.length;
        tail.update(bytes);
    }

    public void update(ByteBuffer bytes) {
        tailBytes += bytes.remaining();
        tail.update(bytes);
    }

    /** Adds a record of the table {@code rev} as etcd stores it: the revision, and the key-value. */
    public void update(Revision at, ByteBuffer record) {
        ByteBuffer keyValue = RevisionRecord.stored(record);
        update(EtcdRevision.encode(at, RevisionRecord.isTombstone(record)));
        if (CompressedKeyValue.isCompressed(keyValue)) {
            // Decompressing the values would take most of the time.
            combine(CompressedKeyValue.checksum(keyValue), CompressedKeyValue.length(keyValue));
        } else {
            update(keyValue);
        }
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

    public int value() {
        return shift(head, tailBytes) ^ (int) tail.getValue();
    }

    private static int shift(int crc, long bytes) {
        int shifted = crc;
        long rest = bytes;
        for (int i = 0; rest != 0 && shifted != 0; i++, rest >>>= Byte.SIZE) {
            shifted = multiply(shifted, FACTORS[i][(int) rest & 0xff]);
        }
        return shifted;
    }

    private static int[] powersOf(int base) {
        return IntStream.iterate(Integer.MIN_VALUE, power -> multiply(power, base))
                .limit(256)
                .toArray();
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
