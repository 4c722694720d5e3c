package dev.cairn.mvcc.backend.lmdb;

import java.util.function.LongConsumer;

/**
 * Decides which parts of the data file to read ahead of a scan. The kernel's own read-ahead is off, because it would
 * fill the page cache with the neighbours of single keys. Without any, a scan waits for the disk at every page.
 *
 * <p>Revisions are mostly in the file in their order. So when a scan has moved a little forward, the following blocks
 * are requested. There is one instance for a file, because long scans consist of many transactions. Thread-safe; scans
 * that run at the same time get less read-ahead.
 */
final class ReadAhead {
    /** Linux reads at least this much of one request. */
    static final int BLOCK_BYTES = 128 << 10;

    static final int BLOCKS_AHEAD = 16;

    private final LongConsumer request;
    private volatile long position;
    private volatile long requested;

    /** @param request starts to read the block at an offset, and does not wait */
    ReadAhead(LongConsumer request) {
        this.request = request;
    }

    /** A scan has reached this offset in the file. */
    void reached(long offset) {
        long block = offset / BLOCK_BYTES;
        long advance = block - position;
        if (advance == 0) {
            return;
        }
        position = block;
        if (Math.abs(advance) > BLOCKS_AHEAD) {
            requested = block;
        } else if (advance > 0) {
            for (long next = Math.max(block, requested + 1); next <= block + BLOCKS_AHEAD; next++) {
                request.accept(next * BLOCK_BYTES);
                requested = next;
            }
        }
    }
}
