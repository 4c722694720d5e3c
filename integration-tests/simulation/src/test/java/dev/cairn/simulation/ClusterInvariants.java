package dev.cairn.simulation;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.memory.MemoryUse;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.IdSet;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The safety properties of the Raft paper (figure 3), checked against everything that was ever observed of any member,
 * across restarts.
 *
 * <ul>
 *   <li>Election safety: a term has at most one leader.
 *   <li>Log matching: term and index identify an entry, its content and the term of its predecessor.
 *   <li>Leader completeness: once an entry is committed, no later term writes another entry at its index to any log.
 *   <li>Commitment: all members that know an index to be committed have the same entry there.
 *   <li>A leader commits only an entry of its own term that is on the disks of a quorum.
 *   <li>State machine safety: at each index, all members have applied the same changes to their stores.
 *   <li>An entry that a leader reads back from its files is the committed one, and so is its predecessor.
 * </ul>
 */
final class ClusterInvariants {
    private final EnumSet<MemoryUse> overdrawn = EnumSet.noneOf(MemoryUse.class);

    private record Place(long term, long index) implements Comparable<Place> {
        @Override
        public int compareTo(Place other) {
            int order = Long.compare(index, other.index);
            return order != 0 ? order : Long.compare(term, other.term);
        }
    }

    private record Known(Entry entry, long termBefore) {}

    private record Committed(long entryTerm, long inTerm) {}

    private final TreeMap<Long, Long> leaderOfTerm = new TreeMap<>();
    private final TreeMap<Place, Known> entries = new TreeMap<>();
    private final TreeMap<Long, Committed> committed = new TreeMap<>();
    private final TreeMap<Long, Long> digests = new TreeMap<>();
    private final TreeMap<Long, Long> electedAt = new TreeMap<>();
    private final TreeMap<Long, DurableState> disks = new TreeMap<>();
    private final TreeMap<Long, Long> confirmedFor = new TreeMap<>();
    private final Set<Long> removed = new HashSet<>();
    private final LongSupplier now;
    private long knownCommit;

    private List<Member> voters = List.of();
    private long votersIndex;
    private int readPastReplaced;

    ClusterInvariants(LongSupplier now) {
        this.now = now;
    }

    /** The highest index that any member has applied. */
    long appliedIndex() {
        return committed.isEmpty() ? 0 : committed.lastKey();
    }

    /** The highest index that any member has known to be committed. */
    long committedIndex() {
        return knownCommit;
    }

    void knowsCommitted(long index) {
        knownCommit = Math.max(knownCommit, index);
    }

    /** Whether a member has applied an entry of this term at this index. */
    boolean isApplied(long index, long term) {
        Committed known = committed.get(index);
        return known != null && known.entryTerm() == term;
    }

    /** What the member has made durable so far. */
    DurableState diskOf(long member) {
        return disks.computeIfAbsent(member, id -> new DurableState(id, this));
    }

    /** The member has lost its disk. */
    void forgets(long member) {
        disks.remove(member);
    }

    /** Whether a majority of these voters has the entry on its disks. */
    boolean isOnQuorum(IdSet voters, long index, long term) {
        return Arrays.stream(voters.toArray())
                        .filter(voter -> diskOf(voter).holds(index, term))
                        .count()
                > voters.size() / 2;
    }

    /** A leader that a quorum has followed at this time has answered a read request of the member. */
    void grantsRead(long member, long confirmedAt) {
        confirmedFor.merge(member, confirmedAt, Math::max);
    }

    /** The latest time of {@link #grantsRead}. */
    long readConfirmedAt(long member) {
        return confirmedFor.getOrDefault(member, 0L);
    }

    long lastElectionAt() {
        return electedAt.isEmpty() ? 0 : electedAt.lastEntry().getValue();
    }

    /** When the leader of this term was elected. */
    long electedAt(long term) {
        return electedAt.getOrDefault(term, 0L);
    }

    void noteOverdrawn(MemoryUse account) {
        overdrawn.add(account);
    }

    /** The accounts that a member has overdrawn. */
    Set<MemoryUse> overdrawn() {
        return EnumSet.copyOf(overdrawn);
    }

    /** The number of terms that had a leader. */
    int leaders() {
        return leaderOfTerm.size();
    }

    void leads(long member, long term) {
        electedAt.putIfAbsent(term, now.getAsLong());
        Long other = leaderOfTerm.putIfAbsent(term, member);
        if (other != null && other != member) {
            throw new AssertionError("election safety: term " + term + " is led by " + Long.toHexString(other) + " and "
                    + Long.toHexString(member));
        }
    }

    /** Called when entries are durable in a member's log. */
    void appends(long member, long termBefore, List<Entry> appended) {
        long before = termBefore;
        for (Entry entry : appended) {
            Known now = new Known(entry, before);
            Known known = entries.putIfAbsent(new Place(entry.term(), entry.index()), now);
            if (known != null && !known.equals(now)) {
                throw new AssertionError(
                        "log matching: " + Long.toHexString(member) + " has " + now + ", another has " + known);
            }
            Committed there = committed.get(entry.index());
            if (there != null && there.entryTerm() != entry.term() && there.inTerm() < entry.term()) {
                throw new AssertionError("leader completeness: " + Long.toHexString(member) + " gets an entry of term "
                        + entry.term() + " at index " + entry.index() + ", where " + there + " is committed");
            }
            before = entry.term();
        }
    }

    /**
     * Called when a leader sends entries that its memory has dropped. It has applied them, so they are committed.
     *
     * @param termBefore the term that it names for the entry before them
     */
    void readsBack(long member, long termBefore, List<Entry> read) {
        long before = termBefore;
        for (Entry entry : read) {
            Committed there = committed.get(entry.index());
            Known expected = there == null ? null : entries.get(new Place(there.entryTerm(), entry.index()));
            Known found = new Known(entry, before);
            if (!found.equals(expected)) {
                throw new AssertionError("read back: " + Long.toHexString(member) + " has read " + found
                        + " from its files, but the log has " + expected);
            }
            readPastReplaced += diskOf(member).hasReplaced(entry.index()) ? 1 : 0;
            before = entry.term();
        }
    }

    /** How many entries were read back from files that also hold a replaced entry with that index. */
    int readPastReplaced() {
        return readPastReplaced;
    }

    /** Called when a member knows that this entry is committed. */
    void commits(long member, long term, long index, long entryTerm) {
        Committed known = committed.putIfAbsent(index, new Committed(entryTerm, term));
        if (known != null && known.entryTerm() != entryTerm) {
            throw new AssertionError("commitment: " + Long.toHexString(member) + " has term " + entryTerm
                    + " committed at index " + index + ", another has " + known);
        }
    }

    /** Called when the store of a member has reached this index, with the digest of its changes. */
    void applies(long member, long index, long digest) {
        Long known = digests.putIfAbsent(index, digest);
        if (known != null && known != digest) {
            throw new AssertionError(
                    "state machine safety: " + Long.toHexString(member) + " differs at index " + index);
        }
    }

    /** Called when a member has applied an entry, with the members after it. */
    void sees(long index, Cluster.View view) {
        removed.addAll(view.removed());
        if (index > votersIndex) {
            votersIndex = index;
            voters = view.voters();
        }
    }

    /** The voters after the last entry that any member has applied, whether that member still runs or not. */
    List<Member> voters() {
        return voters;
    }

    /** Whether any member has applied the removal of this one. */
    boolean isRemoved(long member) {
        return removed.contains(member);
    }

    /** The digest of all changes up to this index. */
    long digestAt(long index) {
        Long known = index == 0 ? Long.valueOf(0) : digests.get(index);
        if (known == null) {
            throw new AssertionError("a store is durable up to index " + index + ", which nobody has applied");
        }
        return known;
    }
}
