package dev.cairn.storage.directory;

import dev.cairn.member.identity.DirectoryIdFile;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.DatabaseSummary;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalDirectory;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Applies the rules of a start, {@link LogTail#mismatch} and {@link Pairing}, to a stopped member without changing its
 * files. Stateless. Keeps no entries in memory.
 */
final class ForeignLog {
    private ForeignLog() {}

    /** The store must not be open. An unreadable log or database proves nothing, and gives an empty result. */
    static Optional<String> find(DataDirectory directory) {
        try {
            return compare(directory);
        } catch (IOException | UncheckedIOException e) {
            // A command that needs the file reports the failure when it reads it.
            return Optional.empty();
        }
    }

    private static Optional<String> compare(DataDirectory directory) throws IOException {
        Path wal = directory.wal();
        SnapshotMetadata start = WalReader.newestSnapshot(wal).orElse(SnapshotMetadata.EMPTY);
        LogTail tail = LogTail.withoutEntries(start);
        WalContents log;
        try (WalReader reader = WalReader.open(wal, start.index(), start.term())) {
            log = reader.read(tail);
        }
        Stored stored = directory.hasStore() ? ofStore(directory.lmdb()) : ofDatabase(directory.etcdDatabase());
        Path received = new SnapStore(directory.snap()).databaseFile(start.index());
        if (stored.applied() < start.index() && Files.exists(received)) {
            // A start replaces the store by this snapshot first.
            stored = ofDatabase(received);
        }
        Optional<String> mismatch = tail.mismatch(wal, log.metadata().nodeId(), stored.members(), stored.applied());
        if (mismatch.isPresent()) {
            return mismatch;
        }
        return directory.hasStore()
                ? new Pairing(wal, directory.lmdb()).mismatch()
                : besideDatabase(wal, directory.snap(), start, log.lastIndex(), stored.applied());
    }

    /**
     * The refusal of a log beside a database in etcd's format, if the log is older than a restore of that database.
     *
     * <p>A log without a {@link Pairing} is judged by its content. A restore writes a log that ends with the record of
     * its snapshot. If the log goes on, it may be that of an earlier restore, or an etcd has ended here before its
     * first commit. The second is ruled out if Cairn has run on the log, or if the restore's own log is still in its
     * place.
     *
     * @param applied the last entry that the database includes
     */
    static Optional<String> besideDatabase(Path wal, Path snap, SnapshotMetadata start, long lastIndex, long applied)
            throws IOException {
        // Only a restore saves a snapshot in the term of the bootstrap entries.
        SnapshotMetadata place = new SnapshotMetadata(ConfState.EMPTY, applied, BootstrapLog.TERM);
        if (applied > 0 && !new SnapStore(snap).load(place).data().isEmpty()) {
            Path usual = snap.resolveSibling("wal");
            boolean hasOwnLog = WalDirectory.exists(usual) && !Files.isSameFile(usual, wal);
            boolean isOfThisOrEarlierRestore = start.term() == BootstrapLog.TERM && start.index() == applied;
            if (!isOfThisOrEarlierRestore
                    || (lastIndex > applied && (hasOwnLog || DirectoryIdFile.storedIds(wal) != null))) {
                return Optional.of(Pairing.refusal(wal, snap));
            }
        }
        return new Pairing(wal, snap.resolveSibling("lmdb")).mismatch();
    }

    private record Stored(Cluster.View members, long applied) {}

    private static Stored ofStore(Path lmdb) {
        try (MvccStore store = MvccStore.open(StoreOptions.lmdb(lmdb, 0))) {
            return new Stored(
                    new Cluster(new MemberIdentity(0, 0), store).view(),
                    store.appliedState().index());
        }
    }

    private static Stored ofDatabase(Path database) throws IOException {
        DatabaseSummary summary = DatabaseSummary.read(database);
        return new Stored(summary.cluster(), summary.appliedIndex());
    }
}
