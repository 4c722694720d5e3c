package dev.cairn.storage.directory;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.EntrySink;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The end of the log that the Raft core needs: the entries that the store does not include yet, and the newest applied
 * entries, for followers that lag slightly. Filled in log order by one thread.
 */
public final class LogTail implements EntrySink {
    private final AppliedState applied;
    private final long retained;
    private final long bytesMax;
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();
    private final SnapshotMetadata start;
    private SnapshotMetadata before;
    private long bytes;
    /** Keeps no applied entries. */
    public LogTail(SnapshotMetadata start, AppliedState applied) {
        this(start, applied, 0, 0);
    }

    /**
     * @param start the snapshot after which the log is read
     * @param retained how many applied entries to keep
     * @param bytesMax applied entries are dropped while all entries together are larger
     */
    public LogTail(SnapshotMetadata start, AppliedState applied, long retained, long bytesMax) {
        this.start = start;
        this.before = start;
        this.applied = applied;
        this.retained = retained;
        this.bytesMax = bytesMax;
    }

    @Override
    public void entry(Entry entry) {
        while (!entries.isEmpty() && entries.getLast().index() >= entry.index()) {
            bytes -= size(entries.removeLast());
        }
        if (entry.index() <= before.index()) {
            // This entry replaces the one that was dropped earlier at the same index.
            before = place(entry);
            return;
        }
        entries.addLast(entry);
        bytes += size(entry);
        while (isFirstDispensable()) {
            Entry gone = entries.removeFirst();
            bytes -= size(gone);
            before = place(gone);
        }
    }

    @Override
    public void restart() {
        entries.clear();
        bytes = 0;
        before = start;
    }

    private static SnapshotMetadata place(Entry entry) {
        return new SnapshotMetadata(ConfState.EMPTY, entry.index(), entry.term());
    }

    private boolean isFirstDispensable() {
        Entry first = entries.peekFirst();
        return first != null
                && first.index() <= applied.index()
                && (first.index() + retained <= applied.index() || bytes > bytesMax);
    }

    /** The place of the entry before the first one that is kept. */
    public SnapshotMetadata before() {
        return before;
    }

    /** The entries that the store does not include. */
    public List<Entry> unappliedEntries() {
        return entries.stream().filter(entry -> entry.index() > applied.index()).toList();
    }

    /** The number of entries that the store does not include. */
    public long unapplied() {
        return entries.isEmpty() ? 0 : Math.max(0, entries.getLast().index() - applied.index());
    }

    /**
     * Creates a log in memory with these entries.
     *
     * @param members the configuration at the applied index
     */
    public MemoryRaftStorage storage(ConfState members) {
        MemoryRaftStorage storage = new MemoryRaftStorage();
        if (before.index() > 0) {
            storage.applySnapshot(
                    new Snapshot(ByteString.EMPTY, new SnapshotMetadata(members, before.index(), before.term())));
        }
        storage.append(List.copyOf(entries));
        if (applied.index() > before.index()) {
            // The configuration belongs to the applied index, not to the start of the entries.
            storage.createSnapshot(applied.index(), members, ByteString.EMPTY);
        }
        return storage;
    }

    private static long size(Entry entry) {
        return Entry.payloadBytes(List.of(entry));
    }
}
