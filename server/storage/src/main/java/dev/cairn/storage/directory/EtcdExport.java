package dev.cairn.storage.directory;

import dev.cairn.files.Directories;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.V2StoreFormat;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.storage.snapshot.DatabaseExport;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalContents;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalRepair;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts the data directory of a stopped member back to etcd's format: writes {@code member/snap/db} and renames the
 * store to {@code member/}{@link #SET_ASIDE}. The log and the {@code .snap} files have the same formats in both. Used
 * once, by one thread.
 *
 * <p>A Raft snapshot is recorded at the last applied entry, so that etcd neither replays earlier entries nor sends them
 * to others. etcd stops at a change of a quota, and after a downgrade at the former cluster version.
 *
 * <p>After a crash, the store is still in place, and both the server and another export can continue with it. If a
 * Cairn server is started on the converted directory again, it imports etcd's database like any other.
 */
public final class EtcdExport {
    /** The new name of the store's directory, which may be deleted once etcd serves. */
    public static final String SET_ASIDE = "lmdb.handed-back";

    private EtcdExport() {}

    /**
     * The result of an export.
     *
     * @param database etcd's database file
     * @param applied the last entry that the database includes; etcd continues with the log from there
     * @param setAside the renamed store
     * @param version the oldest release of etcd that starts on the directory; null if the cluster has no version yet
     */
    public record Result(
            Path database,
            AppliedState applied,
            long revision,
            Path setAside,
            @Nullable ServerVersion version) {}

    /**
     * @param dataDir the value of the server's {@code --data-dir}
     * @param walDir the value of its {@code --wal-dir}, or {@code member/wal} in the data directory if it has none
     * @throws StartException when it is not a data directory of this server, is in use, or the log is not its own
     */
    public static Result run(Path dataDir, Path walDir, DatabaseExport.Progress progress)
            throws IOException, StartException, InterruptedException {
        Path member = dataDir.resolve("member");
        Path snap = member.resolve("snap");
        Path lmdb = member.resolve("lmdb");
        Path database = snap.resolve("db");
        if (!Files.isDirectory(member)) {
            throw new StartException(dataDir + " is not the data directory of a member");
        }
        if (!StoreRecovery.hasStore(lmdb)) {
            throw new StartException(
                    Files.exists(database)
                            ? dataDir + " already has an etcd database, and no Cairn store"
                            : dataDir + " has no store");
        }
        DataDirectory.refuseMountPoints(lmdb);
        try (DataDirectory directory = DataDirectory.openNow(dataDir, member, walDir)) {
            Optional<String> foreign = directory.foreignLog();
            if (foreign.isPresent()) {
                throw new StartException(foreign.get());
            }
            // Reads the whole log, as etcd will.
            List<SnapshotMetadata> recorded = WalReader.validSnapshots(directory.wal());
            SnapshotMetadata start = recorded.isEmpty() ? SnapshotMetadata.EMPTY : recorded.getLast();
            AppliedState applied;
            long revision;
            String version;
            // Completes any recovery that is due after a crash, as a start does.
            try (MvccStore store = new StoreRecovery(directory.wal(), snap, lmdb, path -> StoreOptions.lmdb(path, 0))
                    .open(StoreOptions.lmdb(lmdb, 0), start)) {
                if (!store.quotas().isEmpty()) {
                    throw new StartException("the cluster has prefix quotas, which etcd cannot enforce;"
                            + " remove them with 'etcdutl quota delete' first");
                }
                Cluster.View members = new Cluster(new MemberIdentity(0, 0), store).view();
                version = members.version();
                closeLog(directory.wal(), snap, start, store.appliedState(), members);
                // Files with this prefix are removed at the next start.
                Path temporary = snap.resolve("tmp-hand-back");
                applied = DatabaseExport.write(store, temporary, progress);
                revision = store.currentRevision();
                new Pairing(directory.wal(), lmdb).dissolve();
                Files.move(temporary, database, StandardCopyOption.ATOMIC_MOVE);
                Directories.sync(snap);
            }
            Path setAside = member.resolve(SET_ASIDE);
            Directories.deleteTree(setAside);
            Files.move(lmdb, setAside, StandardCopyOption.ATOMIC_MOVE);
            Directories.sync(member);
            return new Result(
                    database, applied, revision, setAside, version == null ? null : ServerVersion.require(version));
        }
    }

    /** Checks the entries that etcd will apply, and records a snapshot before them. */
    private static void closeLog(
            Path wal, Path snap, SnapshotMetadata start, AppliedState applied, Cluster.View members)
            throws IOException, StartException {
        try {
            checkAndRecord(wal, snap, start, applied, members);
        } catch (WalException.Torn e) {
            WalRepair.repair(wal);
            checkAndRecord(wal, snap, start, applied, members);
        }
    }

    private static void checkAndRecord(
            Path wal, Path snap, SnapshotMetadata start, AppliedState applied, Cluster.View members)
            throws IOException, StartException {
        LogTail tail = new LogTail(start, applied);
        try (WalReader reader = WalReader.openForAppend(wal, start.index(), start.term())) {
            WalContents log = reader.read(tail);
            if (applied.index() < start.index() || applied.index() > log.lastIndex()) {
                throw new StartException("the store ends at entry " + applied.index() + ", but the log in " + wal
                        + " has the entries after " + start.index() + " up to " + log.lastIndex());
            }
            if (tail.unappliedEntries().stream().anyMatch(EntryFields::isOnlyForCairn)) {
                throw new StartException("the log has a change of a prefix quota or of a role that is not applied yet;"
                        + " start the member, remove all quotas with 'etcdutl quota delete', and stop it again");
            }
            if (applied.index() == start.index()) {
                return;
            }
            SnapshotMetadata place =
                    new SnapshotMetadata(ConfStateFormat.confState(members), applied.index(), applied.term());
            new SnapStore(snap).save(new Snapshot(V2StoreFormat.encode(members), place));
            HardState logged = log.hardState();
            try (WalWriter writer = WalWriter.resume(reader, WalOptions.of(Runnable::run, WalListener.NONE))) {
                // A snapshot counts only if the log knows that its entry is committed.
                writer.append(
                        List.of(),
                        new HardState(logged.term(), logged.vote(), Math.max(logged.commit(), applied.index())));
                writer.saveSnapshot(place);
            }
        }
    }
}
