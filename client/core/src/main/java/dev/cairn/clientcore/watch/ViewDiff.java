package dev.cairn.clientcore.watch;

import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyCache.View;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Keys;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a cache that one reader has not seen yet. However slow the reader is, this holds only the view that it
 * has seen last, and keys of that view or of the latest one. Confined to one thread.
 */
public final class ViewDiff {
    private @Nullable View reported;

    /** The keys that may differ; null if any may. */
    private @Nullable Set<String> touched;

    /** @param events the events that have led to this view; empty if they are not known */
    public void note(View latest, List<Event> events) {
        if (events.isEmpty() || touched == null || reported == null) {
            touched = null;
            return;
        }
        for (Event event : events) {
            if (latest.get(event.key()).isPresent() || reported.get(event.key()).isPresent()) {
                touched.add(event.key());
            } else {
                touched.remove(event.key());
            }
        }
    }

    /** Returns the first update in any case, and later updates only if a key differs. */
    public Optional<KeyCache.Update> take(View latest) {
        boolean first = reported == null;
        List<Event> events = merge(candidatesIn(reported), candidatesIn(latest), latest.revision());
        reported = latest;
        touched = new TreeSet<>(Keys::compare);
        return first || !events.isEmpty() ? Optional.of(new KeyCache.Update(latest, events)) : Optional.empty();
    }

    private Queue<KeyValue> candidatesIn(@Nullable View view) {
        if (view == null) {
            return new ArrayDeque<>();
        }
        return new ArrayDeque<>(
                touched == null
                        ? view.keyValues().values()
                        : touched.stream()
                                .flatMap(key -> view.get(key).stream())
                                .toList());
    }

    /** Both queues are in the order of their keys. */
    private static List<Event> merge(Queue<KeyValue> before, Queue<KeyValue> after, long revision) {
        List<Event> events = new ArrayList<>();
        while (!before.isEmpty() || !after.isEmpty()) {
            int order = before.isEmpty()
                    ? 1
                    : after.isEmpty()
                            ? -1
                            : Keys.compare(
                                    before.element().key(), after.element().key());
            Optional<KeyValue> previous = order <= 0 ? Optional.of(before.remove()) : Optional.empty();
            Optional<KeyValue> current = order >= 0 ? Optional.of(after.remove()) : Optional.empty();
            if (!current.equals(previous)) {
                String key = current.or(() -> previous).orElseThrow().key();
                events.add(new Event(key, current.map(KeyValue::modRevision).orElse(revision), current, previous));
            }
        }
        return events;
    }
}
