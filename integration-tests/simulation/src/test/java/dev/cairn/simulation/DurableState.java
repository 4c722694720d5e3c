package dev.cairn.simulation;

import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.StorageException;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What the log of a member has reported as durable, across restarts. A vote, a request for one or an acknowledgement
 * must be durable when it is sent, and a restart must find it. So a broken promise is noticed long before another
 * member relies on it.
 */
final class DurableState {
    private final long member;
    private final ClusterInvariants invariants;

    /** The terms of the entries, by index. A snapshot covers the entries before the first. */
    private final TreeMap<Long, Long> terms = new TreeMap<>(Map.of(0L, 0L));

    /** The indexes of the changes of the membership. Raft allows one at a time. */
    private final TreeSet<Long> changes = new TreeSet<>();

    /** The indexes at which a later term has replaced an entry. The files have both. */
    private final Set<Long> replaced = new HashSet<>();

    private long term;
    private long vote;

    /** The highest index that was acknowledged to the leader of {@link #term}. */
    private long acknowledged;

    DurableState(long member, ClusterInvariants invariants) {
        this.member = member;
        this.invariants = invariants;
    }

    boolean holds(long index, long entryTerm) {
        return index < terms.firstKey() || terms.getOrDefault(index, -1L) == entryTerm;
    }

    boolean hasReplaced(long index) {
        return replaced.contains(index);
    }

    /** The log has reported this append as durable. */
    void add(Message append) {
        if (append.term() != 0) {
            become(append.term(), append.vote());
        }
        Snapshot snapshot = append.snapshot();
        if (snapshot != null) {
            terms.clear();
            changes.clear();
            terms.put(snapshot.metadata().index(), snapshot.metadata().term());
        }
        add(append.entries());
    }

    private void add(List<Entry> entries) {
        if (!entries.isEmpty()) {
            long first = entries.get(0).index();
            replaced.addAll(terms.tailMap(first).keySet());
            terms.tailMap(first).clear();
            invariants.appends(member, terms.getOrDefault(first - 1, 0L), entries);
            changes.tailSet(first).clear();
            for (Entry entry : entries) {
                terms.put(entry.index(), entry.term());
                // The entries of term 1 bootstrap the cluster.
                if (entry.type() != EntryType.NORMAL && entry.term() > 1) {
                    if (!changes.isEmpty() && changes.last() > invariants.committedIndex()) {
                        throw new AssertionError("configuration: the change at index " + entry.index()
                                + " follows one that is not committed");
                    }
                    changes.add(entry.index());
                }
            }
        }
    }

    private void become(long newTerm, long newVote) {
        if (newTerm < term || newTerm == term && vote != 0 && newVote != vote) {
            throw broken("goes from term " + term + " and vote " + Long.toHexString(vote) + " to term " + newTerm
                    + " and vote " + Long.toHexString(newVote));
        }
        acknowledged = newTerm == term ? acknowledged : 0;
        term = newTerm;
        vote = newVote;
    }

    /** The member sends this message. A later term on the disk replaces the promises of earlier ones. */
    void sends(Message message) {
        if (message.reject() || message.term() < term) {
            return;
        }
        if (message.type() == MessageType.VOTE_RESP && (message.term() > term || vote != message.to())) {
            throw broken("sends a vote that is not durable: " + message);
        }
        if (message.type() == MessageType.VOTE && (message.term() > term || vote != member)) {
            throw broken("asks for votes in a term that is not durable: " + message);
        }
        if (message.type() == MessageType.APP_RESP) {
            if (message.index() > terms.lastKey() || message.index() > 0 && message.term() > term) {
                throw broken("acknowledges what is not durable: " + message);
            }
            acknowledged = Math.max(acknowledged, message.index());
        }
    }

    /**
     * The member sends this request for a vote or pre-vote, with the voters of this applied index. Their quorums are
     * sure to overlap only with those of the next configuration.
     */
    void campaigns(Message request, long applied) {
        if (holds(request.index(), request.logTerm())
                && changes.tailSet(applied, false).stream()
                                .filter(index -> index <= request.index())
                                .count()
                        > 1) {
            throw new AssertionError(
                    "configuration: " + Long.toHexString(member) + " campaigns with the voters of index " + applied
                            + ", but its log has the changes " + changes.tailSet(applied, false));
        }
    }

    /** The member has started with this state. */
    void finds(HardState state, MemoryRaftStorage log) {
        become(state.term(), state.vote());
        long needed = terms.descendingMap().entrySet().stream()
                .filter(entry -> invariants.isApplied(entry.getKey(), entry.getValue()))
                .mapToLong(Map.Entry::getKey)
                .findFirst()
                .orElse(0);
        if (log.lastIndex() < Math.max(needed, acknowledged)) {
            throw broken("finds entries up to " + log.lastIndex() + ", but had " + Math.max(needed, acknowledged));
        }
        try {
            long before = log.firstIndex() - 1;
            terms.clear();
            changes.clear();
            terms.put(before, log.term(before));
            add(log.entries(before + 1, log.lastIndex() + 1, Long.MAX_VALUE));
        } catch (StorageException e) {
            throw new AssertionError("cannot read the start of the log", e);
        }
    }

    private AssertionError broken(String what) {
        return new AssertionError("durability: " + Long.toHexString(member) + " " + what);
    }
}
