package dev.cairn.wal;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The running checksum of a log: a CRC-32C that continues from record to record and from segment to segment.
 *
 * <p>Confined to its owner. Continuing a CRC with further data gives the same value as computing it over all data at
 * once. A single {@link CRC32C} that is never reset therefore does the chaining, and uses the processor's CRC
 * instruction.
 *
 * <p><b>Starting in the middle.</b> A reader that starts at a later segment knows only the value so far, and
 * {@code CRC32C} cannot start from a given value. But a CRC over four bytes is a bijection: for each value there are
 * exactly four bytes that produce it from the empty input. {@link #continueFrom} finds these bytes by running the 32
 * steps of the shift register backwards, and adds them to the checksum.
 */
final class ChainedCrc {
    private static final int POLYNOMIAL_REFLECTED = 0x82F63B78;

    private final CRC32C crc = new CRC32C();

    int value() {
        return (int) crc.getValue();
    }

    /** Adds the bytes between position and limit, and sets the position to the limit. */
    void update(ByteBuffer bytes) {
        crc.update(bytes);
    }

    /** Adds bytes of an array. */
    void update(byte[] bytes, int from, int count) {
        crc.update(bytes, from, count);
    }

    /** Continues as if the data so far had this checksum. */
    void continueFrom(int value) {
        crc.reset();
        if (value == 0) {
            return;
        }
        // The register starts with all bits set, and the result is its complement. To undo a step: if the step shifted
        // out a one, it also added the polynomial, so the top bit is set.
        int register = ~value;
        for (int step = 0; step < Integer.SIZE; step++) {
            register = register < 0 ? (register ^ POLYNOMIAL_REFLECTED) << 1 | 1 : register << 1;
        }
        int bytes = ~register;
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            crc.update(bytes >>> shift);
        }
    }
}
