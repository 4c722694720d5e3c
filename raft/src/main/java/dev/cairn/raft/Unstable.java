package dev.cairn.raft;

import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Snapshot;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The end of the log, which storage is not yet known to have: entries, possibly preceded by a snapshot.
 *
 * <p>Confined to the log. The entries start at {@code offset}. Only lower indexes are read from storage.
 * {@code offsetInProgress} divides the entries:
 *
 * <pre>
 *     offset       offsetInProgress      last + 1
 *       | handed out,  | to be handed       |
 *       | being written| out next           |
 * </pre>
 *
 * <p>Always {@code offset <= offsetInProgress <= last + 1}. An entry is removed from the front only when storage has it
 * and no write in progress can still replace it there; see {@link #stableTo}.
 */
final class Unstable {
    private final RaftEventLog eventLog;
    private final EntryBuffer entries;
    private long offsetInProgress;
    private @Nullable Snapshot snapshot;
    private boolean snapshotInProgress;

    Unstable(long offset, RaftEventLog eventLog) {
        this.eventLog = eventLog;
        this.entries = new EntryBuffer(offset);
        this.offsetInProgress = offset;
    }

    long offset() {
        return entries.firstIndex();
    }

    long offsetInProgress() {
        return offsetInProgress;
    }

    int size() {
        return entries.size();
    }

    @Nullable
    Snapshot snapshot() {
        return snapshot;
    }

    /** The first index of the whole log, if there is an unstable snapshot: the index after it. */
    OptionalLong firstIndex() {
        Snapshot held = snapshot;
        return held == null
                ? OptionalLong.empty()
                : OptionalLong.of(held.metadata().index() + 1);
    }

    /** The last index of the whole log, if there are unstable entries or an unstable snapshot. */
    OptionalLong lastIndex() {
        if (!entries.isEmpty()) {
            return OptionalLong.of(entries.lastIndex());
        }
        Snapshot held = snapshot;
        return held == null
                ? OptionalLong.empty()
                : OptionalLong.of(held.metadata().index());
    }

    /** The term at an index, if it is known here. */
    OptionalLong term(long index) {
        if (index < offset()) {
            Snapshot held = snapshot;
            return held != null && held.metadata().index() == index
                    ? OptionalLong.of(held.metadata().term())
                    : OptionalLong.empty();
        }
        return index > entries.lastIndex()
                ? OptionalLong.empty()
                : OptionalLong.of(entries.get(index).term());
    }

    /** Entries that have not yet been handed out to be written. */
    List<Entry> nextEntries() {
        return entries.slice(offsetInProgress, entries.lastIndex() + 1);
    }

    boolean hasNextEntries() {
        return offsetInProgress <= entries.lastIndex();
    }

    /** The snapshot, if it has not yet been handed out to be written. */
    @Nullable
    Snapshot nextSnapshot() {
        return snapshotInProgress ? null : snapshot;
    }

    /** Whether there are unstable entries, handed out or not. */
    boolean hasEntries() {
        return !entries.isEmpty();
    }

    /** Records that all entries and the snapshot have been handed out. */
    void acceptInProgress() {
        if (!entries.isEmpty()) {
            offsetInProgress = entries.lastIndex() + 1;
        }
        if (snapshot != null) {
            snapshotInProgress = true;
        }
    }

    /**
     * Removes entries that storage reports as durable.
     *
     * <p>There are two conditions. First, the entry at that index must be the one that was written: it may have been
     * replaced here during the write, and a later write will put the new entry into storage. Second, the report must be
     * of the current term, which the caller checks. The reason is that an entry may be replaced twice, the second time
     * by one with the original term and index. The report of the first write then looks like that of the third, while
     * the second write can still make storage return the wrong entry (an ABA problem). Writes of the same leader never
     * replace each other.
     */
    void stableTo(long term, long index) {
        OptionalLong held = term(index);
        if (held.isEmpty()) {
            eventLog.stableEntryMissing(index);
            return;
        }
        if (index < offset()) {
            eventLog.stableEntryIsSnapshot(index);
            return;
        }
        if (held.getAsLong() != term) {
            eventLog.stableEntryReplaced(index, term, held.getAsLong());
            return;
        }
        entries.dropBefore(index + 1);
        offsetInProgress = Math.max(offsetInProgress, index + 1);
    }

    /** Removes the snapshot if storage reports it as durable. */
    void stableSnapshotTo(long index) {
        Snapshot held = snapshot;
        if (held != null && held.metadata().index() == index) {
            snapshot = null;
            snapshotInProgress = false;
        }
    }

    /** Replaces all entries by a snapshot. */
    void restore(Snapshot newer) {
        entries.reset(newer.metadata().index() + 1);
        offsetInProgress = entries.firstIndex();
        snapshot = newer;
        snapshotInProgress = false;
    }

    /** Adds entries. Existing entries at the same and higher indexes are replaced. */
    void truncateAndAppend(List<Entry> more) {
        long from = more.get(0).index();
        if (from <= entries.lastIndex()) {
            if (from <= offset()) {
                eventLog.replacesUnstable(from);
                entries.reset(from);
            } else {
                eventLog.truncatesUnstable(from);
                entries.truncateFrom(from);
            }
            offsetInProgress = Math.min(offsetInProgress, from);
        }
        entries.append(more);
    }

    List<Entry> slice(long low, long high, long bytesMax) {
        return entries.slice(low, high, bytesMax);
    }

    void checkInvariants() {
        if (offset() > offsetInProgress || offsetInProgress > entries.lastIndex() + 1) {
            throw new IllegalStateException("unstable entries [" + offset() + ", " + entries.lastIndex()
                    + "], in progress before " + offsetInProgress);
        }
        Snapshot held = snapshot;
        if (held != null && held.metadata().index() >= offset()) {
            throw new IllegalStateException(
                    "unstable snapshot at " + held.metadata().index() + " not before offset " + offset());
        }
    }
}
