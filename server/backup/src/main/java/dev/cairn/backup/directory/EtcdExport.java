package dev.cairn.backup.directory;

import dev.cairn.backup.DatabaseExport;
import dev.cairn.backup.install.StoreRecovery;
import dev.cairn.member.api.StartException;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * Converts the data directory of a stopped member back to etcd's format: writes {@code member/snap/db} and renames the
 * store to {@code member/}{@link #SET_ASIDE}. The log and the {@code .snap} files stay as they are, because their
 * formats are the same. Used once, by one thread.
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
     */
    public record Result(Path database, AppliedState applied, long revision, Path setAside) {}

    /**
     * @param dataDir the value of the server's {@code --data-dir}
     * @param walDir the value of its {@code --wal-dir}, or {@code member/wal} in the data directory if it has none
     * @throws StartException when it is not a data directory of this server, or is in use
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
        if (!Files.exists(lmdb.resolve("data.mdb"))) {
            throw new StartException(
                    Files.exists(database)
                            ? dataDir + " already has an etcd database, and no Cairn store"
                            : dataDir + " has no store");
        }
        try (DataDirectory directory = DataDirectory.openNow(dataDir, member, walDir)) {
            // Reads the whole log, as etcd will.
            List<SnapshotMetadata> recorded = WalReader.validSnapshots(directory.wal());
            SnapshotMetadata start = recorded.isEmpty() ? SnapshotMetadata.EMPTY : recorded.get(recorded.size() - 1);
            AppliedState applied;
            long revision;
            // Completes any recovery that is due after a crash, as a start does.
            try (MvccStore store = new StoreRecovery(directory.wal(), snap, lmdb, path -> StoreOptions.lmdb(path, 0))
                    .open(StoreOptions.lmdb(lmdb, 0), start)) {
                if (!store.quotas().isEmpty()) {
                    throw new StartException("the cluster has prefix quotas, which etcd cannot enforce;"
                            + " remove them with 'etcdutl quota delete' first");
                }
                // Files with this prefix are removed at the next start.
                Path temporary = snap.resolve("tmp-hand-back");
                applied = DatabaseExport.write(store, temporary, progress);
                revision = store.currentRevision();
                Files.move(temporary, database, StandardCopyOption.ATOMIC_MOVE);
                sync(snap);
            }
            Path setAside = member.resolve(SET_ASIDE);
            remove(setAside);
            Files.move(lmdb, setAside, StandardCopyOption.ATOMIC_MOVE);
            sync(member);
            return new Result(database, applied, revision, setAside);
        }
    }

    private static void remove(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            try (Stream<Path> files = Files.list(directory)) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
            Files.delete(directory);
        }
    }

    private static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
