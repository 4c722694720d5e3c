package dev.cairn.raft;

import dev.cairn.raft.message.Entry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/**
 * The safety properties of the Raft paper (figure 3), checked against everything that any node has done so far.
 *
 * <ul>
 *   <li>Election safety: a term has only one leader.
 *   <li>Log matching: term and index identify an entry, with its content and all entries before it. Checked by
 *       induction, with the content of the entry and the term of its predecessor.
 *   <li>Leader completeness: a new leader has all entries that were committed in earlier terms.
 *   <li>State machine safety: all nodes apply the same entry at each index. Checked with a digest of all applied
 *       entries.
 * </ul>
 */
final class ClusterInvariants {
    private record Place(long term, long index) implements Comparable<Place> {
        @Override
        public int compareTo(Place other) {
            int order = Long.compare(index, other.index);
            return order != 0 ? order : Long.compare(term, other.term);
        }
    }

    private record Known(Entry entry, long termBefore) {}

    private record Committed(long entryTerm, long committedInTerm) {}

    private final Map<Long, Long> leaderOfTerm = new TreeMap<>();
    private final Map<Place, Known> entries = new TreeMap<>();
    private final TreeMap<Long, Committed> committed = new TreeMap<>();
    private final Map<Long, Long> digests = new TreeMap<>();

    /** The highest index that any node has known to be committed. */
    long committedIndex() {
        return committed.isEmpty() ? 0 : committed.lastKey();
    }

    /**
     * Checks a node that leads a term. {@code log} returns the term at an index of the node's log: zero beyond its end,
     * {@link ClusterSimulation#COMPACTED} before its start.
     */
    void leads(long id, long term, LongUnaryOperator log) {
        Long other = leaderOfTerm.putIfAbsent(term, id);
        if (other != null) {
            if (other != id) {
                throw new AssertionError("election safety: term " + term + " is led by " + other + " and " + id);
            }
            return;
        }
        committed.forEach((index, one) -> {
            long has = log.applyAsLong(index);
            if (one.committedInTerm() < term && has != one.entryTerm() && has != ClusterSimulation.COMPACTED) {
                throw new AssertionError("leader completeness: " + id + " leads term " + term + " with term " + has
                        + " at index " + index + ", committed there is " + one);
            }
        });
    }

    /** Checks entries that a node appends to its log. */
    void appends(long id, long termBefore, List<Entry> appended) {
        long before = termBefore;
        for (Entry entry : appended) {
            Known now = new Known(entry, before);
            Known known = entries.putIfAbsent(new Place(entry.term(), entry.index()), now);
            if (known != null && !known.equals(now)) {
                throw new AssertionError("log matching: " + id + " has " + now + ", another has " + known);
            }
            before = entry.term();
        }
    }

    /** Checks an entry that a node knows to be committed. */
    void commits(long id, long term, long index, long entryTerm) {
        Committed known = committed.putIfAbsent(index, new Committed(entryTerm, term));
        if (known != null && known.entryTerm() != entryTerm) {
            throw new AssertionError("commitment: " + id + " has term " + entryTerm + " committed at index " + index
                    + ", another has " + known);
        }
    }

    /** Checks the state machine of a node when it has reached this index. */
    void applies(long id, long index, long digest) {
        Long known = digests.putIfAbsent(index, digest);
        if (known != null && known != digest) {
            throw new AssertionError("state machine safety: " + id + " differs at index " + index);
        }
    }
}
