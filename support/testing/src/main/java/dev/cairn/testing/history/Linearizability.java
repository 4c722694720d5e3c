package dev.cairn.testing.history;

import dev.cairn.testing.history.Request.Grant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a linearization: an order of the requests in which a single etcd, executing them one after the other,
 * would have given all recorded responses, and in which each request comes after all requests that had completed before
 * it was called.
 *
 * <p>The search is the algorithm of Wing and Gong with Lowe's cache of visited states, as in Porcupine. A request with
 * unknown outcome may be at any position after its call, or at none.
 *
 * <p><b>Why it is fast.</b> etcd numbers its revisions, and every response contains one. So a write with a response has
 * only one possible position, and a write with unknown outcome can only have created a revision that no response
 * claims. If a read or a watcher has observed a key of such a revision, that determines which write it was. Little
 * remains to be searched.
 *
 * <p>Stateless; each check is confined to its caller's thread.
 */
public final class Linearizability {
    /** More than any history with etcd's revisions needs. */
    private static final int TRIES_MAX = 300_000;

    /** Marks a deletion; not a valid value. */
    private static final String DELETED = "\0deleted";

    private Linearizability() {}

    /**
     * The result of a check.
     *
     * @param order the requests in an order that explains all responses; the longest partial order if there is none
     * @param violation null if there is an order
     */
    public record Verdict(List<Operation> order, @Nullable String violation) {
        public boolean holds() {
            return violation == null;
        }
    }

    /**
     * @param seen events received by watchers of all keys; complete for each revision that they contain. They determine
     *     which writes with unknown outcome took effect. Their correctness is not checked here
     */
    public static Verdict check(Collection<Operation> history, Collection<Event> seen) {
        return new Search(history, seen, step -> true).run();
    }

    /**
     * As {@link #check(Collection, Collection)}, but only accepts orders that agree with all other observations of
     * their revisions.
     */
    static Verdict check(Collection<Operation> history, Collection<Event> seen, ObservedRevisions observed) {
        return new Search(history, seen, observed::allows).run();
    }

    /** The call or the return of a request, in a list sorted by time. */
    private static final class Moment {
        final int operation;
        final boolean call;

        @Nullable
        Moment before;

        @Nullable
        Moment after;

        Moment(int operation, boolean call) {
            this.operation = operation;
            this.call = call;
        }
    }

    private record Tried(BitSet done, KvState state) {}

    private record Choice(Moment call, KvState before) {}

    private static final class Search {
        private final List<Operation> operations = new ArrayList<>();
        private final Moment head = new Moment(-1, true);
        private final Map<Integer, Moment> returns = new HashMap<>();
        /** Revisions that were created by a request with a response. */
        private final Set<Long> claimed = new HashSet<>();

        /** Everything that was observed of each revision: values by key, or {@link #DELETED}. */
        private final TreeMap<Long, TreeMap<String, String>> values = new TreeMap<>();

        /** Revisions that were observed completely. */
        private final Set<Long> complete = new HashSet<>();

        /** The revisions of writes with unknown outcome, where their values identify them. */
        private final Map<Operation, Long> places = new HashMap<>();

        private int openReturns;

        /** For each revision, the number of responses whose requests have no position yet. */
        private final TreeMap<Long, Integer> openRevisions = new TreeMap<>();

        /** An additional condition for each step that creates a revision. */
        private final Predicate<KvState.Step> allowed;

        Search(Collection<Operation> history, Collection<Event> seen, Predicate<KvState.Step> allowed) {
            this.allowed = allowed;
            for (Operation operation : history) {
                // Clients only use leases whose grant was confirmed, and a read without a response proves nothing.
                boolean matters = !operation.isUnknown()
                        || !(operation.request().isRead() || operation.request() instanceof Grant);
                if (matters) {
                    operations.add(operation);
                }
            }
            for (Event event : seen) {
                see(event.revision(), event.key(), valueOf(event));
                complete.add(event.revision());
            }
            operations.forEach(this::learn);
            place();
            link();
        }

        private void see(long revision, String key, String value) {
            values.computeIfAbsent(revision, number -> new TreeMap<>()).put(key, value);
        }

        /**
         * Finds the revisions of writes with unknown outcome whose values were observed and are written by no other
         * request.
         */
        private void place() {
            record Write(String key, String value) {}
            Map<Write, Integer> writers = new HashMap<>();
            operations.forEach(operation -> puts(
                    operation.request(), put -> writers.merge(new Write(put.key(), put.value()), 1, Integer::sum)));
            Map<Write, Long> revisions = new HashMap<>();
            values.forEach(
                    (revision, made) -> made.forEach((key, value) -> revisions.put(new Write(key, value), revision)));
            for (Operation operation : operations) {
                if (operation.isUnknown()) {
                    puts(operation.request(), put -> {
                        Write write = new Write(put.key(), put.value());
                        Long revision = revisions.get(write);
                        if (revision != null && Integer.valueOf(1).equals(writers.get(write))) {
                            places.put(operation, revision);
                        }
                    });
                }
            }
        }

        private static void puts(Request request, Consumer<Request.Put> consumer) {
            if (request instanceof Request.Put put) {
                consumer.accept(put);
            } else if (request instanceof Request.Txn txn) {
                txn.success().forEach(each -> puts(each, consumer));
                txn.failure().forEach(each -> puts(each, consumer));
            }
        }

        private void learn(Operation operation) {
            Response response = operation.response();
            if (response == null) {
                return;
            }
            learn(response.result());
            if (writes(operation.request(), response.result())) {
                claimed.add(response.revision());
            }
        }

        private void learn(Response.Result result) {
            if (result instanceof Response.Found found) {
                found.keyValues().forEach(each -> see(each.modRevision(), each.key(), each.value()));
            } else if (result instanceof Response.Decided decided) {
                decided.results().forEach(this::learn);
            }
        }

        /** Whether the response shows that the request created a revision. Some responses do not show it. */
        private static boolean writes(Request request, Response.Result result) {
            if (result instanceof Response.LeaseRefused) {
                return false;
            }
            if (request instanceof Request.Put) {
                return true;
            }
            if (result instanceof Response.Deleted deleted) {
                return deleted.count() > 0;
            }
            if (request instanceof Request.Txn txn && result instanceof Response.Decided decided) {
                List<Request> branch = decided.succeeded() ? txn.success() : txn.failure();
                for (int i = 0; i < branch.size(); i++) {
                    if (writes(branch.get(i), decided.results().get(i))) {
                        return true;
                    }
                }
            }
            return false;
        }

        private void link() {
            record At(long time, Moment moment) {}
            List<At> moments = new ArrayList<>();
            for (int i = 0; i < operations.size(); i++) {
                Operation operation = operations.get(i);
                moments.add(new At(operation.calledAt(), new Moment(i, true)));
                if (!operation.isUnknown()) {
                    Moment end = new Moment(i, false);
                    returns.put(i, end);
                    moments.add(new At(operation.returnedAt(), end));
                    openReturns++;
                    open(operation, 1);
                }
            }
            // The order of events with the same time is unknown, so calls are sorted before returns.
            moments.sort(Comparator.comparingLong(At::time).thenComparing(at -> !at.moment().call));
            Moment last = head;
            for (At at : moments) {
                last.after = at.moment();
                at.moment().before = last;
                last = at.moment();
            }
        }

        Verdict run() {
            Set<Tried> tried = new HashSet<>();
            Deque<Choice> choices = new ArrayDeque<>();
            List<Operation> best = List.of();
            String stuck = "";
            BitSet done = new BitSet();
            KvState state = KvState.EMPTY;
            Moment at = head.after;
            while (openReturns > 0) {
                if (at != null && at.call) {
                    Operation operation = operations.get(at.operation);
                    KvState next = next(state, operation);
                    if (next != null) {
                        done.set(at.operation);
                        if (tried.size() > TRIES_MAX) {
                            return new Verdict(
                                    best, "undecided: too many possible orders; longest prefix ends with: " + stuck);
                        }
                        if (tried.add(new Tried((BitSet) done.clone(), next))) {
                            choices.push(new Choice(at, state));
                            lift(at);
                            state = next;
                            at = head.after;
                            continue;
                        }
                        done.clear(at.operation);
                    }
                    at = at.after;
                    continue;
                }
                // No further request can precede this return, and its own request does not fit: a previous choice was
                // wrong.
                if (choices.size() > best.size() || stuck.isEmpty()) {
                    best = order(choices);
                    stuck = at == null
                            ? "no operation is left"
                            : operations.get(at.operation) + " does not fit state " + state;
                }
                Choice wrong = choices.poll();
                if (wrong == null) {
                    return new Verdict(
                            best, "not linearizable: after " + best.size() + " of " + operations.size() + ", " + stuck);
                }
                done.clear(wrong.call().operation);
                state = wrong.before();
                unlift(wrong.call());
                at = wrong.call().after;
            }
            return new Verdict(order(choices), null);
        }

        /** Returns the state after the request if it can be next in the order; null if it cannot. */
        private @Nullable KvState next(KvState state, Operation operation) {
            Response response = operation.response();
            if (response != null) {
                if (response.result() instanceof Response.LeaseRefused) {
                    return refused(state, operation);
                }
                // The revision excludes most requests without executing them.
                if (response.revision() < state.revision() || response.revision() > state.revision() + 1) {
                    return null;
                }
                KvState.Step step = state.apply(operation.request());
                boolean passes = step.state().revision() > state.revision();
                return step.response().equals(response) && (!passes || mayPass(state) && allowed.test(step))
                        ? step.state()
                        : null;
            }
            if (claimed.contains(state.revision() + 1) || !mayPass(state)) {
                return null;
            }
            Long place = places.get(operation);
            if (place != null && place != state.revision() + 1) {
                return null;
            }
            KvState.Step step = state.apply(operation.request());
            // A request that creates no revision has no visible effect, except the end of a lease: see refused().
            return step.state().revision() > state.revision() && fits(step) && allowed.test(step) ? step.state() : null;
        }

        /**
         * Handles responses that refuse a lease, which contain no revision. If the lease still exists in this state, it
         * must have ended unnoticed, which requires that it had no keys. The possible times of such an end are not
         * tried one by one, because no observation distinguishes them.
         */
        private @Nullable KvState refused(KvState state, Operation operation) {
            if (state.apply(operation.request()).response().result() instanceof Response.LeaseRefused) {
                return state;
            }
            Long lease = leaseOf(operation.request());
            if (lease == null || state.hasKeysOn(lease)) {
                return null;
            }
            boolean mayHaveEnded = operations.stream()
                    .anyMatch(other -> other.isUnknown()
                            && other.request().equals(new Request.Revoke(lease))
                            && other.calledAt() <= operation.returnedAt());
            KvState ended = state.apply(new Request.Revoke(lease)).state();
            // A transaction is refused only if it takes the branch with the lease.
            return mayHaveEnded && ended.apply(operation.request()).response().result() instanceof Response.LeaseRefused
                    ? ended
                    : null;
        }

        /** The first lease that the request names. */
        private static @Nullable Long leaseOf(Request request) {
            if (request instanceof Request.Revoke revoke) {
                return revoke.lease();
            }
            List<Long> leases = new ArrayList<>();
            puts(request, put -> leases.add(put.lease()));
            return leases.stream().filter(lease -> lease != 0).findFirst().orElse(null);
        }

        /** Whether the step agrees with everything that was observed of its revision. */
        private boolean fits(KvState.Step step) {
            Map<String, String> known = values.get(step.state().revision());
            if (known == null) {
                return true;
            }
            Map<String, String> made = new HashMap<>();
            step.events().forEach(event -> made.put(event.key(), valueOf(event)));
            if (complete.contains(step.state().revision())) {
                return known.equals(made);
            }
            return known.entrySet().stream().allMatch(one -> one.getValue().equals(made.get(one.getKey())));
        }

        private static String valueOf(Event event) {
            return event.value() == null ? DELETED : event.value().value();
        }

        private List<Operation> order(Deque<Choice> choices) {
            List<Operation> order = new ArrayList<>(choices.size());
            choices.descendingIterator().forEachRemaining(choice -> order.add(operations.get(choice.call().operation)));
            return order;
        }

        private void lift(Moment call) {
            unlink(call);
            Moment end = returns.get(call.operation);
            if (end != null) {
                unlink(end);
                openReturns--;
                open(operations.get(call.operation), -1);
            }
        }

        private void unlift(Moment call) {
            Moment end = returns.get(call.operation);
            if (end != null) {
                relink(end);
                openReturns++;
                open(operations.get(call.operation), 1);
            }
            relink(call);
        }

        private void open(Operation operation, int more) {
            Response response = operation.response();
            if (response != null && !(response.result() instanceof Response.LeaseRefused)) {
                openRevisions.merge(response.revision(), more, (x, y) -> x + y == 0 ? null : x + y);
            }
        }

        /** Whether the next revision may be created: all responses with the current revision must have a position. */
        private boolean mayPass(KvState state) {
            return openRevisions.isEmpty() || openRevisions.firstKey() > state.revision();
        }

        private static void unlink(Moment moment) {
            Moment before = moment.before;
            Moment after = moment.after;
            if (before != null) {
                before.after = after;
            }
            if (after != null) {
                after.before = before;
            }
        }

        private static void relink(Moment moment) {
            if (moment.before != null) {
                moment.before.after = moment;
            }
            if (moment.after != null) {
                moment.after.before = moment;
            }
        }
    }
}
