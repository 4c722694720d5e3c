package dev.cairn.mvcc;

import dev.cairn.files.DiskReserve;
import dev.cairn.memory.MemoryCap;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import dev.cairn.mvcc.backend.lmdb.MapSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a store. Start with {@link #lmdb} or {@link #of}. Each change returns a copy, so an instance never
 * changes once it is returned.
 */
public final class StoreOptions implements Cloneable {
    /** With more, the thread that reads and writes could not keep them busy. */
    private static final int IMPORT_THREADS_MAX = 6;

    private final Backend.Factory backend;
    private final @Nullable Path directory;
    private long flushIntervalNanos = Duration.ofMillis(100).toNanos();
    private long smallFlushIntervalNanos;
    private int flushOperationsMax = 10_000;
    private long overlayBytesMax = 64L << 20;
    private int compactionBatchMax = 1_000;
    private long compactionPauseNanos = Duration.ofMillis(10).toNanos();
    private MemoryPlan memory = MemoryPlan.ofHeap(Runtime.getRuntime().maxMemory());
    private long indexBytesMax = MemoryCap.INDEX.of(memory.heapBytes());
    private Consumer<Throwable> onFailure = failure -> {};
    private StoreMeter meter = StoreMeter.NONE;
    private boolean compresses = true;
    private int importThreads = 1;
    private StoreLimits limits = StoreLimits.DEFAULT;
    private LongSupplier clock = System::nanoTime;

    private StoreOptions(@Nullable Path directory, Backend.Factory backend) {
        this.directory = directory;
        this.backend = backend;
    }

    /**
     * Storage in an LMDB environment in {@code directory}, which can grow until the disk is full. If the system does
     * not grant enough address space for that, there is room for at least twice the quota; otherwise opening the store
     * fails.
     *
     * @param quotaBytes 0 or less for no quota
     */
    public static StoreOptions lmdb(Path directory, long quotaBytes) {
        MapSize map = MapSize.forQuota(quotaBytes);
        return new StoreOptions(directory, new Backend.Factory() {
            @Override
            public Backend open(List<TableRef> tables) {
                return LmdbBackend.open(directory, map, tables);
            }

            @Override
            public Backend openForLoading(List<TableRef> tables) {
                return LmdbBackend.openForLoading(directory, map, tables);
            }
        });
    }

    /**
     * As {@link #lmdb}, but nothing is synced until the store is closed. After a machine crash, the files may be
     * unusable.
     */
    public static StoreOptions lmdbWithoutSync(Path directory, long quotaBytes) {
        Backend.Factory synced = lmdb(directory, quotaBytes).backend();
        return new StoreOptions(directory, new Backend.Factory() {
            @Override
            public Backend open(List<TableRef> tables) {
                return synced.openForLoading(tables);
            }

            @Override
            public Backend openForLoading(List<TableRef> tables) {
                return synced.openForLoading(tables);
            }
        });
    }

    /** Loads the native library for {@link #lmdb}, so that a store opens faster afterwards. Thread-safe. */
    public static void preloadLmdb() {
        try {
            LmdbBackend.loadLibrary();
        } catch (BackendException e) {
            // The same error is reported when a store is opened.
        }
    }

    /** Default settings for any storage. */
    public static StoreOptions of(Backend.Factory backend) {
        return new StoreOptions(null, backend);
    }

    /** Gives the store a memory plan of its own, for a heap of this size. */
    public StoreOptions withHeapBytes(long bytes) {
        return withMemory(MemoryPlan.ofHeap(bytes)).withIndexBytesMax(MemoryCap.INDEX.of(bytes));
    }

    /** Lets the store share the memory plan of its member. */
    public StoreOptions withMemory(MemoryPlan plan) {
        StoreOptions copy = copy();
        copy.memory = plan;
        return copy;
    }

    public StoreOptions withFlush(long intervalNanos, int operationsMax, long bytesMax) {
        StoreOptions copy = copy();
        copy.flushIntervalNanos = intervalNanos;
        copy.flushOperationsMax = operationsMax;
        copy.overlayBytesMax = bytesMax;
        return copy;
    }

    public StoreOptions withSmallFlushInterval(long intervalNanos) {
        StoreOptions copy = copy();
        copy.smallFlushIntervalNanos = intervalNanos;
        return copy;
    }

    public StoreOptions withCompaction(int batchMax, long pauseNanos) {
        StoreOptions copy = copy();
        copy.compactionBatchMax = batchMax;
        copy.compactionPauseNanos = pauseNanos;
        return copy;
    }

    public StoreOptions withIndexBytesMax(long bytesMax) {
        StoreOptions copy = copy();
        copy.indexBytesMax = bytesMax;
        return copy;
    }

    public StoreOptions withLimits(StoreLimits newLimits) {
        StoreOptions copy = copy();
        copy.limits = newLimits;
        return copy;
    }

    public StoreOptions withClock(LongSupplier nanos) {
        StoreOptions copy = copy();
        copy.clock = nanos;
        return copy;
    }

    public StoreOptions withMeter(StoreMeter newMeter) {
        StoreOptions copy = copy();
        copy.meter = newMeter;
        return copy;
    }

    public StoreOptions withImportThreads(int threads) {
        StoreOptions copy = copy();
        copy.importThreads = Math.clamp(threads, 1, IMPORT_THREADS_MAX);
        return copy;
    }

    public StoreOptions withoutCompression() {
        StoreOptions copy = copy();
        copy.compresses = false;
        return copy;
    }

    public StoreOptions onFailure(Consumer<Throwable> handler) {
        StoreOptions copy = copy();
        copy.onFailure = handler;
        return copy;
    }

    /**
     * Called once when the backend fails (disk full, I/O error, damage), on the thread that detects it. The store
     * accepts no writes from then on.
     */
    public Consumer<Throwable> onFailure() {
        return onFailure;
    }

    /** Opens the storage; called once by each {@code MvccStore.open}. */
    public Backend.Factory backend() {
        return backend;
    }

    /** Keeps the load of a store of about this size from filling its disk. */
    public DiskReserve reserve(long expectedBytes) {
        return directory == null ? DiskReserve.none() : DiskReserve.before(directory, expectedBytes);
    }

    /** The usual time between two flushes. */
    public long flushIntervalNanos() {
        return flushIntervalNanos;
    }

    /**
     * The time between two flushes while there are few changes. It is the maximum time for which an applied entry is
     * only in memory, as long as the flusher keeps up.
     */
    public long smallFlushIntervalNanos() {
        return Math.max(flushIntervalNanos, smallFlushIntervalNanos);
    }

    /** The number of changes in memory that starts a flush before the interval is over. */
    public int flushOperationsMax() {
        return flushOperationsMax;
    }

    /**
     * The size of the changes in memory above which the apply loop flushes them itself. If their keys and values take a
     * twentieth of it, a flush starts before the interval is over.
     */
    public long overlayBytesMax() {
        return overlayBytesMax;
    }

    /** The maximum number of revisions that one compaction transaction examines. */
    public int compactionBatchMax() {
        return compactionBatchMax;
    }

    /** The minimum time between two compaction transactions, unless compaction is behind or the store is full. */
    public long compactionPauseNanos() {
        return compactionPauseNanos;
    }

    public MemoryPlan memory() {
        return memory;
    }

    /** The memory for changes of the key index; see {@code BufferedIndex}. */
    public long indexBytesMax() {
        return indexBytesMax;
    }

    public StoreLimits limits() {
        return limits;
    }

    /** The monotonic clock by which the holds of readers age. */
    public LongSupplier clock() {
        return clock;
    }

    public StoreMeter meter() {
        return meter;
    }

    /** Whether long values are compressed, which needs a native library. */
    public boolean compresses() {
        return compresses;
    }

    /** The threads that compress values while the store is loaded, including the one that loads it. */
    public int importThreads() {
        return importThreads;
    }

    /** Whether the process has the memory for a training, which also takes about 10 MiB outside the heap. */
    public boolean trainsDictionaries() {
        return limits.dictionarySampleBytes() <= MemoryCap.DICTIONARY_SAMPLES.of(memory.heapBytes());
    }

    private StoreOptions copy() {
        try {
            return (StoreOptions) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }
}
