package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import java.util.zip.CRC32C;

/** The functions from which the hash of a member's state is built. Stored data and peers rely on them. Stateless. */
public final class Checksums {
    private Checksums() {}

    public static int crc32c(ByteString bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.asReadOnlyByteBuffer());
        return (int) crc.getValue();
    }

    /**
     * Extends a hash by a number, with the finalizer of SplitMix64. A CRC is linear, so without this step the
     * differences of two records could cancel out in their sum.
     */
    public static long mix(long hash, long number) {
        long bits = hash * 0x9e3779b97f4a7c15L + number + 1;
        bits = (bits ^ bits >>> 30) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ bits >>> 27) * 0x94d049bb133111ebL;
        return bits ^ bits >>> 31;
    }

    /** Extends a hash by the checksum of some bytes. */
    public static long mix(long hash, ByteString bytes) {
        return mix(hash, crc32c(bytes));
    }
}
