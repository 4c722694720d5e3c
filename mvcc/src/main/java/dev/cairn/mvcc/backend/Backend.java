package dev.cairn.mvcc.backend;

import java.util.List;
import java.util.function.LongConsumer;

/**
 * An ordered key-value store with several tables. Thread-safe: any thread may read; at most one write transaction is
 * open at a time.
 *
 * <p>Keys have 1 to {@link #KEY_BYTES_MAX} bytes and are ordered as unsigned bytes; a prefix comes before its
 * extensions. Values may be empty and have no length limit of their own.
 *
 * <p>A reader sees the last state committed before its transaction was opened, regardless of later writes. Readers and
 * the writer do not block each other. However, the pages that a reader can see cannot be reused, so transactions must
 * be short.
 *
 * <p>After {@link #close}, every call throws {@link IllegalStateException}.
 */
public interface Backend extends AutoCloseable {
    int KEY_BYTES_MAX = 511;

    /** Opens a transaction on the latest committed state. Close it on the same thread. */
    ReadTxn read();

    /**
     * Opens the write transaction. The caller must ensure that there is only one; this method does not wait for another
     * one to end.
     */
    WriteTxn write();

    /** The size of all pages in use, in bytes, as of the last commit. Thread-safe and cheap. */
    long sizeInUse();

    /** The part of {@link #sizeInUse()} that these tables take. Thread-safe and cheap. */
    long sizeInUse(List<TableRef> tables);

    /** The size of the file in bytes, free pages included. */
    long sizeOnDisk();

    /** The free space of the disk in bytes; {@link Long#MAX_VALUE} if there is no disk. */
    default long freeDiskBytes() {
        return Long.MAX_VALUE;
    }

    /** Size figures as of the last commit. Thread-safe and cheap. */
    BackendStats stats();

    /**
     * Rewrites the storage without its free pages. The caller excludes writers and {@link #close} meanwhile.
     * Readers continue.
     *
     * @param pace called between two steps with the duration of the last one in nanoseconds; may block, to give other
     *     threads access to the disk
     * @return the previous storage
     * @throws BackendException also when the copy would fill the disk; the storage is then unchanged
     */
    Retired defragment(LongConsumer pace);

    /**
     * Replaces another backend that has the same tables: a later open at its location finds the content of this
     * backend, even if the process crashes during the replacement. The other backend stays usable for its readers until
     * it is closed, but must not be written or defragmented any more.
     *
     * @throws BackendException when the replacement fails; then both must be closed
     */
    void replaceStoreOf(Backend other);

    /** Waits until all readers have closed their transactions, then releases all resources. Idempotent. */
    @Override
    void close();

    /** Opens a backend that has at least the given tables. */
    interface Factory {
        Backend open(List<TableRef> tables);

        /**
         * Opens a backend for a bulk load. Commits need not be durable; only {@link Backend#close} makes them so. If
         * the process crashes before that, the files are unusable.
         */
        default Backend openForLoading(List<TableRef> tables) {
            return open(tables);
        }
    }
}
