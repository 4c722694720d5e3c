package dev.cairn.proxy.rpc;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * Joins the fragments of one watch on the members into whole revisions. The proxy asks for fragments because one
 * response could otherwise be larger than its memory. Only the last revision of a fragment is held, since it may
 * continue in the next one. Not thread-safe.
 *
 * <p>A revision that exceeds the memory first loses its previous values, which most watchers do not need.
 */
final class Fragments {
    /** What a fragment has led to. */
    sealed interface Outcome {}

    /**
     * The revisions that are complete now; there may be none.
     *
     * @param withPrevious false if the previous values of the first revision were dropped
     */
    record Revisions(List<Event> events, boolean withPrevious) implements Outcome {}

    /** The incomplete revision was dropped, and the watch cannot continue. */
    enum Overflow implements Outcome {
        /** The revision will never fit. */
        TOO_LARGE,
        /** The revision may fit when other watches have completed theirs. */
        NO_ROOM_NOW
    }

    /** The objects of one decoded event. */
    static final int EVENT_OVERHEAD_BYTES = 200;

    private final MemoryAccount memory;
    private final long bytesMax;
    private List<Event> held = new ArrayList<>();
    private long bytes;
    private boolean withPrevious = true;

    /** @param memory the account for responses, because clients that do not read may keep that for events full */
    Fragments(MemoryAccount memory) {
        this.bytesMax = memory.limit() / 4;
        this.memory = memory;
    }

    /** @param response has at least one event */
    Outcome add(WatchResponse response) {
        List<Event> events = response.getEventsList();
        int end = events.size();
        if (response.getFragment()) {
            long last = revision(events.get(end - 1));
            while (end > 0 && revision(events.get(end - 1)) == last) {
                end--;
            }
        }
        Revisions complete = new Revisions(List.of(), true);
        if (end > 0 || !held.isEmpty() && revision(held.getFirst()) != revision(events.getFirst())) {
            List<Event> whole = held;
            whole.addAll(events.subList(0, end));
            complete = new Revisions(whole, withPrevious);
            clear();
        }
        hold(events.subList(end, events.size()));
        if (bytes > bytesMax && withPrevious) {
            List<Event> again = held;
            clear();
            withPrevious = false;
            hold(again);
        }
        if (bytes == 0 || (bytes <= bytesMax && memory.used() <= memory.limit())) {
            return complete;
        }
        Overflow overflow = bytes > bytesMax ? Overflow.TOO_LARGE : Overflow.NO_ROOM_NOW;
        clear();
        return overflow;
    }

    private void hold(List<Event> events) {
        long added = 0;
        for (Event event : events) {
            Event kept = withPrevious ? event : event.toBuilder().clearPrevKv().build();
            held.add(kept);
            added += kept.getSerializedSize() + EVENT_OVERHEAD_BYTES;
        }
        bytes += added;
        memory.take(added);
    }

    /** Drops the incomplete revision. */
    void clear() {
        memory.release(bytes);
        held = new ArrayList<>();
        bytes = 0;
        withPrevious = true;
    }

    private static long revision(Event event) {
        return event.getKv().getModRevision();
    }
}
