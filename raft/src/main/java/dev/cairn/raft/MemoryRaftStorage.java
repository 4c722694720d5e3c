package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of the log that is kept in memory. The core reads entries from here, and never from a file.
 *
 * <p>Confined to the thread that drives the node. Its size is not bounded: the owner compacts it, based on
 * {@link #bytes}, because only the owner knows which followers still need the entries.
 *
 * <p>Contains the newest snapshot and a sequence of entries that starts at or before the index after the snapshot.
 */
public final class MemoryRaftStorage implements RaftStorage {
    private HardState hardState = HardState.EMPTY;
    private Snapshot snapshot = Snapshot.EMPTY;

    /** The older entries, and those that follow them. */
    private PackedEntries packed = new PackedEntries(1);

    private final EntryBuffer entries = new EntryBuffer(1);

    /** The term of the entry before the first one. */
    private long termBefore;

    @Override
    public InitialState initialState() {
        return new InitialState(hardState, snapshot.metadata().confState());
    }

    /** Replaces the hard state. */
    public void setHardState(HardState state) {
        hardState = state;
    }

    @Override
    public List<Entry> entries(long low, long high, long bytesMax) throws StorageException {
        if (low < firstIndex()) {
            throw StorageException.compacted(low, firstIndex());
        }
        if (high > lastIndex() + 1) {
            throw StorageException.unavailable(high - 1, lastIndex());
        }
        if (low >= entries.firstIndex()) {
            return entries.slice(low, high, bytesMax);
        }
        List<Entry> slice = new ArrayList<>();
        long taken = 0;
        for (long index = low; index < high; index++) {
            taken += encodedBytes(index);
            if (taken > bytesMax && index > low) {
                break;
            }
            slice.add(isPacked(index) ? packed.get(index) : entries.get(index));
        }
        return List.copyOf(slice);
    }

    private boolean isPacked(long index) {
        return index < entries.firstIndex();
    }

    private long encodedBytes(long index) {
        return isPacked(index) ? packed.encodedBytes(index) : entries.get(index).encodedBytes();
    }

    private long termOf(long index) {
        return isPacked(index) ? packed.term(index) : entries.get(index).term();
    }

    @Override
    public long term(long index) throws StorageException {
        if (index == firstIndex() - 1) {
            return termBefore;
        }
        if (index < firstIndex()) {
            throw StorageException.compacted(index, firstIndex());
        }
        if (index > lastIndex()) {
            throw StorageException.unavailable(index, lastIndex());
        }
        return termOf(index);
    }

    @Override
    public long firstIndex() {
        return packed.firstIndex();
    }

    @Override
    public long lastIndex() {
        return entries.lastIndex();
    }

    @Override
    public Snapshot snapshot() {
        return snapshot;
    }

    /** The memory that is kept for later entries. It is at most that of the present ones. */
    public long spareBytes() {
        return packed.spareBytes();
    }

    /** The encoded size of the entries, without the snapshot. */
    public long bytes() {
        return packed.bytes() + entries.bytes();
    }

    /**
     * Counts the entries from {@code last} backwards, up to {@code countMax} entries and {@code bytesMax} encoded
     * bytes.
     */
    public long countNewest(long last, long countMax, long bytesMax) {
        long count = 0;
        long bytes = 0;
        for (; count < countMax && last - count >= firstIndex(); count++) {
            bytes += encodedBytes(last - count);
            if (bytes > bytesMax) {
                break;
            }
        }
        return count;
    }

    /**
     * Appends entries with consecutive indexes. Entries that are already compacted or packed are skipped. Existing
     * entries at the same and higher indexes are replaced.
     *
     * @throws IllegalStateException if the entries would leave a gap
     */
    public void append(List<Entry> more) {
        if (more.isEmpty()) {
            return;
        }
        long first = more.get(0).index();
        if (first > lastIndex() + 1) {
            throw new IllegalStateException("missing log entry [last: " + lastIndex() + ", append at: " + first + "]");
        }
        long skip = Math.max(0, entries.firstIndex() - first);
        if (skip >= more.size()) {
            return;
        }
        entries.truncateFrom(first + skip);
        entries.append(more.subList((int) skip, more.size()));
    }

    /**
     * Replaces the whole log by a snapshot from the leader.
     *
     * @return false if the current snapshot is at least as new; nothing has changed then
     */
    public boolean applySnapshot(Snapshot newer) {
        if (newer.metadata().index() <= snapshot.metadata().index()) {
            return false;
        }
        snapshot = newer;
        termBefore = newer.metadata().term();
        packed = new PackedEntries(newer.metadata().index() + 1);
        entries.reset(newer.metadata().index() + 1);
        return true;
    }

    /**
     * Creates a snapshot at an index of the log. The entries are kept.
     *
     * @param confState the membership at that index; null: the membership of the previous snapshot
     * @return the current snapshot, which is the previous one if that is at least as new
     * @throws IllegalStateException if the index is beyond the log or already compacted
     */
    public Snapshot createSnapshot(long index, @Nullable ConfState confState, ByteString data) {
        if (index <= snapshot.metadata().index()) {
            return snapshot;
        }
        long term;
        try {
            term = term(index);
        } catch (StorageException e) {
            throw new IllegalStateException("snapshot at index " + index + ": " + e.getMessage(), e);
        }
        ConfState members = confState == null ? snapshot.metadata().confState() : confState;
        snapshot = new Snapshot(data, new SnapshotMetadata(members, index, term));
        return snapshot;
    }

    /**
     * Packs the entries up to and including an index, which must already be applied. They then cause no work for the
     * garbage collector, but each read copies them.
     */
    public void pack(long index) {
        long first = entries.firstIndex();
        long last = Math.min(index, lastIndex());
        for (long next = first; next <= last; next++) {
            packed.add(entries.get(next));
        }
        entries.dropBefore(Math.max(first, last + 1));
    }

    /**
     * Removes all entries up to and including an index, which must already be applied.
     *
     * @return whether any entries were removed
     * @throws IllegalStateException if the index is beyond the log
     */
    public boolean compact(long index) {
        if (index < firstIndex()) {
            return false;
        }
        if (index > lastIndex()) {
            throw new IllegalStateException("compact " + index + " is out of bound lastindex(" + lastIndex() + ")");
        }
        termBefore = termOf(index);
        packed.dropBefore(index + 1);
        entries.dropBefore(Math.max(entries.firstIndex(), index + 1));
        return true;
    }
}
