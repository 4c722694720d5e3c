package dev.cairn.mvcc.backend.lmdb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RetiredFile;
import dev.cairn.gotext.GoErrors;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.BackendStats;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Meta;

/**
 * A backend in one LMDB environment. Thread-safe as described in {@link Backend}.
 *
 * <p><b>Readers never wait</b> for a change of the environment. Every transaction counts as a user of the environment
 * in which it began, and that environment stays open until its last user has left.
 *
 * <p><b>Pooled readers.</b> Read transactions are reset and renewed instead of created anew, which halves the cost of a
 * get. Environments are opened with {@code MDB_NOTLS}, so that any thread can renew a transaction. There are at most
 * {@link #READERS_MAX} readers at a time; further ones wait.
 *
 * <p><b>Defragmentation.</b> A {@link CompactingCopy} is written to a subdirectory, synced and opened. Then its
 * files are renamed over the old ones, and new transactions use it. Each of the files is complete at any moment, and
 * both contain the same pairs, because the caller excludes writers. Files left by a crash are deleted at the next open.
 */
public final class LmdbBackend implements Backend {
    /**
     * The maximum number of simultaneous readers. LMDB's reader table has this size plus slots for the writer and the
     * copy.
     */
    static final int READERS_MAX = 120;

    private static final String DATA_FILE = LmdbEnvironment.DATA_FILE;
    private static final String LOCK_FILE = LockFile.NAME;
    private static final String COPY_DIRECTORY = "defragment.tmp";

    private final MapSize map;

    /** Whether commits are not synced. {@link #close} then syncs all of them. */
    private final boolean loading;

    private final List<TableRef> tables;
    private final Semaphore readers = new Semaphore(READERS_MAX);

    /** The directory of the files. Changes when they are moved. */
    private volatile Path directory;

    private volatile LmdbEnvironment environment;

    /** Held while the backend closes, so that a second caller waits too. */
    private final Object closing = new Object();

    private volatile boolean closed;

    private volatile LmdbEnvironment.Usage usage;

    /** The length of the data file after the last commit. Readers must not ask a file system, which may hang. */
    private volatile long fileBytes;

    private volatile boolean hasWritten;

    /** The data file, once another backend has replaced it on disk. */
    private volatile @Nullable RetiredFile replacedFile;

    /** Why the name of a defragmented data file may not be durable. A crash could then bring the old file back. */
    private volatile @Nullable IOException swapSyncFailure;

    /** What the last defragmentation has left to release. */
    private volatile Retired previous = () -> {};

    private LmdbBackend(Path directory, MapSize map, List<TableRef> tables, boolean loading) {
        loadLibrary();
        this.directory = directory;
        this.map = map;
        this.loading = loading;
        this.tables = List.copyOf(tables);
        this.environment = loading
                ? LmdbEnvironment.open(directory, map, this.tables, EnvFlags.MDB_NOSYNC)
                : LmdbEnvironment.open(directory, map, this.tables);
        this.usage = environment.usage();
        this.fileBytes = fileLength();
    }

    /** The last known length if the file cannot be examined. Writes report a failed disk. */
    private long fileLength() {
        try {
            return Files.size(directory.resolve(DATA_FILE));
        } catch (IOException e) {
            return fileBytes;
        }
    }

    /**
     * Loads the native library. This takes longer than opening an environment, so it can be done on another thread
     * during startup.
     *
     * @throws BackendException when it cannot be loaded, or is not LMDB 0.9
     */
    public static void loadLibrary() {
        try {
            Meta.Version version = Meta.version();
            UnpackedLibrary.delete();
            checkVersion(version.major, version.minor);
            ReaderTable.load();
        } catch (LinkageError e) {
            throw new BackendException(
                    "cannot load the native library of LMDB (" + rootCause(e)
                            + "). If a class is missing, do not minimize"
                            + " the jar. If access is denied, add --enable-native-access. Otherwise, it and the library"
                            + " of jffi are unpacked to "
                            + System.getProperty("java.io.tmpdir")
                            + ", which must not be mounted with noexec. Set another directory with -Djava.io.tmpdir,"
                            + " or the locations of both libraries with -Dlmdbjava.native.lib and"
                            + " -Djffi.boot.library.path",
                    e);
        }
    }

    private static String rootCause(Throwable failure) {
        return failure.getCause() instanceof Throwable cause
                ? rootCause(cause)
                : failure.toString().lines().findFirst().orElse("");
    }

    /** LMDB 1.0 has another file format. It would reject an intact store as invalid, which counts as damage. */
    static void checkVersion(int major, int minor) {
        if (major != 0 || minor != 9) {
            throw new BackendException(
                    "the store needs LMDB 0.9, but LMDB " + major + "." + minor
                            + " is loaded, which has another file format. Use org.lmdbjava:native 0.9.x, and do not"
                            + " point -Dlmdbjava.native.lib to another version",
                    null);
        }
    }

    /** Whether this exception itself, not one of its causes, reports a damaged data file. */
    public static boolean isDamage(Throwable failure) {
        return LmdbFailure.isDamage(failure);
    }

    /** As {@link #open(Path, MapSize, List)}, with a fixed maximum size of the data. */
    public static LmdbBackend open(Path directory, long mapBytes, List<TableRef> tables) {
        return open(directory, MapSize.exactly(mapBytes), tables);
    }

    /**
     * Opens or creates the environment in the directory. The directory entries of its files are durable when this
     * returns.
     */
    public static LmdbBackend open(Path directory, MapSize map, List<TableRef> tables) {
        prepare(directory);
        LmdbBackend backend = new LmdbBackend(directory, map, tables, false);
        try {
            backend.syncNames();
            return backend;
        } catch (BackendException e) {
            backend.close();
            throw e;
        }
    }

    /**
     * As {@link #open(Path, MapSize, List)}, for a bulk load: commits are not synced, and {@link #close} syncs
     * everything. If the machine crashes before that, the files are unusable.
     */
    public static LmdbBackend openForLoading(Path directory, MapSize map, List<TableRef> tables) {
        prepare(directory);
        return new LmdbBackend(directory, map, tables, true);
    }

    /**
     * Syncs the directory and its parent. If the directory entry of a file is lost, so is the file, even if its content
     * was synced.
     */
    private void syncNames() {
        try {
            Directories.sync(directory);
            Path parent = directory.toAbsolutePath().getParent();
            if (parent != null) {
                Directories.sync(parent);
            }
        } catch (IOException e) {
            throw new BackendException("cannot sync " + directory, e);
        }
    }

    private static void prepare(Path directory) {
        try {
            Files.createDirectories(directory);
            removeCopy(directory.resolve(COPY_DIRECTORY));
        } catch (IOException e) {
            throw new BackendException("cannot prepare " + directory, e);
        }
    }

    @Override
    public ReadTxn read() {
        LmdbEnvironment entered = enter();
        try {
            readers.acquireUninterruptibly();
        } catch (OutOfMemoryError e) {
            entered.leave();
            throw e;
        }
        try {
            return new LmdbReadTxn(this, entered);
        } catch (RuntimeException | Error e) {
            released(entered);
            throw e;
        }
    }

    /** Called when a reader has closed its transaction. */
    void released(LmdbEnvironment entered) {
        readers.release();
        entered.leave();
    }

    /** Returns the current environment, which the caller must leave. */
    private LmdbEnvironment enter() {
        while (true) {
            checkOpen();
            LmdbEnvironment current = environment;
            // An environment refuses only after it was replaced or the backend was closed.
            if (current.enter()) {
                return current;
            }
        }
    }

    @Override
    public WriteTxn write() {
        IOException failure = swapSyncFailure;
        if (failure != null) {
            throw new BackendException("cannot sync " + directory + " after a defragmentation", failure);
        }
        LmdbEnvironment entered = enter();
        try {
            return new LmdbWriteTxn(this, entered);
        } catch (RuntimeException | Error e) {
            entered.leave();
            throw e;
        }
    }

    /** Called when the write transaction has ended. */
    void written(boolean committed) {
        try {
            if (committed) {
                fileBytes = fileLength();
                usage = environment.usage();
                hasWritten = true;
                environment.setSpaceAside(directory.resolve(DATA_FILE), false);
            }
        } finally {
            environment.leave();
        }
    }

    int pageBytes() {
        return (int) usage.pageBytes();
    }

    @Override
    public long sizeInUse() {
        return usage.bytes();
    }

    @Override
    public long sizeInUse(List<TableRef> chosen) {
        return usage.bytes(chosen);
    }

    @Override
    public BackendStats stats() {
        LmdbEnvironment.Usage used = usage;
        long pages = Math.max(used.pages(), sizeOnDisk() / used.pageBytes());
        return new BackendStats(
                used.pageBytes(),
                pages,
                pages - used.pages(),
                used.mapBytes(),
                READERS_MAX - readers.availablePermits(),
                READERS_MAX);
    }

    @Override
    public long sizeOnDisk() {
        return fileBytes;
    }

    @Override
    public long freeDiskBytes() {
        return directory.toFile().getUsableSpace();
    }

    @Override
    public Retired defragment(LongConsumer pace) {
        // Still open only if the last call failed after its swap.
        previous.close();
        Path copy = directory.resolve(COPY_DIRECTORY);
        LmdbEnvironment before = enter();
        try {
            swap(copy, openCopy(copy, pace));
            syncSwap();
            removeCopy(copy);
            return previous;
        } catch (IOException e) {
            throw new BackendException("cannot finish the swap in " + directory, e);
        } finally {
            before.leave();
        }
    }

    private void syncSwap() throws IOException {
        try {
            Directories.sync(directory);
        } catch (IOException e) {
            swapSyncFailure = e;
            throw e;
        }
    }

    private LmdbEnvironment openCopy(Path copy, LongConsumer pace) {
        try {
            removeCopy(copy);
            FailPoint.DEFRAG_OPEN_FILE_ERROR.fail(IOException::new);
            Files.createDirectory(copy);
            FailPoint.DEFRAG_BEFORE_COPY.hit();
            FailPoint.DEFRAGDB_FAIL.fail(IOException::new);
            environment.checkTables(tables);
            DiskReserve reserve = DiskReserve.before(copy, sizeInUse());
            LmdbEnvironment fresh = LmdbEnvironment.open(copy, map, tables, EnvFlags.MDB_NOSYNC);
            try {
                CompactingCopy.write(environment, fresh, tables, reserve, pace);
            } finally {
                fresh.close();
            }
            try (FileChannel channel = FileChannel.open(copy.resolve(DATA_FILE), StandardOpenOption.WRITE)) {
                channel.force(true);
            }
            return LmdbEnvironment.open(copy, map, tables);
        } catch (IOException | LmdbException | DamagedPagesException e) {
            discard(copy, e);
            throw new BackendException("cannot copy to " + copy + ": " + GoErrors.text(e), e);
        } catch (BackendException e) {
            discard(copy, e);
            throw e;
        }
    }

    /** Replaces the environment with the copy. Readers of the previous one go on. */
    private void swap(Path copy, LmdbEnvironment fresh) {
        try {
            FailPoint.DEFRAG_BEFORE_RENAME.hit();
            // Move the data file last: until then, a restart opens the previous environment.
            Files.move(copy.resolve(LOCK_FILE), directory.resolve(LOCK_FILE), StandardCopyOption.ATOMIC_MOVE);
            previous = new Replaced(environment, replace(copy.resolve(DATA_FILE), directory.resolve(DATA_FILE)));
        } catch (IOException e) {
            fresh.close();
            throw new BackendException("cannot swap " + copy + " into " + directory, e);
        }
        environment = fresh;
        usage = fresh.usage();
        fileBytes = fileLength();
    }

    /** An environment whose data file was replaced by a defragmented one. Thread-safe. */
    private static final class Replaced implements Retired {
        private final LmdbEnvironment environment;
        private final RetiredFile file;
        private final Object lock = new Object();

        @GuardedBy("lock")
        private boolean released;

        Replaced(LmdbEnvironment environment, RetiredFile file) {
            this.environment = environment;
            this.file = file;
        }

        @Override
        public void close() {
            synchronized (lock) {
                if (!released) {
                    released = true;
                    environment.close();
                    freeSpaceOf(file);
                }
            }
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>The files are renamed over those of the other backend, as in defragmentation. The other backend continues to
     * use its own files, which are then deleted from the directory.
     */
    @Override
    public void replaceStoreOf(Backend other) {
        LmdbBackend before = (LmdbBackend) other;
        try {
            checkOpen();
            Path from = directory;
            Path to = before.directory;
            before.replacedFile = replace(from.resolve(DATA_FILE), to.resolve(DATA_FILE));
            Files.move(from.resolve(LOCK_FILE), to.resolve(LOCK_FILE), StandardCopyOption.ATOMIC_MOVE);
            directory = to;
            Directories.sync(to);
            Files.deleteIfExists(from);
        } catch (IOException e) {
            throw new BackendException("cannot move " + directory + " to " + before.directory, e);
        }
    }

    /** Moves a file over another one. Returns the replaced file, which has no directory entry any more. */
    private static RetiredFile replace(Path file, Path other) throws IOException {
        RetiredFile replaced = RetiredFile.open(other);
        try {
            Files.move(file, other, StandardCopyOption.ATOMIC_MOVE);
            return replaced;
        } catch (IOException e) {
            replaced.close();
            throw e;
        }
    }

    @Override
    public void close() {
        synchronized (closing) {
            if (closed) {
                return;
            }
            closed = true;
            previous.close();
            try {
                if (loading) {
                    environment.sync();
                    syncNames();
                }
                if (hasWritten && replacedFile == null) {
                    // The disk may be full at the next start.
                    environment.setSpaceAside(directory.resolve(DATA_FILE), true);
                }
            } finally {
                environment.close();
                freeSpaceOf(replacedFile);
            }
        }
    }

    private static void freeSpaceOf(@Nullable RetiredFile file) {
        try (file) {
            if (file != null) {
                file.giveBack();
            }
        } catch (IOException e) {
            // The file is deleted and closed, so the file system frees its space at once.
        }
    }

    private void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the backend is closed");
        }
    }

    private static void removeCopy(Path copy) throws IOException {
        Files.deleteIfExists(copy.resolve(DATA_FILE));
        Files.deleteIfExists(copy.resolve(LOCK_FILE));
        Files.deleteIfExists(copy);
    }

    /** A partial copy is useless, and the failure may have been caused by a lack of space. */
    private static void discard(Path copy, Exception cause) {
        try {
            removeCopy(copy);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }
}
