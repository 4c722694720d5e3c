package dev.cairn.member;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.restore.PendingRaise;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.StorageException;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The log and the store with which a member starts. Its creator closes them.
 *
 * @param hardState the hard state in the log
 * @param raftStorage the log entries after those in the store, and some before them for followers that lag
 * @param snapshotIndex the index of the newest snapshot record in the log
 * @param alone whether the cluster has no other member so far
 */
public record RecoveredState(
        MemberIdentity identity,
        Path walDirectory,
        WalWriter wal,
        HardState hardState,
        MemoryRaftStorage raftStorage,
        MvccStore store,
        SnapStore snapshots,
        long snapshotIndex,
        boolean alone) {
    PendingRaise pendingRaise() {
        try {
            return PendingRaise.load(walDirectory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The committed entries that the store lacks. Only valid before the member runs. */
    public List<Entry> committedEntries() {
        long applied = store.appliedState().index();
        try {
            return hardState.commit() > applied
                    ? raftStorage.entries(applied + 1, hardState.commit() + 1, Long.MAX_VALUE)
                    : List.of();
        } catch (StorageException e) {
            throw new IllegalStateException("the log lacks committed entries after index " + applied, e);
        }
    }
}
