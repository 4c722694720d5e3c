package dev.cairn.storage.directory;

import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.WalException;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The data directory of a stopped member, written by this server or by etcd. It is locked, so that this server cannot
 * be started on it meanwhile. Confined to one thread.
 */
public final class StoppedMember implements AutoCloseable {
    private static final long RETRY_MILLIS = 100;

    private final DataDirectory directory;

    private StoppedMember(DataDirectory directory) {
        this.directory = directory;
    }

    /**
     * Locks the directory.
     *
     * @param walDir the value of the server's {@code --wal-dir}
     * @param patience how long to wait until a server releases the lock; zero for no limit
     * @throws StartException when it is not a data directory, or a server runs on it
     */
    public static StoppedMember open(Path dataDir, Optional<Path> walDir, Duration patience)
            throws IOException, StartException, InterruptedException {
        Path member = dataDir.resolve("member");
        if (!Files.isDirectory(member)) {
            Path setAside = dataDir.resolve("old-1");
            throw new StartException(dataDir + " is not the data directory of a member"
                    + (Files.exists(setAside) ? "; data that was set aside is in " + setAside + " or beside it" : ""));
        }
        Path wal = walDir.orElseGet(() -> member.resolve("wal"));
        long deadline = System.nanoTime() + patience.toNanos();
        while (true) {
            try {
                StoppedMember held = new StoppedMember(DataDirectory.openNow(dataDir, member, wal));
                try {
                    held.checkNoEtcdRuns();
                    return held;
                } catch (IOException | StartException e) {
                    held.close();
                    throw e;
                }
            } catch (StartException e) {
                if (!patience.isZero() && System.nanoTime() - deadline >= 0) {
                    throw e;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
            }
        }
    }

    /** A running etcd holds the locks of its log. */
    private void checkNoEtcdRuns() throws IOException, StartException {
        if (!Files.isDirectory(wal())) {
            return;
        }
        try {
            SnapshotMetadata start = WalReader.newestSnapshot(wal()).orElse(SnapshotMetadata.EMPTY);
            WalReader.openForAppend(wal(), start.index(), start.term()).close();
        } catch (WalException.Locked e) {
            throw new StartException("data directory is in use by etcd: " + e.getMessage(), e);
        } catch (WalException e) {
            // The log is damaged or missing, so no etcd runs on it. Its condition is not checked here.
            return;
        }
    }

    /** The directory of the log. */
    public Path wal() {
        return directory.wal();
    }

    /** The directory of the snapshot files. */
    public Path snap() {
        return directory.snap();
    }

    /** The directory of this server's store, which may not exist. */
    public Path lmdb() {
        return directory.lmdb();
    }

    /** Whether there is a store of this server. */
    public boolean hasStore() {
        return directory.hasStore();
    }

    /** The database of an etcd that has not been imported yet; empty when there is none. */
    public Optional<Path> database() {
        return Optional.of(directory.etcdDatabase()).filter(Files::exists);
    }

    /** See {@link DataDirectory#foreignLog}. */
    public Optional<String> foreignLog() {
        return directory.foreignLog();
    }

    /** Opens the store as it is, without applying later entries of the log. */
    public MvccStore openStore() throws StartException {
        if (!hasStore()) {
            throw new StartException(lmdb() + " has no store");
        }
        return MvccStore.open(StoreOptions.lmdb(lmdb(), 0));
    }

    @Override
    public void close() throws IOException {
        directory.close();
    }
}
