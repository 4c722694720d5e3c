package dev.cairn.mvcc.accounting;

import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The bytes of history of one prefix, by the block of revisions that has added them. A compaction drops whole blocks,
 * and has to read the revisions of one block at most. Holds one number for each block since the last compaction in
 * which the prefix was changed. Confined to the apply loop, except for {@link #bytes}.
 */
final class HistoryCounter {
    private static final long BLOCK_REVISIONS = 1 << 14;

    private final NavigableMap<Long, Long> blocks = new TreeMap<>();
    private final AtomicLong bytes = new AtomicLong();

    /** The first revision in the block of this one. */
    static long blockOf(long revision) {
        return revision - revision % BLOCK_REVISIONS;
    }

    long bytes() {
        return bytes.get();
    }

    /** @param more negative for history that a compaction takes away */
    void add(long revision, long more) {
        if (more != 0) {
            blocks.merge(blockOf(revision), more, Long::sum);
            bytes.addAndGet(more);
        }
    }

    /** Drops the earlier blocks, and returns whether the block of this revision has history. */
    boolean dropBlocksBefore(long revision) {
        long kept = blockOf(revision);
        while (!blocks.isEmpty() && blocks.firstKey() < kept) {
            bytes.addAndGet(-blocks.pollFirstEntry().getValue());
        }
        return blocks.containsKey(kept);
    }
}
