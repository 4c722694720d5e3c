package dev.cairn.mvcc.backend.lmdb;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.files.RetiredFile;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.BackendFigures;
import dev.cairn.mvcc.backend.ReadTxn;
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
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Meta;

/**
 * A backend in one LMDB environment. Thread-safe as described in {@link Backend}.
 *
 * <p><b>The gate</b> is a read-write lock. Every transaction holds its read lock from open to close. Replacing or
 * closing the environment requires the write lock, so no transaction is open then. Use of a closed environment would
 * crash the process; therefore every call to LMDB is made under the gate.
 *
 * <p><b>Pooled readers.</b> Read transactions are reset and renewed instead of created anew, which halves the cost of a
 * get. Environments are opened with {@code MDB_NOTLS}, so that any thread can renew a transaction. There are at most
 * {@link #READERS_MAX} readers at a time; further ones wait.
 *
 * <p><b>Defragmentation.</b> A {@link CompactingCopy} is written to a subdirectory, synced and opened. Then, under the
 * write lock, its files are renamed over the old ones. Each of the files is complete at any moment, and both contain
 * the same pairs, because the caller excludes writers. Files left by a crash are deleted at the next open.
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
    private final ReentrantReadWriteLock gate = new ReentrantReadWriteLock();
    private final Semaphore readers = new Semaphore(READERS_MAX);

    /** The directory of the files. Changes when they are moved. */
    private volatile Path directory;

    // Written under the gate's write lock, read under its read lock.
    private LmdbEnvironment environment;
    private boolean closed;

    private volatile LmdbEnvironment.Usage usage;
    private volatile boolean hasWritten;

    /** A data file of this backend that was replaced on disk. Its space is released when it is not in use any more. */
    private volatile @Nullable RetiredFile replacedFile;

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
    }

    /**
     * Loads the native library. This takes longer than opening an environment, so it can be done on another thread
     * during startup.
     *
     * @throws BackendException when it cannot be loaded
     */
    public static void loadLibrary() {
        try {
            Meta.version();
        } catch (LinkageError e) {
            throw new BackendException(
                    "cannot load the native library of LMDB. It and the library of jffi are unpacked to "
                            + System.getProperty("java.io.tmpdir")
                            + ", which must not be mounted with noexec. Set another directory with -Djava.io.tmpdir,"
                            + " or the locations of both libraries with -Dlmdbjava.native.lib and"
                            + " -Djffi.boot.library.path",
                    e);
        }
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
        readers.acquireUninterruptibly();
        gate.readLock().lock();
        boolean opened = false;
        try {
            checkOpen();
            ReadTxn txn = new LmdbReadTxn(this, environment);
            opened = true;
            return txn;
        } finally {
            if (!opened) {
                released();
            }
        }
    }

    /** Called when a reader has closed its transaction. */
    void released() {
        gate.readLock().unlock();
        readers.release();
    }

    @Override
    public WriteTxn write() {
        gate.readLock().lock();
        boolean opened = false;
        try {
            checkOpen();
            WriteTxn txn = new LmdbWriteTxn(this, environment);
            opened = true;
            return txn;
        } finally {
            if (!opened) {
                gate.readLock().unlock();
            }
        }
    }

    /** Called when the write transaction has ended. */
    void written(boolean committed) {
        try {
            if (committed) {
                usage = environment.usage();
                hasWritten = true;
                environment.setSpaceAside(directory.resolve(DATA_FILE), false);
            }
        } finally {
            gate.readLock().unlock();
        }
    }

    @Override
    public long sizeInUse() {
        return usage.bytes();
    }

    @Override
    public BackendFigures figures() {
        LmdbEnvironment.Usage used = usage;
        long pages = Math.max(used.pages(), sizeOnDisk() / used.pageBytes());
        return new BackendFigures(
                used.pageBytes(),
                pages,
                pages - used.pages(),
                used.mapBytes(),
                READERS_MAX - readers.availablePermits(),
                READERS_MAX);
    }

    @Override
    public long sizeOnDisk() {
        try {
            return Files.size(directory.resolve(DATA_FILE));
        } catch (IOException e) {
            throw new BackendException("cannot stat " + directory.resolve(DATA_FILE), e);
        }
    }

    @Override
    public long freeDiskBytes() {
        return directory.toFile().getUsableSpace();
    }

    @Override
    public long defragment(LongConsumer pace) {
        Path copy = directory.resolve(COPY_DIRECTORY);
        LmdbEnvironment fresh = openCopy(copy, pace);
        try {
            long started = System.nanoTime();
            LmdbEnvironment previous = swap(copy, fresh);
            long paused = System.nanoTime() - started;
            previous.close();
            Directories.sync(directory);
            removeCopy(copy);
            releaseReplacedFile();
            return paused;
        } catch (IOException e) {
            throw new BackendException("cannot finish the swap in " + directory, e);
        }
    }

    private LmdbEnvironment openCopy(Path copy, LongConsumer pace) {
        gate.readLock().lock();
        try {
            checkOpen();
            removeCopy(copy);
            FailPoint.DEFRAG_OPEN_FILE_ERROR.fail(IOException::new);
            Files.createDirectory(copy);
            FailPoint.DEFRAG_BEFORE_COPY.hit();
            FailPoint.DEFRAGDB_FAIL.fail(IOException::new);
            environment.checkTables(tables);
            LmdbEnvironment fresh = LmdbEnvironment.open(copy, map, tables, EnvFlags.MDB_NOSYNC);
            try {
                CompactingCopy.write(environment, fresh, tables, pace);
            } finally {
                fresh.close();
            }
            try (FileChannel channel = FileChannel.open(copy.resolve(DATA_FILE), StandardOpenOption.WRITE)) {
                channel.force(true);
            }
            return LmdbEnvironment.open(copy, map, tables);
        } catch (IOException | LmdbException e) {
            discard(copy, e);
            throw new BackendException("cannot copy to " + copy + ": " + e.getMessage(), e);
        } catch (BackendException e) {
            discard(copy, e);
            throw e;
        } finally {
            gate.readLock().unlock();
        }
    }

    /**
     * Replaces the environment with the copy.
     *
     * @return the previous environment, which is not in use any more. The caller closes it without holding the gate,
     *     because that takes long
     */
    private LmdbEnvironment swap(Path copy, LmdbEnvironment fresh) {
        boolean swapped = false;
        gate.writeLock().lock();
        try {
            checkOpen();
            FailPoint.DEFRAG_BEFORE_RENAME.hit();
            // Move the data file last: until then, a restart opens the previous environment.
            Files.move(copy.resolve(LOCK_FILE), directory.resolve(LOCK_FILE), StandardCopyOption.ATOMIC_MOVE);
            replacedFile = replace(copy.resolve(DATA_FILE), directory.resolve(DATA_FILE));
            LmdbEnvironment before = environment;
            environment = fresh;
            usage = fresh.usage();
            swapped = true;
            return before;
        } catch (IOException e) {
            throw new BackendException("cannot swap " + copy + " into " + directory, e);
        } finally {
            gate.writeLock().unlock();
            if (!swapped) {
                fresh.close();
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
        gate.writeLock().lock();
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
        } finally {
            gate.writeLock().unlock();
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
        gate.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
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
                    releaseReplacedFile();
                }
            }
        } finally {
            gate.writeLock().unlock();
        }
    }

    private void releaseReplacedFile() {
        try (RetiredFile retired = replacedFile) {
            replacedFile = null;
            if (retired != null) {
                retired.giveBack();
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
