package dev.cairn.storage.directory;

import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalDirectory;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The one reading of a data directory, from which {@link Misfit#of} tells whether its log and its store belong
 * together. Reading changes no file. Immutable.
 *
 * @param unpaired the refusal if the files around log and store show that they were not written together
 */
public record DirectoryFacts(StoreFacts store, LogFacts log, Optional<String> unpaired) {
    /** Reads a directory whose store is not open. Keeps no entries in memory. */
    static DirectoryFacts read(Path wal, Path snap, Path lmdb, EntrySink further) throws IOException {
        SnapshotMetadata start = WalReader.newestSnapshot(wal).orElse(SnapshotMetadata.EMPTY);
        StoreFacts store = StoreFacts.read(snap, lmdb, start);
        return of(snap, lmdb, store, LogFacts.read(wal, start, store.index(), further));
    }

    public static DirectoryFacts of(Path snap, Path lmdb, StoreFacts store, LogFacts log) throws IOException {
        boolean isStale = !StoreRecovery.hasStore(lmdb) && precedesRestore(log, snap, store.index());
        return new DirectoryFacts(
                store,
                log,
                isStale ? Optional.of(Pairing.refusal(log.wal(), snap)) : new Pairing(log.wal(), lmdb).mismatch());
    }

    /**
     * Whether the database was restored, and the log is older than that.
     *
     * <p>A log without a {@link Pairing} is judged by its content. A restore writes a log that ends with the record of
     * its snapshot. If the log goes on, it may be that of an earlier restore, or an etcd has ended here before its
     * first commit. The second is ruled out if Cairn has run on the log, or if the restore's own log is still in its
     * place.
     */
    private static boolean precedesRestore(LogFacts log, Path snap, long applied) throws IOException {
        SnapshotMetadata place = new SnapshotMetadata(ConfState.EMPTY, applied, BootstrapLog.TERM);
        if (applied == 0 || new SnapStore(snap).load(place).data().isEmpty()) {
            return false;
        }
        Path usual = snap.resolveSibling("wal");
        boolean hasOwnLog = WalDirectory.exists(usual) && !Files.isSameFile(usual, log.wal());
        return !isRestoredAt(log, applied)
                || (log.contents().lastIndex() > applied
                        && (hasOwnLog || DirectoryIdFile.storedIds(log.wal()) != null));
    }

    /** Whether a restore has written the log, and the store has applied nothing since. */
    boolean isJustRestored() {
        return isRestoredAt(log, store.index());
    }

    /** Only a restore records a snapshot in the term of the bootstrap entries. */
    private static boolean isRestoredAt(LogFacts log, long index) {
        return log.start().term() == BootstrapLog.TERM && log.start().index() == index;
    }
}
