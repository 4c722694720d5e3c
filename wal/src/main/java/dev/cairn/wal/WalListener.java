package dev.cairn.wal;

/**
 * Receives events from the log. They are used for metrics, for the warning about a slow disk, and for fault injection.
 * Called on the thread that writes the log, so an implementation must not block on it.
 */
public interface WalListener {
    /** Ignores all events. */
    WalListener NONE = new WalListener() {};

    /** Bytes were passed to the operating system, including padding. */
    default void written(long bytes, long nanos) {}

    /** A batch is about to be synced. */
    default void beforeSync() {}

    /** A batch is durable. */
    default void synced(long nanos) {}

    /** The log continues in a new segment. */
    default void segmentStarted(String fileName) {}
}
