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
     * The next events of a revision that has too many to be kept in memory. The revision is not visible to readers yet.
     * Must not block.
     */
    default void onPart(long mainRevision, List<Event> events) {}

    /**
     * Called instead of {@link #onEvents} for such a revision, after {@link #onPart} has had all its events.
     * {@link RevisionLog#read} returns them.
     */
    default void onLongRevision(long mainRevision) {}

    /** The revision has advanced without events. */
    default void onRestore() {}
}
