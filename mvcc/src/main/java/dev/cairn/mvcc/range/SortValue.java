package dev.cairn.mvcc.range;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * What a sort keeps in memory of the field by which it sorts. Immutable.
 *
 * <p>A value is described relative to another one, the pivot: on which side of the pivot it is, how long their common
 * prefix is, and the bytes after that prefix. So the bytes that all documents begin with take no room. Only
 * descriptions with the same pivot can be compared.
 */
final class SortValue {
    private static final byte[] NO_BYTES = {};

    private final long rank;
    private final byte[] window;

    private SortValue(long rank, byte[] window) {
        this.rank = rank;
        this.window = window;
    }

    static SortValue of(long number) {
        return new SortValue(number, NO_BYTES);
    }

    /** Keeps at most {@code windowBytes} bytes of the value. Does not move the buffers. */
    static SortValue of(ByteBuffer value, ByteBuffer pivot, int windowBytes) {
        int common = value.mismatch(pivot);
        if (common < 0) {
            return of(0);
        }
        byte[] window = new byte[Math.min(windowBytes, value.remaining() - common)];
        value.get(value.position() + common, window);
        boolean below = window.length == 0
                || (common < pivot.remaining()
                        && Byte.compareUnsigned(window[0], pivot.get(pivot.position() + common)) < 0);
        // On both sides, a value is the closer to the pivot the longer their common prefix is.
        long distance = Integer.MAX_VALUE - common;
        return new SortValue(below ? -distance : distance, window);
    }

    int bytes() {
        return window.length;
    }

    /** The order of the values, or 0 if they are equal as far as they are kept. */
    int compare(SortValue other) {
        return rank != other.rank ? Long.compare(rank, other.rank) : Arrays.compareUnsigned(window, other.window);
    }
}
