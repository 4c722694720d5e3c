package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The store's history in revision order. Read by watchers that start at an old revision or have fallen behind.
 * Thread-safe.
 */
public interface RevisionLog {
    /** The newest revision that is visible to readers. All events up to it can be read here. */
    long currentRevision();

    /** The revision below which the history was removed; -1 if there was no compaction. */
    long compactedRevision();

    /**
     * Passes the events from revision {@code from} up to at most {@link #currentRevision()} to the sink, in order.
     * Stops at the end of a revision once it has passed on at least {@code maxEvents} events or {@code maxBytes} bytes
     * of encoded key-values.
     *
     * @return the first revision that was not read; {@code currentRevision() + 1} if there are no more events
     * @throws KvException COMPACTED when {@code from} is below the compacted revision. Also within a revision, after
     *     some events were passed on, if the store was replaced meanwhile; that revision may still exist
     */
    long read(long from, int maxEvents, long maxBytes, EventSink sink) throws KvException;

    /** The encoded {@code mvccpb.KeyValue} written at exactly this revision; null if it was compacted. */
    @Nullable
    ByteString keyValueAt(Revision revision);

    /** The length of {@link #keyValueAt}; 0 if there is none. */
    default int keyValueBytesAt(Revision revision) {
        ByteString keyValue = keyValueAt(revision);
        return keyValue == null ? 0 : keyValue.size();
    }

    /**
     * Holds the history from a revision on. Close the result: compaction waits for it.
     *
     * @throws KvException COMPACTED when the revision is below the compacted one
     */
    HeldHistory hold(long revision, HistoryHolder holder) throws KvException;

    /** Receives events in revision order. */
    interface EventSink {
        void accept(Event event);

        /** Whether the events of a key are needed. Asked some time before they are passed on; must not use the log. */
        default boolean wants(ByteString key) {
            return true;
        }

        /** Takes the place of {@link #accept} for an event that was not read because its key was not wanted. */
        default void skip(long revision) {}
    }
}
