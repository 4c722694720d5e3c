package dev.cairn.mvcc.backend.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.TableRef;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/**
 * One open LMDB environment: its tables and its idle read transactions. Thread-safe while open. Use of a closed
 * environment would crash the process, so all but its creator use it between {@link #enter} and {@link #leave}.
 */
final class LmdbEnvironment {
    /** Only the owner may read and write the files, as with etcd. */
    private static final int FILE_MODE = 0600;

    static final int READER_SLOTS = 126;

    /** The name that LMDB gives to the data file. */
    static final String DATA_FILE = "data.mdb";

    /**
     * If the system does not grant the requested address space, the environment takes this fraction of what is
     * available: 1 / SHARE.
     */
    private static final int SHARE = 4;

    private final LockFile lock;
    private final Env<ByteBuffer> env;
    private final List<Dbi<ByteBuffer>> dbis;
    private final MappedPages pages;
    private final SpareSpace spare = new SpareSpace();
    private final UseCount users = new UseCount();
    private final ConcurrentLinkedDeque<LmdbReader> idle = new ConcurrentLinkedDeque<>();

    /** Also those that an error has kept out of {@link #idle}. lmdbjava refuses to close while one of them exists. */
    private final ConcurrentLinkedDeque<LmdbReader> readers = new ConcurrentLinkedDeque<>();

    /** The location of the data file when the environment was opened. */
    private final Path file;

    private final long mapBytes;

    private LmdbEnvironment(Path file, LockFile lock, Env<ByteBuffer> env, List<Dbi<ByteBuffer>> dbis) {
        this.file = file;
        this.lock = lock;
        this.env = env;
        this.mapBytes = env.info().mapSize;
        this.dbis = dbis;
        this.pages = MappedPages.of(file);
    }

    /** Opens an environment. The directory must exist. Fails if the environment is open in any process. */
    static LmdbEnvironment open(Path directory, MapSize map, List<TableRef> tables, EnvFlags... more) {
        LockFile lock = null;
        Env<ByteBuffer> env = null;
        LmdbEnvironment opened = null;
        EnvFlags[] flags = Arrays.copyOf(more, more.length + 2);
        flags[more.length] = EnvFlags.MDB_NOTLS;
        flags[more.length + 1] = EnvFlags.MDB_NORDAHEAD;
        try {
            lock = LockFile.open(directory);
            env = openEnv(directory, map, tables.size(), flags);
            lock.makeExclusive();
            List<Dbi<ByteBuffer>> dbis = new ArrayList<>();
            for (TableRef table : tables) {
                dbis.add(env.dbiBuilder()
                        .name(table.name())
                        .nativeComparator()
                        .flags(DbiFlags.MDB_CREATE)
                        .open());
            }
            opened = new LmdbEnvironment(directory.resolve(DATA_FILE), lock, env, List.copyOf(dbis));
            return opened;
        } catch (IOException e) {
            throw new BackendException(
                    "cannot prepare the LMDB environment in " + directory + ": " + e.getMessage(), e);
        } catch (LmdbException e) {
            throw LmdbFailure.whileWriting(
                    "cannot open the LMDB environment in " + directory, directory.resolve(DATA_FILE), e);
        } finally {
            if (opened == null && env != null) {
                env.close();
            }
            if (opened == null && lock != null) {
                lock.close();
            }
        }
    }

    /** Reserves the requested address space, or a fraction of what is available. */
    private static Env<ByteBuffer> openEnv(Path directory, MapSize map, int tables, EnvFlags... flags) {
        long bytes = map.mostBytes();
        while (true) {
            try {
                Env<ByteBuffer> env = openEnv(directory, bytes, tables, flags);
                if (bytes == map.mostBytes()) {
                    return env;
                }
                // Leave address space for threads, the heap and other environments.
                env.close();
                return openEnv(directory, Math.max(bytes / SHARE, map.leastBytes()), tables, flags);
            } catch (LmdbException e) {
                if (!LmdbFailure.isMapRefused(e)) {
                    throw e;
                }
                if (bytes == map.leastBytes()) {
                    throw new BackendException(
                            "cannot reserve " + bytes + " bytes of address space for the store in " + directory
                                    + ", the minimum for its quota; check 'ulimit -v'",
                            e);
                }
                bytes = Math.max(bytes / 2, map.leastBytes());
            }
        }
    }

    private static Env<ByteBuffer> openEnv(Path directory, long mapBytes, int tables, EnvFlags... flags) {
        return Env.builder(SegmentProxy.INSTANCE)
                .mapSize(mapBytes)
                .maxDbs(tables)
                .maxReaders(READER_SLOTS)
                .filePermissions(FILE_MODE)
                .flags(flags)
                .open(directory);
    }

    /** Returns false if the environment is closed or about to be. */
    boolean enter() {
        return users.enter();
    }

    void leave() {
        users.leave();
    }

    Dbi<ByteBuffer> dbi(TableRef table) {
        return dbis.get(table.ordinal());
    }

    MappedPages pages() {
        return pages;
    }

    /** Returns a reader on the latest committed state. */
    LmdbReader takeReader() {
        LmdbReader reader = idle.pollFirst();
        if (reader == null) {
            return newReader();
        }
        reader.renew();
        return reader;
    }

    private LmdbReader newReader() {
        LmdbReader reader = new LmdbReader(env);
        try {
            readers.add(reader);
            return reader;
        } catch (OutOfMemoryError e) {
            reader.dispose();
            throw e;
        }
    }

    void returnReader(LmdbReader reader) {
        reader.reset();
        idle.addFirst(reader);
    }

    Txn<ByteBuffer> txnWrite() {
        return env.txnWrite();
    }

    /** Syncs commits that were not synced. */
    void sync() {
        try {
            env.sync(true);
        } catch (LmdbException e) {
            throw failure("cannot sync", e);
        }
    }

    /** An exception for a failed write. */
    BackendException failure(String what, LmdbException failure) {
        return LmdbFailure.whileWriting(what, file, failure);
    }

    /** Fails if the environment contains unknown tables, because a copy of the known ones would lose them. */
    void checkTables(List<TableRef> known) throws IOException {
        for (byte[] name : env.dbiNames()) {
            if (known.stream().noneMatch(table -> Arrays.equals(table.name().getBytes(UTF_8), name))) {
                throw new IOException("the table " + new String(name, UTF_8) + " was created by a newer version");
            }
        }
    }

    /**
     * The pages in use.
     *
     * @param tablePages the pages of each table, by its ordinal
     * @param mapBytes the maximum size of the file; more than requested if the file was larger already
     */
    record Usage(long pages, List<Long> tablePages, long pageBytes, long mapBytes) {
        long bytes() {
            return pages * pageBytes;
        }

        long bytes(List<TableRef> tables) {
            long sum = 0;
            for (TableRef table : tables) {
                sum += tablePages.get(table.ordinal());
            }
            return sum * pageBytes;
        }
    }

    /** The pages of all tables, including LMDB's table of tables but not its list of free pages. */
    Usage usage() {
        Stat names = env.stat();
        long pages = pages(names);
        List<Long> tablePages = new ArrayList<>(dbis.size());
        try (Txn<ByteBuffer> txn = env.txnRead()) {
            for (Dbi<ByteBuffer> dbi : dbis) {
                long ofTable = pages(dbi.stat(txn));
                tablePages.add(ofTable);
                pages += ofTable;
            }
        }
        return new Usage(pages, tablePages, names.pageSize, mapBytes);
    }

    /** Reserves disk space after the end of the file as of the last commit, see {@link SpareSpace}. */
    void setSpaceAside(Path place, boolean atOnce) {
        long usedBytes = (env.info().lastPageNumber + 1) * env.stat().pageSize;
        if (atOnce) {
            spare.keep(place, usedBytes);
        } else {
            spare.committed(place, usedBytes);
        }
    }

    private static long pages(Stat stat) {
        return stat.branchPages + stat.leafPages + stat.overflowPages;
    }

    /** Waits for the last user, and closes the environment. Call it once. */
    void close() {
        users.closeAndAwait();
        for (LmdbReader reader = readers.poll(); reader != null; reader = readers.poll()) {
            reader.dispose();
        }
        env.close();
        lock.close();
    }
}
