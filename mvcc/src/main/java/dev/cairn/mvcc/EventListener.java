package dev.cairn.mvcc;

import java.util.List;

/** Receives the changes of the store. */
public interface EventListener {
    /**
     * All events of one main revision, in order. Called on the apply loop, once for each revision and in revision
     * order, after the revision has become visible to readers. Must not block.
     */
    void onEvents(long mainRevision, List<Event> events);

    /**
     * Called instead of {@link #onEvents} for a revision with too many events to be kept in memory.
     * {@link RevisionLog#read} returns them.
     */
    default void onLongRevision(long mainRevision) {}
}
