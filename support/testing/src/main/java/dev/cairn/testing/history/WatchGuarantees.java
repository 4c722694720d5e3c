package dev.cairn.testing.history;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks the responses to a watcher against etcd's guarantees for watches.
 *
 * <ul>
 *   <li>Ordered: events arrive in the order of their revisions.
 *   <li>Unique: no event arrives twice, not even after the watcher has resumed.
 *   <li>Atomic: the events of one revision arrive in one response.
 *   <li>Reliable: no event is missing up to the last revision that the watcher has received.
 *   <li>Resumable: a watcher that resumes after the last received revision misses nothing.
 *   <li>Bookmarkable: a progress notice guarantees that everything up to its revision was sent. Its revision is never
 *       lower than that of an earlier event or notice, even if the watcher has resumed at another member.
 *   <li>Previous values are the actual previous values of the key.
 * </ul>
 *
 * <p>Stateless.
 */
public final class WatchGuarantees {
    private WatchGuarantees() {}

    /**
     * A response to one watcher. Immutable.
     *
     * @param revision the revision in the header
     * @param events empty in a progress notice
     */
    public record Told(long revision, List<Event> events) {
        public Told {
            events = List.copyOf(events);
        }

        public boolean isProgress() {
            return events.isEmpty();
        }
    }

    /**
     * One watcher, including all streams on which it has resumed. Immutable.
     *
     * @param end the first key after the range; null for a single key
     * @param from the first revision to watch
     * @param previous whether previous values were requested
     */
    public record Watcher(String key, @Nullable String end, long from, boolean previous, List<Told> told) {
        public Watcher {
            told = List.copyOf(told);
        }

        /** The revision up to which the watcher has received everything. */
        public long toldUpTo() {
            long last = from - 1;
            for (Told one : told) {
                // The header of a response with events may have a later revision, which guarantees nothing.
                last = Math.max(
                        last,
                        one.isProgress()
                                ? one.revision()
                                : one.events().getLast().revision());
            }
            return last;
        }
    }

    /** @return the violations; empty if there are none */
    public static List<String> check(Watcher watcher, Revisions revisions) {
        List<String> wrong = new ArrayList<>();
        long upTo = watcher.from() - 1;
        List<Event> all = new ArrayList<>();
        for (Told told : watcher.told()) {
            if (told.isProgress()) {
                if (told.revision() < upTo) {
                    wrong.add("bookmark: progress at revision " + told.revision() + " after events up to revision "
                            + upTo);
                }
                // Later events must have higher revisions. The comparison at the end finds missing ones.
                upTo = Math.max(upTo, told.revision());
                continue;
            }
            long first = told.events().getFirst().revision();
            if (first <= upTo) {
                wrong.add("order, uniqueness or atomicity: event of revision " + first + " after events up to revision "
                        + upTo + ": " + told);
            }
            long last = first;
            for (Event event : told.events()) {
                if (event.revision() < last) {
                    wrong.add("order: revision " + event.revision() + " after " + last + " in " + told);
                }
                last = Math.max(last, event.revision());
            }
            if (last > told.revision()) {
                wrong.add("header: revision " + told.revision() + " with an event of revision " + last);
            }
            upTo = Math.max(upTo, last);
            all.addAll(told.events());
        }
        List<Event> expected = revisions.events(watcher.key(), watcher.end(), watcher.from(), watcher.toldUpTo());
        if (!watcher.previous()) {
            expected = expected.stream().map(Event::withoutPrevious).toList();
        }
        if (!expected.equals(all)) {
            wrong.add("reliability: " + difference(expected, all));
        }
        return wrong;
    }

    private static String difference(List<Event> expected, List<Event> told) {
        int same = 0;
        while (same < Math.min(expected.size(), told.size())
                && expected.get(same).equals(told.get(same))) {
            same++;
        }
        return "after " + same + " events the watcher received " + (same < told.size() ? told.get(same) : "nothing")
                + ", expected " + (same < expected.size() ? expected.get(same) : "nothing");
    }
}
