package dev.cairn.storage.install;

import dev.cairn.bbolt.BoltException;
import dev.cairn.files.Directories;
import dev.cairn.files.RetiredFile;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.scrub.LastRun;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the store of a restarting member at least to the index at which its log begins. Used once, by the thread that
 * starts the member and holds the lock of the data directory.
 *
 * <p><b>A data directory of etcd</b> has its database in {@code member/snap/db}. It is imported and renamed to
 * {@link #SET_ASIDE}, so that etcd does not find it: an etcd that started on it again would find a log with later
 * entries. The log and the {@code .snap} files stay as they are, because their formats are the same.
 *
 * <p><b>A received snapshot</b> may have been recorded in the log without having replaced the store when the process
 * ended. It is then imported from its file.
 *
 * <p>In both cases the new store is built in a separate directory and moved into place by a rename when it is complete
 * and durable. After an earlier crash, the next start begins again.
 */
public final class StoreRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRecovery.class);

    /** The name of etcd's database, and its name after it has been imported. */
    private static final String DATABASE = "db";

    private static final String SET_ASIDE = "db.taken-over";

    /** Cairn does not replay such a log by itself, because the store's volume may only be unmounted. */
    private static final String REBUILD = "; if etcd was the last to run here, start it once to rebuild its database";

    private final Path wal;
    private final Path snap;
    private final Path lmdb;
    private final SnapStore files;
    private final StagingStores staging;
    private final LastRun lastRun;

    /**
     * @param lmdb the directory of the store, which may not exist yet
     * @param stores returns the options of a store that is built in the given directory
     */
    public StoreRecovery(Path wal, Path snap, Path lmdb, Function<Path, StoreOptions> stores) {
        this.wal = wal;
        this.snap = snap;
        this.lmdb = lmdb;
        this.files = new SnapStore(snap);
        Path member = lmdb.getParent();
        if (member == null) {
            throw new IllegalArgumentException("store has no parent directory: " + lmdb);
        }
        this.staging = new StagingStores(lmdb, stores);
        this.lastRun = new LastRun(member, wal);
    }

    /**
     * Opens the store, after replacing it if necessary.
     *
     * @param start the newest snapshot record in the log from which a member may start
     * @throws StartException when there is no store, or a database of etcd contradicts it
     */
    public MvccStore open(StoreOptions options, SnapshotMetadata start) throws IOException, StartException {
        files.removeTemporaries();
        staging.removeAll();
        if (!hasStore(lmdb)) {
            throw lastRun.missing("data directory has a WAL (" + wal + ") but no store (" + lmdb + ")"
                    + (start.index() == 0 ? REBUILD : ""));
        }
        if (Files.exists(snap.resolve(DATABASE))) {
            checkNotInUse(start);
            retireDatabase(options, start);
        }
        MvccStore store = MvccStore.open(options);
        long applied = store.appliedState().index();
        Path received = files.databaseFile(start.index());
        if (applied >= start.index() || !Files.exists(received)) {
            return store;
        }
        store.close();
        LOG.atInfo()
                .setMessage("importing received snapshot that is newer than the store")
                .addKeyValue("snapshot-index", start.index())
                .addKeyValue("applied-index", applied)
                .log();
        importReceived(received, start);
        RetiredFile.deleteIfExists(received);
        return MvccStore.open(options);
    }

    /** Whether the directory of a store, which need not exist, has one. A lock file alone is none. */
    public static boolean hasStore(Path lmdb) {
        return Files.exists(lmdb.resolve(StagingStores.DATA_FILE));
    }

    /** Whether the directory has a database of etcd and no store, so that {@link #takeOver} must come first. */
    public boolean belongsToEtcd() {
        return Files.exists(snap.resolve(DATABASE)) && !hasStore(lmdb);
    }

    /**
     * Creates the store from a database of etcd. From then on, etcd cannot start on the directory.
     *
     * @param applied the last log entry that the database includes
     */
    public void takeOver(Path database, AppliedState applied, EtcdMembership membership) throws IOException {
        LOG.atInfo()
                .setMessage("taking over the data directory of etcd")
                .addKeyValue("database", database)
                .log();
        install(database, applied.index(), into -> DatabaseImport.run(database, into, membership, applied.term()));
        setAside();
    }

    /** A running etcd holds the locks of its log. */
    public void checkNotInUse(SnapshotMetadata start) throws IOException, StartException {
        try {
            WalReader.openForAppend(wal, start.index(), start.term()).close();
        } catch (WalException.Locked e) {
            throw new StartException(
                    "data directory is in use by another process, possibly etcd: " + e.getMessage(), e);
        }
    }

    /** There is a store as well as a database. */
    private void retireDatabase(StoreOptions options, SnapshotMetadata start) throws IOException, StartException {
        Path database = snap.resolve(DATABASE);
        if (DatabaseSummary.read(database).isEmpty()) {
            // An etcd was started here without an export, and has failed.
            Files.delete(database);
            return;
        }
        long ofStore;
        try (MvccStore store = MvccStore.open(options)) {
            ofStore = store.appliedState().index();
        }
        Optional<String> conflict = conflict(wal, snap, lmdb, ofStore, start);
        if (conflict.isPresent()) {
            throw new StartException(conflict.get());
        }
        setAside();
    }

    /**
     * The refusal of a directory with a store as well as a database. After an interrupted import or export, both end at
     * the same entry. In any other case a person must choose, unless the database is empty. Changes no file.
     *
     * @param ofStore the applied index of the store
     */
    public static Optional<String> conflict(Path wal, Path snap, Path lmdb, long ofStore, SnapshotMetadata start)
            throws IOException {
        Path database = snap.resolve(DATABASE);
        DatabaseSummary summary = DatabaseSummary.read(database);
        long ofDatabase = summary.appliedIndex();
        boolean importedReceived = ofDatabase < ofStore
                && ofStore == start.index()
                && Files.exists(new SnapStore(snap).databaseFile(ofStore));
        if (summary.isEmpty() || ofDatabase == ofStore || importedReceived) {
            return Optional.empty();
        }
        String cause = ofDatabase > ofStore
                ? "etcd has used this data directory since the store was created"
                : "the database was restored or copied into this data directory";
        String advice = ofDatabase > ofStore
                ? ". If etcd was the last to run here, that is the database: move " + lmdb + " away"
                : ". If Cairn was the last to run here, and the log was not replaced, that is the store: move "
                        + database + " away";
        return Optional.of("database " + database + " has applied index " + ofDatabase + ", but the store in " + lmdb
                + " has " + ofStore + ": " + cause + "; keep the one that belongs to the log in " + wal
                + ", and move the other away" + advice);
    }

    /** The file was imported once when it arrived, so content that cannot be imported now has been damaged since. */
    private void importReceived(Path database, SnapshotMetadata snapshot) throws IOException, StopException {
        try {
            install(database, snapshot.index(), into -> DatabaseImport.run(database, into, files.load(snapshot)));
        } catch (IOException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            if (cause instanceof BoltException
                    || cause instanceof InvalidContentException
                    || cause instanceof SnapshotSink.DamagedContentException) {
                throw new StopException(new StopReason.Checksum(GoErrors.text(e)));
            }
            throw e;
        }
    }

    private interface Import {
        AppliedState run(StoreOptions into) throws IOException;
    }

    /** A failed import is deleted at once, because it may have filled the disk on which etcd is to start again. */
    private void install(Path database, long index, Import work) throws IOException {
        files.removeTemporaries();
        staging.removeAll();
        Path directory = staging.create();
        try {
            AppliedState applied = work.run(staging.options(directory));
            if (applied.index() != index) {
                throw new IOException(
                        "database " + database + " has applied index " + applied.index() + ", expected " + index);
            }
            StagingStores.move(directory, lmdb);
        } finally {
            StagingStores.remove(directory);
        }
    }

    private void setAside() throws IOException {
        Path to = snap.resolve(SET_ASIDE);
        // The database of an earlier import is the operator's to delete.
        for (int number = 1; Files.exists(to); number++) {
            Path earlier = snap.resolve(SET_ASIDE + "." + number);
            if (!Files.exists(earlier)) {
                Files.move(to, earlier, StandardCopyOption.ATOMIC_MOVE);
            }
        }
        Files.move(snap.resolve(DATABASE), to, StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(snap);
        LOG.atInfo()
                .setMessage("moved imported etcd database aside; it can be deleted")
                .addKeyValue("path", to)
                .log();
    }
}
