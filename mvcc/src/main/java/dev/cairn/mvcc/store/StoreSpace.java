package dev.cairn.mvcc.store;

import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.StoreSizes;
import dev.cairn.mvcc.backend.BackendStats;

/** The sizes of the store, and the ways to free space that need no log entry. Thread-safe. */
public interface StoreSpace {
    /** Size figures of the backend, for metrics. */
    BackendStats backendStats();

    /** The estimated memory taken by changes that are not flushed yet, in bytes. */
    long overlayBytes();

    /** The memory of the overlay, and that which is set aside for the index and the journal. */
    long memoryBytes();

    /** The size of the overlay, in bytes, above which writes wait for the flusher. */
    long overlayBytesMax();

    /**
     * The size that counts against the quota, in bytes: the pages in use after the last flush, the changes that
     * are not flushed yet, and {@link #savedBytes}. Values count with their full length, as they do in a snapshot.
     * The {@link #overheadBytes} do not count, because etcd's data must fit under the same quota.
     */
    long sizeInUse();

    /** The size that the file would have without compression and overhead, and with the unflushed changes. */
    long totalSize();

    /** {@link #totalSize} and {@link #sizeInUse} of one moment. As in etcd, the first is never below the second. */
    StoreSizes sizes();

    /**
     * What counts against the quota: {@link #sizeInUse} without the tombstones of the compacted revision. Only a later
     * revision can free them, so a store that they fill must still accept writes.
     */
    long chargedBytes();

    /** What the backend's file has and etcd's does not: the key index, and the padding of long records. */
    long overheadBytes();

    /** The size of the backend's file, with its free pages and without the {@link #overheadBytes}. */
    long fileBytesWithoutOverhead();

    /** Whether history is compacted but not yet removed. */
    boolean isCompacting();

    /** Whether a compaction waits for a reader that needs what it would remove. */
    boolean compactionWaitsForReader();

    /** Gives up the readers of this kind that delay a compaction, and returns their number. */
    int dropReaders(HistoryHolder holder);

    /** The highest revision up to which a compaction need not wait for a reader of this kind. */
    long compactableDespite(HistoryHolder holder);

    /** The number of responses and watchers that were given up for room. */
    long droppedReaders();

    /** Whether a caller waits for the end of a compaction. */
    boolean isCompactionAwaited();

    /** By how many bytes compression shortens the stored values. */
    long savedBytes();

    /** The size of the free pages in the backend's file, in bytes. */
    long freeBytes();

    /** The size of the backend's file in bytes. */
    long sizeOnDisk();

    /**
     * Compresses all values again, and copies the backend without its free pages. Requests are served meanwhile. The
     * flusher waits for the copy, so applied changes accumulate in memory, up to the overlay's limit.
     */
    void defragment();

    /** As {@link #defragment}, but compresses nothing again. So the file stops growing at once. */
    void reclaimFreePages();
}
