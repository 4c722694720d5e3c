package dev.cairn.mvcc.compaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.RevisionTable;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.mvcc.view.VersionCopies;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Removes superseded revisions from the backend, a small batch at a time.
 *
 * <p><b>States.</b> Requested (the apply loop has hidden the old revisions, see {@link StoreState#compact}) &rarr;
 * durable (the request has been flushed, together with every revision up to it) &rarr; hashing (if wanted) &rarr;
 * removing &rarr; finished (recorded in {@code meta}). A compaction starts only after its request is durable. After a
 * crash it is repeated from its first batch, which finds nothing to remove where it has already been.
 *
 * <p><b>Index.</b> A compaction also waits until the index in the backend is complete up to its revision, because what
 * is missing there is computed from revisions after a crash ({@code BufferedIndex}).
 *
 * <p><b>What is removed.</b> A compaction at C examines every revision from the last compaction, inclusive, to C. It
 * removes:
 *
 * <ul>
 *   <li>the predecessor of each, since it is superseded at C;
 *   <li>each tombstone below C, and the key's entry if the tombstone is still its newest version. A tombstone exactly
 *       at C stays for the next compaction, as in etcd.
 * </ul>
 *
 * <p>Each record names its key id and predecessor, so the cost depends on the number of revisions examined and not on
 * the size of the store. Reads and writes at revisions of C and above never need what is removed: see {@link ReadView}
 * and {@code WriteScope}.
 *
 * <p><b>Pins.</b> While a reader such as a {@code StoreImage} pins revisions ({@link CompactionPins}), nothing from
 * the first held revision on is examined. A response to a client gets copies of the versions that it needs instead, as
 * long as they fit ({@link VersionCopies}).
 *
 * <p><b>Threads.</b> {@link #request} is called by the apply loop; everything else by the thread that has the flusher's
 * lock.
 *
 * <p><b>Digests.</b> Requests are processed one after the other, and each stores its digest. So the members of a
 * cluster return the same digest for a compacted revision, however far each of them has come. A compaction that is
 * resumed after a restart stores none: some of what it should hash may already be removed. Neither does one whose keys
 * were created again after a later request ({@link KvHash#isReliable}). (etcd stores none when the previous compaction
 * was still running.) The unchanged part of a digest comes from a {@link HashCache}.
 *
 * <p><b>Bound.</b> At most {@code compactionsWaitingMax} requests wait. A further one is merged with the last, and the
 * merged request stores no digest.
 */
public final class Compactor {
    /** A hashing step covers this many times the revisions of a removal step, because hashing only reads. */
    private static final int HASHED_PER_REVISION_REMOVED = 10;

    /** The approximate size of a tombstone in the backend, besides its key. */
    private static final int TOMBSTONE_BYTES = 64;

    /** A batch holds the keys of its tombstones, so it ends once they have this size. */
    private static final int BATCH_KEY_BYTES = 1 << 20;

    private final StoreState state;
    private final KvHashes hashes;
    private final CompactionPins pins;
    private final StoreMeter meter;
    private final int batchMax;

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Deque<Request> waiting = new ArrayDeque<>();

    @GuardedBy("lock")
    private final List<Waiter> waiters = new ArrayList<>();

    @GuardedBy("lock")
    private long finished;

    // Guarded by the flusher's lock.
    private long durable;
    private @Nullable Run run;
    private HashCache cache;

    // Written with the flusher's lock.
    private volatile boolean waitsForReader;
    private volatile long keptTombstoneBytes;

    /**
     * A requested compaction.
     *
     * @param from the compacted revision before it
     */
    private record Request(long revision, long from, boolean hashed) {}

    private record Waiter(long revision, Runnable whenRemoved) {}

    /** The compaction in progress. */
    private static final class Run {
        final Request request;

        @Nullable
        KvHash hash;

        byte[] position;
        final long startedNanos = System.nanoTime();
        long removed;
        long keptTombstoneBytes;

        Run(Request request, @Nullable KvHash hash) {
            this.request = request;
            this.hash = hash;
            this.position = Layout.revisionKey(Math.max(0, request.from()), 0);
        }
    }

    /** Resumes the request found in the backend if it was not finished. */
    public Compactor(
            StoreState state,
            KvHashes hashes,
            CompactionPins pins,
            StoreOptions options,
            long finished,
            long scheduled) {
        this.state = state;
        this.hashes = hashes;
        this.pins = pins;
        this.meter = options.meter();
        this.batchMax = options.compactionBatchMax();
        this.cache = new HashCache(batchMax, state.limits());
        this.finished = finished;
        this.durable = scheduled;
        if (scheduled > finished) {
            waiting.add(new Request(scheduled, finished, false));
        }
    }

    /**
     * Called when the store was replaced by one with these compactions. Drops the current and all waiting requests,
     * because the new store includes every compaction requested here. Flusher's lock.
     */
    public void restart(long finishedThere, long scheduledThere) {
        run = null;
        waitsForReader = false;
        keptTombstoneBytes = 0;
        dropHashCache();
        durable = scheduledThere;
        List<Runnable> due;
        synchronized (lock) {
            waiting.clear();
            finished = finishedThere;
            if (scheduledThere > finishedThere) {
                waiting.add(new Request(scheduledThere, finishedThere, false));
            }
            due = dueWaiters(finishedThere);
        }
        due.forEach(Runnable::run);
    }

    /** Makes the next digest read all records, so that it covers a new file. Flusher's lock. */
    public void dropHashCache() {
        // A digest in progress completes with the old cache.
        cache = new HashCache(batchMax, state.limits());
    }

    /** Removes the waiters whose compaction is finished, and returns their callbacks. */
    @GuardedBy("lock")
    private List<Runnable> dueWaiters(long revision) {
        List<Runnable> due = new ArrayList<>();
        waiters.removeIf(waiter -> {
            boolean served = waiter.revision() <= revision;
            if (served) {
                due.add(waiter.whenRemoved());
            }
            return served;
        });
        return due;
    }

    /** Adds a request that the apply loop has just written to {@code meta}. */
    public void request(long revision, long from, @Nullable Runnable whenRemoved) {
        synchronized (lock) {
            Request last = waiting.size() < state.limits().compactionsWaitingMax() ? null : waiting.removeLast();
            waiting.addLast(
                    last == null ? new Request(revision, from, true) : new Request(revision, last.from(), false));
            if (whenRemoved != null) {
                waiters.add(new Waiter(revision, whenRemoved));
            }
        }
    }

    /** Called when a flush has made the request for this revision durable, and all requests before it. */
    public void durable(long revision) {
        durable = revision;
    }

    /** The revision of the last finished compaction. */
    public long finished() {
        synchronized (lock) {
            return finished;
        }
    }

    /** Whether there is a batch to process now. */
    public boolean isPending() {
        return run != null || startable() != null;
    }

    /** Whether a further compaction is ready before the first unfinished one has ended. Flusher's lock. */
    public boolean isBehind() {
        Request first = run != null ? run.request : startable();
        return first != null && first.revision() < durable;
    }

    private @Nullable Request startable() {
        synchronized (lock) {
            Request first = waiting.peekFirst();
            return first != null && first.revision() <= durable ? first : null;
        }
    }

    /** The revision of the last request that a flush has made durable. Flusher's lock. */
    public long durable() {
        return durable;
    }

    /** Whether the current compaction waits for a reader that needs what it would remove. Flusher's lock. */
    public boolean isPinned() {
        return run != null && run.hash == null && isPinned(run);
    }

    private boolean isPinned(Run current) {
        Revision next = Layout.revisionAt(ByteBuffer.wrap(current.position), 0);
        return next.main() <= current.request.revision() && next.main() >= pins.firstPinned(current.request.revision());
    }

    /** Whether the last {@link #step} found the compaction pinned. Any thread. */
    public boolean waitsForReader() {
        return waitsForReader;
    }

    /** Whether a caller waits for the end of a compaction. Any thread. */
    public boolean isAwaited() {
        synchronized (lock) {
            return !waiters.isEmpty();
        }
    }

    /** The approximate size of the tombstones that the last compaction had to keep. Any thread. */
    public long keptTombstoneBytes() {
        return keptTombstoneBytes;
    }

    /** Processes one batch. Returns false if there is nothing that can be done now. */
    public boolean step() {
        if (run == null) {
            Request next = startable();
            if (next == null) {
                return false;
            }
            if (!state.backend().isIndexed(next.revision())) {
                state.backend().writeSome();
                return true;
            }
            synchronized (lock) {
                // If another request was merged into this one in the meantime, the result is not durable yet and stays
                // in the queue.
                if (!next.equals(waiting.peekFirst())) {
                    return true;
                }
                waiting.removeFirst();
            }
            run = new Run(next, next.hashed() ? beginHash(next) : null);
        }
        Run current = run;
        if (current.hash != null) {
            hash(current, current.hash);
            return true;
        }
        waitsForReader = isPinned(current);
        if (waitsForReader) {
            return false;
        }
        if (removeBatch(current)) {
            run = null;
            finish(current);
        }
        return true;
    }

    private KvHash beginHash(Request request) {
        cache.begin(request.from(), state.keys());
        return KvHash.ofCompaction(request.revision(), request.from(), cache);
    }

    private void hash(Run current, KvHash hash) {
        try (ReadView view = state.stored()) {
            if (state.failure().tolerating(() -> hash.step(view, (long) batchMax * HASHED_PER_REVISION_REMOVED))) {
                Request request = current.request;
                if (hash.isReliable(state.compacted())) {
                    hashes.store(new KvHashes.Stored(request.revision(), request.from(), hash.value()));
                } else {
                    dropHashCache();
                }
                current.hash = null;
            }
        } catch (DamagedStoreException | BackendException e) {
            // The digest reads old records that the removal does not need, so the compaction goes on without one.
            dropHashCache();
            current.hash = null;
        }
    }

    /** What one revision's record says about the versions to remove. */
    private record Candidate(
            Revision revision,
            Revision id,
            int step,
            @Nullable Revision previous,
            @Nullable ByteString tombstoneKey) {}

    private boolean removeBatch(Run current) {
        long started = System.nanoTime();
        long firstPinned = pins.firstPinned(current.request.revision());
        try (WriteTxn txn = state.backend().write()) {
            FailPoint.COMPACT_AFTER_ACQUIRED_BATCH_TX_LOCK.hit();
            List<Candidate> batch = new ArrayList<>();
            boolean full = addCandidates(batch, txn, current, firstPinned);
            int removable = copyForResponses(txn, batch, current.request.revision());
            RevisionTable table = new RevisionTable(txn);
            long removed = 0;
            for (Candidate candidate : batch.subList(0, removable)) {
                removed += remove(txn, table, candidate, current.request.revision());
                ByteString deleted = candidate.tombstoneKey();
                if (deleted != null && candidate.revision().main() == current.request.revision()) {
                    current.keptTombstoneBytes += deleted.size() + TOMBSTONE_BYTES;
                }
            }
            table.write();
            current.removed += removed;
            boolean completed = removable == batch.size() && !full && firstPinned > current.request.revision();
            if (completed) {
                FailPoint.COMPACT_BEFORE_SET_FINISHED_COMPACT.hit();
                SmallTables.write(
                        txn,
                        SmallTables.stored(Table.META),
                        Layout.META_FINISHED_COMPACTION,
                        Layout.compaction(current.request.revision()));
            } else if (removable < batch.size()) {
                current.position = Layout.revisionKey(batch.get(removable).revision());
            } else if (!full) {
                current.position = Layout.revisionKey(firstPinned, 0);
            } else {
                Revision last = batch.getLast().revision();
                current.position = Layout.revisionKey(last.main(), last.sub() + 1);
            }
            if (completed || removed > 0) {
                FailPoint.COMPACT_BEFORE_COMMIT_BATCH.hit();
                txn.commit();
                state.refreshTotals();
                FailPoint.COMPACT_AFTER_COMMIT_BATCH.hit();
                meter.onCompactionStep(System.nanoTime() - started, removed);
            }
            if (completed) {
                FailPoint.COMPACT_AFTER_SET_FINISHED_COMPACT.hit();
            }
            return completed;
        }
    }

    /** Returns whether the batch is full, so that further candidates may follow. */
    private boolean addCandidates(List<Candidate> batch, WriteTxn txn, Run current, long firstPinned) {
        long keyBytes = 0;
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            boolean found = cursor.seek(current.position);
            while (found) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() > current.request.revision() || at.main() >= firstPinned) {
                    break;
                }
                ByteBuffer record = cursor.value();
                ByteString key = RevisionRecord.isTombstone(record) ? RevisionRecord.keyOf(record) : null;
                batch.add(new Candidate(
                        at,
                        RevisionRecord.idOf(at, record),
                        Layout.stepOf(record),
                        RevisionRecord.previousOf(record),
                        key));
                keyBytes += key == null ? 0 : key.size();
                if (batch.size() == batchMax || keyBytes >= BATCH_KEY_BYTES) {
                    return true;
                }
                found = cursor.next();
            }
        }
        return false;
    }

    /** Returns the number of candidates, from the first, whose predecessors no response needs in the store any more. */
    private int copyForResponses(WriteTxn txn, List<Candidate> batch, long compaction) {
        List<CompactionPins.Pin> responses = pins.takingCopies(compaction);
        if (responses.isEmpty()) {
            return batch.size();
        }
        int copied = 0;
        while (copied < batch.size() && copyPredecessor(txn, batch.get(copied), responses)) {
            copied++;
        }
        return copied;
    }

    /** Returns false if a response needs the predecessor and has no room for it. */
    private boolean copyPredecessor(WriteTxn txn, Candidate candidate, List<CompactionPins.Pin> responses) {
        Revision previous = candidate.previous();
        ByteBuffer record = previous == null ? null : txn.get(Layout.REV, Layout.revisionKey(previous));
        if (previous == null || record == null || RevisionRecord.isTombstone(record)) {
            return true;
        }
        ByteString key = RevisionRecord.keyOf(record);
        List<CompactionPins.Pin> needing = responses.stream()
                .filter(pin -> pin.needsCopy(key, previous, candidate.revision()))
                .toList();
        if (needing.isEmpty()) {
            return true;
        }
        VersionCopies.Copy copy = new VersionCopies.Copy(
                previous,
                RevisionRecord.idOf(previous, record),
                state.revisions().keyValue(txn, record));
        for (CompactionPins.Pin pin : needing) {
            if (!pin.keep(copy, candidate.revision())) {
                return false;
            }
        }
        return true;
    }

    private static long remove(WriteTxn txn, RevisionTable table, Candidate candidate, long compacted) {
        long removed = 0;
        Revision previous = candidate.previous();
        if (previous != null) {
            // In a store of format 1 every version is a milestone, and all have step 0.
            boolean milestone = Layout.isAfterMilestone(candidate.step()) || Layout.isMilestone(candidate.step());
            removed += removeRevision(txn, table, candidate.id(), previous, milestone);
        }
        ByteString key = candidate.tombstoneKey();
        if (key != null && candidate.revision().main() < compacted) {
            removed += removeRevision(
                    txn, table, candidate.id(), candidate.revision(), Layout.isMilestone(candidate.step()));
            ByteBuffer entry = ReadView.IDX.get(txn, key);
            if (entry != null && KeyState.revisionAt(entry).equals(candidate.revision())) {
                ReadView.IDX.delete(txn, key);
            }
        }
        return removed;
    }

    private static long removeRevision(
            WriteTxn txn, RevisionTable table, Revision id, Revision revision, boolean milestone) {
        if (milestone) {
            txn.delete(Layout.HIST, Layout.histKey(id, revision));
        }
        return table.delete(revision) ? 1 : 0;
    }

    private void finish(Run completed) {
        long revision = completed.request.revision();
        keptTombstoneBytes = completed.keptTombstoneBytes;
        List<Runnable> due;
        synchronized (lock) {
            finished = revision;
            due = dueWaiters(revision);
        }
        meter.onCompactionFinished(revision, System.nanoTime() - completed.startedNanos, completed.removed);
        due.forEach(Runnable::run);
    }
}
