package dev.cairn.mvcc.flush;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.Flusher;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.backend.lmdb.LmdbBackend;
import dev.cairn.mvcc.compaction.Compactor;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.RevisionWriter;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.index.BufferedIndex;
import dev.cairn.mvcc.index.KeyCounts;
import dev.cairn.mvcc.overlay.ChangeList;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import dev.cairn.mvcc.recovery.PartialEntryCleanup;
import dev.cairn.mvcc.recovery.StoreAtStart;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import dev.cairn.mvcc.view.StoreState;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The only writer of the backend.
 *
 * <p><b>Flush.</b> A flush freezes the overlay between two log entries and writes the frozen generation in one
 * transaction, together with the applied index, term and configuration. Once that is durable, the generation is
 * dropped. Readers find the changes in the overlay until then, and in the backend afterwards.
 *
 * <p><b>Long entries.</b> An entry with many changes, such as the deletion of a million keys, is flushed in parts while
 * it is applied, so that it does not fill the memory. The parts contain only versions. The index, the term and the
 * small tables are written with the end of the entry. {@link PartialEntryCleanup} handles a crash in between.
 *
 * <p><b>Pace of compaction.</b> A compaction pauses between its steps, and leaves the disk to writes. If it has not
 * ended when the next one is ready, history comes faster than it goes, as on a member that catches up. Each flush is
 * then followed by steps in proportion to its size. If the disk cannot do both, the overlay fills and slows the writes.
 *
 * <p><b>Failure.</b> If a write to the backend fails, the frozen generation is kept, so reads continue to work, but the
 * store accepts no more writes. Nothing is retried, because after a failed sync the state on disk is unknown.
 *
 * <p><b>Locks.</b> The lock serializes the threads that write: the one that runs {@link #doWork}, an apply loop that
 * found the overlay full, and callers that need all changes in the backend. It is acquired before the overlay's lock,
 * never while holding it. It is fair, so that the thread of {@code doWork} cannot starve an apply loop that waits for
 * room.
 */
public final class StoreFlusher implements Flusher {
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Logger LOG = LoggerFactory.getLogger(StoreFlusher.class);

    /**
     * If keys and values take {@code 1 / FLUSH_SHARE} of the overlay's limit, a flush starts before the interval is
     * over. Large values that stay in memory survive several collections of the young generation, and then fill the
     * heap until a full collection. Small values do not cause more frequent flushes, because the overlay's overhead is
     * not counted here.
     */
    private static final int FLUSH_SHARE = 20;

    /**
     * Changes below {@code 1 / SMALL_FLUSH_SHARE} of the overlay's limit may wait longer. They are safe in the log, and
     * the two syncs of a commit cost more than writing them, and delay the syncs of the log.
     */
    private static final int SMALL_FLUSH_SHARE = 128;

    private final StoreState state;
    private final StoreOptions options;
    private final Compactor compactor;
    private final RevisionWriter revisions;
    private final WriterLock lock = new WriterLock();

    /** Held throughout a defragmentation, and acquired before the lock. */
    private final Object defragmenting = new Object();

    /** An entry whose changes take more than {@code 1 / PART_SHARE} of the overlay's limit is flushed in parts. */
    private static final int PART_SHARE = 8;

    /**
     * The parts after the first are smaller, so that the one that is written and the one that grows fit into the heap's
     * survivor space together. Otherwise every change would be promoted, and kept until a full collection. The first
     * part is larger so that few entries are split at all, because a split writes the whole buffered index.
     */
    private static final int LATER_PART_SHARE = 16;

    /** A part has fewer changes than usual if the overlay cannot hold so many of this size. */
    private static final long SMALL_CHANGE_BYTES = 256;

    private static final long LOCK_WAIT_MILLIS = 1;

    /** With the default batch of 1000, a compaction that is behind examines twice as many changes as are flushed. */
    private static final int CHANGES_PER_EXTRA_STEP = 500;

    private final long partChanges;

    private volatile long durableIndex;
    private volatile boolean closing;
    private volatile boolean abandoned;

    /** A flush counts a step after this many versions or keys. */
    private static final int STEP_ROWS = 256;

    private final AtomicLong entrySteps = new AtomicLong();

    /** The steps of defragmentations, flushes and compactions. */
    private final AtomicLong writerSteps = new AtomicLong();

    /** The newest revision made durable by the last flush of complete entries. */
    @GuardedBy("lock")
    private long durableRevision;

    @GuardedBy("lock")
    private boolean unfinished;

    /** The newest revision in the parts of an unfinished entry that were flushed. */
    @GuardedBy("lock")
    private long unfinishedRevision;

    @GuardedBy("lock")
    private long flushedAtNanos;

    @GuardedBy("lock")
    private long compactedAtNanos;

    @GuardedBy("lock")
    private boolean hasClock;

    @GuardedBy("lock")
    private long busyAtNanos;

    private volatile boolean idle;

    /** The changes that were flushed while compaction was behind, and for which it has not yet taken extra steps. */
    @GuardedBy("lock")
    private long unmatchedChanges;

    /** A fair lock that tells which threads depend on the progress of its holder. */
    private static final class WriterLock extends ReentrantLock {
        WriterLock() {
            super(true);
        }

        boolean isHeldOrAwaitedBy(Thread thread) {
            return getOwner() == thread || hasQueuedThread(thread);
        }
    }

    public StoreFlusher(StoreState state, StoreOptions options, Compactor compactor, long durableIndex) {
        this.durableRevision = state.current();
        this.state = state;
        this.options = options;
        this.compactor = compactor;
        this.partChanges =
                Math.min(options.limits().partChanges(), Math.max(2, options.overlayBytesMax() / SMALL_CHANGE_BYTES));
        this.revisions = new RevisionWriter(state.failure(), options);
        this.durableIndex = durableIndex;
    }

    @Override
    public int doWork(long nowNanos) {
        lock.lock();
        try {
            state.checkWritable();
            if (!hasClock) {
                hasClock = true;
                busyAtNanos = nowNanos;
                flushedAtNanos = nowNanos;
                compactedAtNanos = nowNanos - options.compactionPauseNanos();
            }
            int done = 0;
            if (nowNanos - flushedAtNanos >= flushIntervalNanos()) {
                flushedAtNanos = nowNanos;
                done += flushLocked() ? 1 : 0;
                revisions.trainIfDue();
            }
            if (nowNanos - compactedAtNanos >= options.compactionPauseNanos() && compactor.isPending()) {
                compactedAtNanos = nowNanos;
                done += compactLocked() ? 1 : 0;
            }
            if (done > 0 || compactor.isPending() || state.overlay().view().bytes() > 0) {
                busyAtNanos = nowNanos;
            }
            idle = nowNanos - busyAtNanos >= IDLE_NANOS;
            return done + catchUp();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public boolean isIdle() {
        return idle;
    }

    @GuardedBy("lock")
    private int catchUp() {
        int steps = 0;
        while (unmatchedChanges > 0 && !closing && compactor.isBehind() && compactLocked()) {
            unmatchedChanges -= CHANGES_PER_EXTRA_STEP;
            steps++;
        }
        unmatchedChanges = 0;
        return steps;
    }

    /**
     * Removes compacted history and flushes until no bytes are missing. Called on the apply loop between two entries.
     *
     * @param missingBytes called with the lock, because a flush in progress counts its changes twice
     * @return false if bytes are still missing, and nothing more can be freed now
     */
    public boolean reclaim(LongSupplier missingBytes) {
        lock.lock();
        try {
            state.checkWritable();
            for (long missing; (missing = missingBytes.getAsLong()) > 0; ) {
                // A compaction starts after its flush, and changes take less room in the backend than in the overlay.
                boolean flushHelps = compactor.durable() < state.compacted()
                        || missing <= state.overlay().view().bytes();
                if (!compactLocked() && !(flushHelps && flushLocked())) {
                    return false;
                }
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** The time after the last flush at which the present changes are due. */
    @GuardedBy("lock")
    private long flushIntervalNanos() {
        OverlayGeneration changes = state.overlay().view().active();
        if (changes.operations() >= options.flushOperationsMax()
                || changes.dataBytes() >= options.overlayBytesMax() / FLUSH_SHARE
                || (compactor.durable() < state.compacted() && compactor.isAwaited())) {
            return 0;
        }
        // Only keys may wait. A compaction starts after its flush, and offline tools read the members from the backend.
        boolean small = changes.bytes() < options.overlayBytesMax() / SMALL_FLUSH_SHARE && !changes.hasPairs();
        return small ? options.smallFlushIntervalNanos() : options.flushIntervalNanos();
    }

    @Override
    public void flush() {
        lock.lock();
        try {
            state.checkWritable();
            flushCompletely();
        } finally {
            lock.unlock();
        }
    }

    /** For callers that rely on the backend having whole entries. A flush during the close waits for no open entry. */
    @GuardedBy("lock")
    private void flushCompletely() {
        flushLocked();
        if (closing) {
            throw new IllegalStateException("the store is closed");
        }
    }

    /** Flushes if the overlay exceeds its limit or its account. Called on the apply loop between two entries. */
    public void flushIfFull() {
        if (state.overlay().view().bytes() > options.overlayBytesMax()
                || options.memory().account(MemoryUse.STORE).isOverdrawn()) {
            flush();
        }
    }

    /**
     * Whether a part of the open entry must be flushed after this many changes. Called on the apply loop.
     *
     * @param keyBytes the length of the keys that were changed since the last part
     * @param partlyFlushed whether a part of these changes was flushed already
     */
    public boolean isPartDue(long changes, long keyBytes, boolean partlyFlushed) {
        long partBytes = options.overlayBytesMax() / (partlyFlushed ? LATER_PART_SHARE : PART_SHARE);
        return (changes % partChanges == 0 || keyBytes >= options.limits().keyBytesAtOnce())
                && state.overlay().view().active().bytes() > partBytes;
    }

    /**
     * Moves the changes of the open entry out of the active generation. Called on the apply loop, which must have no
     * view open: the holder of the lock may be waiting for readers.
     */
    public void flushPart() {
        while (true) {
            // A thread that holds the lock may be waiting for the end of this entry. Then that thread flushes the part.
            if (state.overlay().split(true)) {
                return;
            }
            if (tryLock()) {
                try {
                    state.checkWritable();
                    state.overlay().split(false);
                    flushPart(Objects.requireNonNull(state.overlay().view().frozen()));
                    return;
                } finally {
                    lock.unlock();
                }
            }
        }
    }

    private boolean tryLock() {
        try {
            return lock.tryLock(LOCK_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            // An interrupted thread cannot wait for the lock, but it can take it.
            return lock.tryLock();
        }
    }

    /** Writes the versions of a partial generation. */
    @GuardedBy("lock")
    private void flushPart(OverlayGeneration part) {
        try (BufferedIndex.Write txn = state.backend().write()) {
            if (!unfinished) {
                txn.put(Layout.STORE, Layout.STORE_UNFINISHED, Layout.longBytes(durableRevision + 1));
            }
            PartialEntryCleanup.keepReplaced(txn, part);
            writeVersions(part, txn.unbuffered());
            countFlush(part, txn);
            txn.commit();
        } catch (BackendException e) {
            throw state.fail(e);
        }
        countEntryStep();
        unfinished = true;
        unfinishedRevision = part.changes().lastMain();
        state.refreshTotals();
        state.overlay().drop();
    }

    private void countFlush(OverlayGeneration written, WriteTxn txn) {
        long flushes = KeyCounts.flushOf(txn);
        txn.put(Layout.STORE, Layout.STORE_FLUSHES, Layout.longBytes(flushes + 1));
        txn.put(Layout.STORE, Layout.STORE_FORMAT, Layout.longBytes(Layout.FORMAT));
        state.counts().flushing(flushes, written);
    }

    /**
     * A backend transaction that contains everything up to {@code current}, with no compaction in progress, so that the
     * results computed from it do not depend on the progress of background work. A compaction that is held back for a
     * {@link StoreImage} is not waited for; then the transaction may still contain revisions that are superseded at
     * {@code compacted}.
     */
    public record FlushedView(ReadView view, long current, long compacted) implements AutoCloseable {
        @Override
        public void close() {
            view.close();
        }
    }

    /**
     * Flushes and completes pending compactions. Releases the lock after each step, so that an apply loop that needs
     * room can run in between.
     */
    public FlushedView flushAndOpen() {
        while (true) {
            lock.lock();
            try {
                state.checkWritable();
                if (compactLocked()) {
                    continue;
                }
                long current = state.current();
                flushCompletely();
                long compacted = compactor.isPinned() ? compactor.durable() : compactor.finished();
                if (compacted == state.compacted() && current >= compacted) {
                    return new FlushedView(state.stored(), current, compacted);
                }
            } finally {
                lock.unlock();
            }
        }
    }

    @Override
    public void finishCompactions() {
        flushAndOpen().close();
    }

    public StoreImage image(CompactionPins pins, HistoryHolder holder) {
        lock.lock();
        try {
            state.checkWritable();
            try {
                flushCompletely();
            } catch (DamagedStoreException | BackendException e) {
                // The caller may tolerate failed reads, but the store cannot go on after a failed flush.
                state.failure().fail(e);
                throw e;
            }
            return StoreImage.take(state, pins.pin(holder));
        } finally {
            lock.unlock();
        }
    }

    /**
     * @return null if some of the rows after the revision may have been compacted, or if the store has not reached the
     *     revision
     */
    public @Nullable RevisionTail tail(CompactionPins pins, long after) {
        lock.lock();
        try {
            state.checkWritable();
            // Pin before checking: a compaction requested after the check then removes nothing after the revision.
            RevisionTail tail = new RevisionTail(state, pins.pin(HistoryHolder.BACKUP), after);
            if (after < state.compacted() || after > state.current()) {
                tail.close();
                return null;
            }
            return tail;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Switches to another store. The content of the overlay is discarded, because the other store contains the same log
     * entries.
     *
     * @return the previous backend; closing it waits for its readers
     */
    public Backend replace(ChecksummedBackend newer, StoreAtStart recovered, CompactionPins pins) {
        lock.lock();
        try {
            state.checkWritable();
            BufferedIndex index = BufferedIndex.open(newer, options);
            index.replaceStoreOf(state.backend());
            Backend before = state.replace(index, recovered.current(), recovered.compacted(), recovered.keys(), pins);
            compactor.restart(recovered.finished(), recovered.scheduled());
            durableIndex = recovered.applied().index();
            durableRevision = recovered.current();
            unfinished = false;
            unfinishedRevision = 0;
            return before;
        } catch (BackendException e) {
            throw state.fail(e);
        } finally {
            lock.unlock();
        }
    }

    public void defragment(boolean recompress) {
        synchronized (defragmenting) {
            defragmentAlone(recompress);
        }
    }

    private void defragmentAlone(boolean recompress) {
        flush();
        long started = System.nanoTime();
        options.meter().onDefragmenting(true);
        try {
            LongAdder blockingNanos = new LongAdder();
            LongConsumer throttle = new DiskThrottle(state::current, this::overlayFills).andThen(stepNanos -> {
                writerSteps.incrementAndGet();
                blockingNanos.add(state.overlay().view().bytes() >= options.overlayBytesMax() ? stepNanos : 0);
            });
            if (recompress && options.compresses()) {
                recompress(throttle);
            }
            // Waits for the readers of the old file without the lock, so that a long one stops no flush.
            copyBackend(throttle).close();
            options.meter().onDefragment(System.nanoTime() - started, blockingNanos.sum());
        } finally {
            options.meter().onDefragmenting(false);
        }
    }

    /** Releases the lock after each step, so that flushes continue. */
    private void recompress(LongConsumer throttle) {
        Recompression recompression;
        try {
            recompression = state.failure().tolerating(() -> new Recompression(state, revisions));
        } catch (DamagedStoreException e) {
            // The copy keeps each record with its checksum, so it hides no damage.
            LOG.warn("a record is damaged; defragmenting without compressing values again");
            return;
        }
        boolean more = true;
        while (more) {
            if (!recompression.hasRoom()) {
                // The copy may still fit, and it is what frees space.
                LOG.warn("disk is nearly full; defragmenting without compressing values again");
                return;
            }
            long stepNanos;
            lock.lock();
            try {
                state.checkWritable();
                long started = System.nanoTime();
                more = recompression.step();
                stepNanos = System.nanoTime() - started;
            } catch (BackendException e) {
                throw state.fail(e);
            } finally {
                lock.unlock();
            }
            throttle.accept(stepNanos);
        }
    }

    /** See {@link Backend#defragment}. */
    private Retired copyBackend(LongConsumer throttle) {
        lock.lock();
        try {
            state.checkWritable();
            flushCompletely();
            compactor.dropHashCache();
            return state.backend().defragment(throttle);
        } catch (BackendException e) {
            // After any other failure of the copy, the store is as intact as before.
            Throwable cause = e.getCause();
            throw cause != null && LmdbBackend.isDamage(cause) ? state.damaged(String.valueOf(cause.getMessage())) : e;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the overlay is more than half full, so that an apply loop may soon have to wait for the lock. */
    private boolean overlayFills() {
        return state.overlay().view().bytes() > options.overlayBytesMax() / 2;
    }

    /** Flushes a last time, unless the store has failed or is abandoned or an entry is open, and closes it. */
    public void close() {
        beginClose();
        lock.lock();
        try {
            if (!state.isClosed()) {
                try {
                    if (!state.hasFailed() && !abandoned) {
                        flushLocked();
                        state.backend().writeAll();
                    }
                } finally {
                    state.close();
                    state.backend().close();
                    state.revisions().close();
                    revisions.close();
                }
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void abandon() {
        abandoned = true;
    }

    @Override
    public void beginClose() {
        closing = true;
        state.overlay().close();
    }

    @Override
    public long durableIndex() {
        return durableIndex;
    }

    @Override
    public long longWorkSteps(Thread thread) {
        return entrySteps.get() + (lock.isHeldOrAwaitedBy(thread) ? writerSteps.get() : 0);
    }

    /** Reports progress within a long entry. */
    public void countEntryStep() {
        entrySteps.incrementAndGet();
    }

    @GuardedBy("lock")
    private boolean compactLocked() {
        try {
            boolean stepped = compactor.step();
            if (stepped) {
                writerSteps.incrementAndGet();
            }
            return stepped;
        } catch (BackendException e) {
            throw state.fail(e);
        }
    }

    @GuardedBy("lock")
    private boolean flushLocked() {
        OverlayGeneration frozen = state.overlay().freeze();
        while (frozen != null && frozen.isPartial()) {
            flushPart(frozen);
            frozen = state.overlay().freeze();
        }
        if (frozen == null) {
            return false;
        }
        OverlayGeneration.PairChange scheduled = frozen.pair(Table.META, Layout.META_SCHEDULED_COMPACTION);
        long started = System.nanoTime();
        FailPoint.BEFORE_START_DB_TXN.hit();
        try (BufferedIndex.Write txn = state.backend().write()) {
            FailPoint.AFTER_START_DB_TXN.hit();
            write(frozen, txn);
            if (unfinished) {
                PartialEntryCleanup.finish(txn);
                // The index in the backend must not end in the middle of a revision.
                txn.completeIndex();
            }
            countFlush(frozen, txn);
            if (scheduled != null) {
                FailPoint.COMPACT_BEFORE_COMMIT_SCHEDULED_COMPACT.hit();
            }
            FailPoint.BEFORE_COMMIT.hit();
            long committing = System.nanoTime();
            txn.commit();
            options.meter().onBackendCommit(System.nanoTime() - committing);
            FailPoint.AFTER_COMMIT.hit();
        } catch (BackendException e) {
            throw state.fail(e);
        }
        if (scheduled != null) {
            FailPoint.COMPACT_AFTER_COMMIT_SCHEDULED_COMPACT.hit();
        }
        unfinished = false;
        durableRevision = Math.max(
                Math.max(durableRevision, unfinishedRevision),
                Math.max(frozen.changes().lastMain(), frozen.raisedRevision()));
        state.refreshTotals();
        state.overlay().drop();
        OverlayGeneration.Applied applied = frozen.applied();
        if (applied != null) {
            durableIndex = applied.index();
        }
        if (scheduled != null && scheduled.value() != null) {
            compactor.durable(Layout.compactionOf(scheduled.value()));
        }
        if (compactor.isBehind()) {
            unmatchedChanges += frozen.operations();
        }
        options.meter().onCommit(System.nanoTime() - started, frozen.operations());
        return true;
    }

    private void write(OverlayGeneration frozen, WriteTxn txn) {
        writeVersions(frozen, txn);
        if (frozen.raisedRevision() != 0) {
            writeMark(new Revision(frozen.raisedRevision(), 0), txn);
        }
        SmallTables.write(frozen, txn);
        OverlayGeneration.Applied applied = frozen.applied();
        if (applied != null) {
            FailPoint.COMMIT_BEFORE_PRE_COMMIT_HOOK.hit();
            writeApplied(applied, txn);
            FailPoint.COMMIT_AFTER_PRE_COMMIT_HOOK.hit();
        }
    }

    private void writeVersions(OverlayGeneration frozen, WriteTxn txn) {
        int rows = 0;
        RevisionWriter.Batch batch = revisions.begin(txn);
        ChangeList.Cursor changes = frozen.changes().from(Revision.FIRST);
        for (Version version = changes.next(); version != null; version = changes.next()) {
            batch.append(version);
            countRow(++rows);
        }
        batch.finish();
        for (Version newest : frozen.versions().values()) {
            KeyState state = newest.state();
            state.encode(ReadView.IDX.reserve(txn, newest.key(), state.bytes()));
            for (Version version = newest; version != null; version = version.older()) {
                if (version.followsMilestone()) {
                    version.writeMilestone(txn);
                }
            }
            countRow(++rows);
        }
    }

    /**
     * Writes etcd's mark of a revision without changes, by which tools find the newest revision of a snapshot. For etcd
     * the marks are versions of one key, so it supersedes the restore's mark before it.
     */
    private void writeMark(Revision revision, WriteTxn txn) {
        Revision previous = null;
        Revision id = revision;
        int step = 0;
        try (Cursor last = txn.cursor(Layout.REV)) {
            if (last.last() && RevisionRecord.keyValueBytes(last.value()) == 0) {
                previous = Layout.revisionAt(last.key(), 0);
                id = RevisionRecord.idOf(previous, last.value());
                step = Layout.stepOf(last.value());
            }
        }
        KeyState mark = new KeyState(id, revision, Layout.nextStep(step), false, 0, 0, 0, 0, 0);
        Version version = new Version(ByteString.EMPTY, mark, ByteString.EMPTY, previous, false, null);
        RevisionWriter.Batch batch = revisions.begin(txn);
        batch.append(version);
        batch.finish();
        if (version.followsMilestone()) {
            version.writeMilestone(txn);
        }
    }

    private void countRow(int row) {
        if (row % STEP_ROWS == 0) {
            writerSteps.incrementAndGet();
        }
    }

    private static void writeApplied(OverlayGeneration.Applied applied, WriteTxn txn) {
        KeyTable meta = SmallTables.stored(Table.META);
        SmallTables.write(txn, meta, Layout.META_CONSISTENT_INDEX, bytesOf(applied.index()));
        SmallTables.write(txn, meta, Layout.META_TERM, bytesOf(applied.term()));
        txn.put(Layout.STORE, Layout.STORE_KEYS, Layout.longBytes(applied.keys()));
        ContentHash.record(txn, applied.hash());
        ByteString lineage = applied.lineage();
        if (!lineage.isEmpty() && !lineage.asReadOnlyByteBuffer().equals(txn.get(Layout.STORE, Layout.STORE_LINEAGE))) {
            lineage.copyTo(txn.reserve(Layout.STORE, Layout.STORE_LINEAGE, lineage.size()));
        }
    }

    private static ByteString bytesOf(long value) {
        return UnsafeByteOperations.unsafeWrap(Layout.longBytes(value));
    }
}
