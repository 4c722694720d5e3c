package dev.cairn.testing.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks everything that the clients of one cluster have recorded since its first revision. Stateless. */
public final class HistoryCheck {
    private static final int SHOWN_MAX = 12;

    private HistoryCheck() {}

    /**
     * A serializable read, which may return an old revision. Immutable.
     *
     * @param revision the revision in the response
     */
    public record LateRead(Request.Range request, long revision, List<KeyValue> found) {
        public LateRead {
            found = List.copyOf(found);
        }
    }

    /**
     * Finds an order for the requests, and compares the serializable reads and the events of the watchers with it.
     *
     * @param history all requests; expired leases as revocations with unknown outcome
     * @param watchers watchers that must have received all events
     * @param ended watchers that ended earlier
     * @return the violation; null if there is none
     */
    public static @Nullable String check(
            Collection<Operation> history,
            Collection<LateRead> lateReads,
            Collection<WatchGuarantees.Watcher> watchers,
            Collection<WatchGuarantees.Watcher> ended) {
        List<Event> seen = new ArrayList<>();
        Stream.concat(watchers.stream(), ended.stream())
                .filter(watcher -> watcher.end() != null)
                .forEach(watcher -> watcher.told().forEach(told -> seen.addAll(told.events())));
        Linearizability.Verdict verdict = Linearizability.check(history, seen);
        if (!verdict.holds()) {
            Set<Operation> placed = new HashSet<>(verdict.order());
            return verdict.violation()
                    + history.stream()
                            .filter(operation -> !operation.isUnknown() && !placed.contains(operation))
                            .sorted(Comparator.comparingLong(Operation::calledAt))
                            .limit(SHOWN_MAX)
                            .map(String::valueOf)
                            .collect(Collectors.joining(
                                    "\n  ", "\nfirst operations that do not fit into the order:\n  ", ""));
        }
        String wrong = check(Revisions.of(verdict.order()), lateReads, watchers, ended);
        if (wrong == null) {
            return null;
        }
        // If some outcomes are unknown, the responses may allow several orders. Search again among those that agree
        // with all observations.
        List<WatchGuarantees.Watcher> observers =
                Stream.concat(watchers.stream(), ended.stream()).toList();
        Linearizability.Verdict other =
                Linearizability.check(history, seen, new ObservedRevisions(lateReads, observers));
        return other.holds() ? check(Revisions.of(other.order()), lateReads, watchers, ended) : wrong;
    }

    private static @Nullable String check(
            Revisions revisions,
            Collection<LateRead> lateReads,
            Collection<WatchGuarantees.Watcher> watchers,
            Collection<WatchGuarantees.Watcher> ended) {
        for (LateRead read : lateReads) {
            String wrong = revisions.checkRead(read.request(), read.revision(), read.found());
            if (wrong != null) {
                return "serializable read: " + wrong;
            }
        }
        for (WatchGuarantees.Watcher watcher :
                Stream.concat(watchers.stream(), ended.stream()).toList()) {
            List<String> wrong = WatchGuarantees.check(watcher, revisions);
            if (!wrong.isEmpty()) {
                return "watch of " + watcher.key() + ": " + wrong;
            }
        }
        for (WatchGuarantees.Watcher watcher : watchers) {
            List<Event> missing =
                    revisions.events(watcher.key(), watcher.end(), watcher.toldUpTo() + 1, revisions.newest());
            if (!missing.isEmpty()) {
                return "watch of " + watcher.key() + ": missing event " + missing.getFirst();
            }
        }
        return null;
    }
}
