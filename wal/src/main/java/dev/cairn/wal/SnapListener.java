package dev.cairn.wal;

/** Receives events when snapshots are written, for metrics. Called on the thread that writes; must not block. */
public interface SnapListener {
    /** Ignores all events. */
    SnapListener NONE = new SnapListener() {};

    /** A snapshot was encoded. */
    default void snapshotEncoded(long nanos) {}

    /** The bytes of a snapshot are durable. */
    default void snapshotSynced(long nanos) {}

    /** A snapshot was saved; the time includes all steps. */
    default void snapshotSaved(long nanos) {}
}
