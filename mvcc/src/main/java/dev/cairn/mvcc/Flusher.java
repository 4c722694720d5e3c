package dev.cairn.mvcc;

/**
 * The store's background work: writes applied changes to the backend, and removes compacted revisions between flushes.
 * The server runs {@link #doWork} on a dedicated thread. Writes wait for it only when overlay or store are full.
 *
 * <p>Thread-safe, but designed for one thread: {@link #flush} from another thread waits for the current call to end.
 */
public interface Flusher {
    /**
     * Flushes if the interval for this amount of changes is over. Removes one batch of compacted revisions if one is
     * due, and more if compaction is behind.
     *
     * @param nowNanos a monotonic clock, the same in every call
     * @return the number of tasks done; 0 means that the caller may idle
     * @throws StoreFailedException when the backend has failed
     */
    int doWork(long nowNanos);

    /** Whether the last calls of {@link #doWork} have found nothing to flush or to compact, for a second or more. */
    boolean isIdle();

    /**
     * Makes everything up to the last {@code MvccStore.applied} durable before it returns. The apply loop may call it
     * only between two entries.
     *
     * @throws StoreFailedException when the backend has failed
     */
    void flush();

    /** Flushes, and removes the compacted revisions that no reader holds, without pauses. Not for the apply loop. */
    void finishCompactions();

    /** Flushes no longer wait for an open entry, in which a failed apply loop may have ended. Call after its end. */
    void beginClose();

    /** Lets the close leave out its last flush, so that the next start applies the log as after a crash. */
    void abandon();

    /** The last log index whose effects are durable. The store needs no log entries up to this index. */
    long durableIndex();

    /**
     * Changes with each step of a long entry, and of a flush, compaction or defragmentation that this thread runs or
     * waits for. So a thread that is stuck elsewhere does not seem to advance.
     */
    long longWorkSteps(Thread thread);
}
