package dev.cairn.client;

import java.util.List;

/**
 * An item of {@link EtcdClient#changes}.
 *
 * @param revision all events up to this revision have now been reported, so another watch can resume after it
 * @param events the events of this revision; empty in a {@linkplain WatchQuery#progressEvery report of progress}
 */
public record Changes(long revision, List<Event> events) {
    /** Copies the list. */
    public Changes {
        events = List.copyOf(events);
    }
}
