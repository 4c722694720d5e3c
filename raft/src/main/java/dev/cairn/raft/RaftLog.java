package dev.cairn.raft;

import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The log of a node: the entries in storage, followed by those that are not yet durable, and the indexes that track
 * commit and apply progress.
 *
 * <p>Confined to the machine. It is always true that
 *
 * <pre>
 *     applied <= applying <= committed <= last
 * </pre>
 *
 * where {@code committed} is known to be stored by a quorum, {@code applying} has been handed to the state machine, and
 * {@code applied} has been reported back by it. Only committed entries are handed out. The caller chooses whether they
 * must also be in storage: with asynchronous storage writes, the state machine could otherwise apply an entry before
 * the local disk has it.
 */
final class RaftLog {
    /** The number of bytes read at a time when the log is searched for membership changes. */
    private static final long SCAN_BYTES = 1 << 20;

    private final RaftStorage storage;
    private final Unstable unstable;
    private final RaftEventLog eventLog;

    private long committed;
    private long applying;
    private long applied;

    /**
     * Encoded bytes handed out and not yet reported as applied. At {@code applyingBytesMax}, no more entries are handed
     * out.
     */
    private long applyingBytes;

    private final long applyingBytesMax;
    private boolean applyingPaused;

    RaftLog(RaftStorage storage, long applyingBytesMax, RaftEventLog eventLog) {
        this.storage = storage;
        this.eventLog = eventLog;
        this.applyingBytesMax = applyingBytesMax;
        this.unstable = new Unstable(storage.lastIndex() + 1, eventLog);
        this.committed = storage.firstIndex() - 1;
        this.applying = committed;
        this.applied = committed;
    }

    // Positions.

    long committed() {
        return committed;
    }

    long applied() {
        return applied;
    }

    long firstIndex() {
        OptionalLong first = unstable.firstIndex();
        return first.isPresent() ? first.getAsLong() : storage.firstIndex();
    }

    long lastIndex() {
        OptionalLong last = unstable.lastIndex();
        return last.isPresent() ? last.getAsLong() : storage.lastIndex();
    }

    LogPosition last() {
        long index = lastIndex();
        try {
            return new LogPosition(term(index), index);
        } catch (StorageException e) {
            throw new IllegalStateException("no term for the last entry " + index + ": " + e.getMessage(), e);
        }
    }

    /**
     * The term at an index, from the index before the first entry to the last index.
     *
     * @throws StorageException if the index is outside that range
     */
    long term(long index) throws StorageException {
        OptionalLong held = unstable.term(index);
        if (held.isPresent()) {
            return held.getAsLong();
        }
        if (index + 1 < firstIndex()) {
            throw StorageException.compacted(index, firstIndex());
        }
        if (index > lastIndex()) {
            throw StorageException.unavailable(index, lastIndex());
        }
        return storage.term(index);
    }

    /** The term at an index, or zero if the log has no entry there. */
    long termOrZero(long index) {
        try {
            return term(index);
        } catch (StorageException e) {
            return 0;
        }
    }

    /** Whether the log has an entry of this term at this index. Term zero matches index zero, the start of the log. */
    boolean matches(long term, long index) {
        try {
            // Each new entry from a leader lies beyond the end, which is too common for an exception.
            return index <= lastIndex() && term(index) == term;
        } catch (StorageException e) {
            return false;
        }
    }

    // Appending.

    /**
     * Appends entries from a leader if this log matches the leader's at the entry before them.
     *
     * @param prevTerm the term of the entry before the first one
     * @param prevIndex the index of the entry before the first one
     * @return whether the entries were accepted; if so, the logs now match up to the last one
     */
    boolean maybeAppend(long prevTerm, long prevIndex, List<Entry> entries, long leaderCommit) {
        if (!matches(prevTerm, prevIndex)) {
            return false;
        }
        int known = countKnown(entries);
        if (known < entries.size()) {
            if (entries.get(known).index() <= committed) {
                throw new IllegalStateException("entry " + entries.get(known).index()
                        + " conflicts with a committed entry [committed(" + committed + ")]");
            }
            append(entries.subList(known, entries.size()));
        }
        commitTo(Math.min(leaderCommit, prevIndex + entries.size()));
        return true;
    }

    /**
     * Counts the entries at the start of the list that the log already has. Skipping them prevents an old message from
     * truncating the log.
     */
    private int countKnown(List<Entry> entries) {
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            if (!matches(entry.term(), entry.index())) {
                if (entry.index() <= lastIndex()) {
                    eventLog.conflictFound(entry.index(), termOrZero(entry.index()), entry.term());
                }
                return i;
            }
        }
        return entries.size();
    }

    /** Appends entries. Existing entries at the same and higher indexes are replaced. */
    void append(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        long first = entries.get(0).index();
        if (first <= committed || first > lastIndex() + 1) {
            throw new IllegalStateException(
                    "append at " + first + " outside of (" + committed + ", " + (lastIndex() + 1) + "]");
        }
        unstable.truncateAndAppend(entries);
    }

    /**
     * Estimates where another log matches this one: finds the last entry at or before {@code fromIndex} whose term is
     * not higher than {@code maxTerm}. The entries that are skipped have higher terms and cannot match.
     *
     * @return the position; its term is zero if the log does not reach back that far
     */
    LogPosition findConflictByTerm(long fromIndex, long maxTerm) {
        for (long index = fromIndex; index > 0; index--) {
            long term;
            try {
                term = term(index);
            } catch (StorageException e) {
                return new LogPosition(0, index);
            }
            if (term <= maxTerm) {
                return new LogPosition(term, index);
            }
        }
        return new LogPosition(0, 0);
    }

    // Committing and applying.

    void commitTo(long index) {
        if (index <= committed) {
            return;
        }
        if (index > lastIndex()) {
            throw new LostLogException("tocommit(" + index + ") is out of range [lastIndex(" + lastIndex()
                    + ")]. Was the raft log corrupted, truncated, or lost?");
        }
        committed = index;
    }

    /** Commits up to an index that a quorum has stored, if the entry there is of the leader's own term. */
    boolean maybeCommit(long term, long index) {
        if (term == 0 || index <= committed || !matches(term, index)) {
            return false;
        }
        commitTo(index);
        return true;
    }

    /** Restores the commit and applied indexes after a restart. Applied entries count as committed. */
    void restart(long persistedCommit, long appliedBefore) {
        long known = Math.max(persistedCommit, appliedBefore);
        if (known > lastIndex()) {
            throw new IllegalStateException("persisted commit " + persistedCommit + " and applied " + appliedBefore
                    + " are out of range [" + committed + ", " + lastIndex() + "]");
        }
        commitTo(known);
        applied = Math.max(applied, appliedBefore);
        applying = applied;
    }

    /**
     * The next committed entries for the state machine.
     *
     * @param allowUnstable whether entries may be handed out before they are in storage
     */
    List<Entry> nextCommittedEntries(boolean allowUnstable) {
        if (!hasNextCommittedEntries(allowUnstable)) {
            return List.of();
        }
        try {
            return slice(applying + 1, maxAppliable(allowUnstable) + 1, applyingBytesMax - applyingBytes);
        } catch (StorageException e) {
            throw new IllegalStateException("committed entries cannot be read: " + e.getMessage(), e);
        }
    }

    boolean hasNextCommittedEntries(boolean allowUnstable) {
        // A pending snapshot must be applied first, because the entries after it depend on it.
        return !applyingPaused && !hasSnapshot() && applying < maxAppliable(allowUnstable);
    }

    private long maxAppliable(boolean allowUnstable) {
        return allowUnstable ? committed : Math.min(committed, unstable.offset() - 1);
    }

    /** Records that entries up to an index have been handed to the state machine. */
    void acceptApplying(long index, long bytes, boolean allowUnstable) {
        if (index > committed) {
            throw new IllegalStateException("applying(" + index + ") is out of range [prevApplying(" + applying
                    + "), committed(" + committed + ")]");
        }
        applying = index;
        applyingBytes += bytes;
        // Also pauses if the entries did not all fit, so that the remaining ones are handed out in larger batches.
        applyingPaused = applyingBytes >= applyingBytesMax || index < maxAppliable(allowUnstable);
    }

    /** Records that the state machine has applied all entries up to an index. */
    void appliedTo(long index, long bytes) {
        if (index > committed || index < applied) {
            throw new IllegalStateException("applied(" + index + ") is out of range [prevApplied(" + applied
                    + "), committed(" + committed + ")]");
        }
        applied = index;
        applying = Math.max(applying, applied);
        applyingBytes = Math.max(0, applyingBytes - bytes);
        applyingPaused = applyingBytes >= applyingBytesMax;
    }

    /** Whether a membership change is committed and not yet applied. */
    boolean hasUnappliedConfChange() {
        return !confChangesIn(applied + 1, committed).isEmpty();
    }

    /** The indexes of the membership changes after the commit index, in ascending order. */
    List<Long> uncommittedConfChanges() {
        return confChangesIn(committed + 1, lastIndex());
    }

    private List<Long> confChangesIn(long first, long last) {
        List<Long> indexes = new ArrayList<>();
        long low = first;
        try {
            while (low <= last) {
                List<Entry> page = slice(low, last + 1, SCAN_BYTES);
                for (Entry entry : page) {
                    if (entry.type() != EntryType.NORMAL) {
                        indexes.add(entry.index());
                    }
                }
                low += page.size();
            }
        } catch (StorageException e) {
            throw new IllegalStateException("unapplied entries cannot be read: " + e.getMessage(), e);
        }
        return indexes;
    }

    // Storage.

    List<Entry> nextUnstableEntries() {
        return unstable.nextEntries();
    }

    boolean hasNextUnstableEntries() {
        return unstable.hasNextEntries();
    }

    /** Whether there are entries that storage has not yet reported as durable, handed out or not. */
    boolean hasUnstableEntries() {
        return unstable.hasEntries();
    }

    @Nullable
    Snapshot nextUnstableSnapshot() {
        return unstable.nextSnapshot();
    }

    /** Whether there is a snapshot that storage has not yet reported as durable, handed out or not. */
    boolean hasSnapshot() {
        return unstable.snapshot() != null;
    }

    /** Records that all entries and the snapshot for storage have been handed out. */
    void acceptUnstable() {
        unstable.acceptInProgress();
    }

    void stableTo(long term, long index) {
        unstable.stableTo(term, index);
    }

    void stableSnapshotTo(long index) {
        unstable.stableSnapshotTo(index);
    }

    /** Replaces the whole log by a snapshot. */
    void restore(Snapshot snapshot) {
        eventLog.startsRestore(this, snapshot.metadata());
        committed = snapshot.metadata().index();
        unstable.restore(snapshot);
    }

    // Reading.

    /** The newest snapshot. */
    Snapshot snapshot() throws StorageException {
        Snapshot held = unstable.snapshot();
        return held != null ? held : storage.snapshot();
    }

    /**
     * Entries from an index on, up to {@code bytesMax} encoded bytes. The first entry is returned regardless of its
     * size.
     */
    List<Entry> entriesFrom(long index, long bytesMax) throws StorageException {
        return index > lastIndex() ? List.of() : slice(index, lastIndex() + 1, bytesMax);
    }

    private List<Entry> slice(long low, long high, long bytesMax) throws StorageException {
        if (low > high || high > lastIndex() + 1) {
            throw new IllegalStateException(
                    "slice[" + low + "," + high + ") out of bound [" + firstIndex() + "," + lastIndex() + "]");
        }
        if (low < firstIndex()) {
            throw StorageException.compacted(low, firstIndex());
        }
        if (low == high) {
            return List.of();
        }
        if (low >= unstable.offset()) {
            return unstable.slice(low, high, bytesMax);
        }
        long cut = Math.min(high, unstable.offset());
        List<Entry> stable = storage.entries(low, cut, bytesMax);
        if (cut == high || stable.size() < cut - low) {
            return stable;
        }
        long left = bytesMax - Entry.encodedBytes(stable);
        if (left <= 0) {
            return stable;
        }
        List<Entry> rest = unstable.slice(cut, high, left);
        if (rest.size() == 1 && rest.get(0).encodedBytes() > left) {
            // Only the first entry of a result may exceed the limit, and this one is not the first.
            return stable;
        }
        List<Entry> all = new ArrayList<>(stable.size() + rest.size());
        all.addAll(stable);
        all.addAll(rest);
        return List.copyOf(all);
    }

    void checkInvariants() {
        if (applied > applying || applying > committed || committed > lastIndex()) {
            throw new IllegalStateException("log out of order: applied " + applied + ", applying " + applying
                    + ", committed " + committed + ", last " + lastIndex());
        }
        unstable.checkInvariants();
    }

    /** The indexes, in the format of etcd's log lines. */
    @Override
    public String toString() {
        return "committed=" + committed + ", applied=" + applied + ", applying=" + applying + ", unstable.offset="
                + unstable.offset() + ", unstable.offsetInProgress=" + unstable.offsetInProgress()
                + ", len(unstable.Entries)=" + unstable.size();
    }
}
