package dev.cairn.mvcc;

/**
 * Receives measurements of the store, for metrics. Methods are called on the thread that does the work, so
 * implementations must be thread-safe and must not block.
 */
public interface StoreMeter {
    /** Ignores all measurements. */
    StoreMeter NONE = new StoreMeter() {};

    /** A put was applied. {@code bytes} is the size of its key and value. */
    default void onPut(long bytes) {}

    /** The deletion of a key or range was applied, whether or not it deleted keys. */
    default void onDelete() {}

    /** A range was evaluated: for a range request, for a compare, or to read the previous values for a write. */
    default void onRange() {}

    /**
     * A group of several ranges, puts or deletions was evaluated. In a transaction that writes, the compares and the
     * operations are separate groups.
     */
    default void onTxn() {}

    /** The overlay was written to the backend and made durable. */
    default void onCommit(long durationNanos, long operations) {}

    /**
     * The backend transaction of a flush was committed. Its duration is part of the one passed to {@link #onCommit}.
     */
    default void onBackendCommit(long durationNanos) {}

    /** A compaction was scheduled. The duration is the time for which it has blocked writes. */
    default void onCompactionScheduled(long durationNanos) {}

    /** A hash of the whole store was computed. */
    default void onHash(long durationNanos) {}

    /** A hash at a revision was computed. */
    default void onHashKv(long durationNanos) {}

    /** A compaction batch was committed. */
    default void onCompactionStep(long durationNanos, long revisionsRemoved) {}

    /** A compaction was completed. The duration includes the pauses between its batches. */
    default void onCompactionFinished(long revision, long durationNanos, long revisionsRemoved) {}

    /** A defragmentation has started or ended. */
    default void onDefragmenting(boolean underWay) {}

    /** The backend was defragmented. During the blocking part, the overlay was full. */
    default void onDefragment(long durationNanos, long blockingNanos) {}
}
