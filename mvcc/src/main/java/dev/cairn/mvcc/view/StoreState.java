package dev.cairn.mvcc.view;

import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.KvException.Reason;
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.format.DictionaryTable;
import dev.cairn.mvcc.format.RevisionReader;
import dev.cairn.mvcc.format.RevisionTable;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.index.BufferedIndex;
import dev.cairn.mvcc.index.KeyCounts;
import dev.cairn.mvcc.overlay.Overlay;
import dev.cairn.mvcc.overlay.OverlayGeneration;

/**
 * The state shared by the parts of a store: the backend, the overlay on top of it, and the two revisions that limit
 * what can be read. Thread-safe; each field has a single writer.
 *
 * <p>Invariants: compacted &le; current, and neither decreases. A revision is published here after all its versions are
 * in the overlay, so a thread that has read {@link #current} finds them. A compaction is published here before anything
 * is removed, so a thread that opens a view and then reads {@link #compacted} knows which revisions the view can serve.
 *
 * <p><b>Replacement.</b> Overlay and backend are exchanged together ({@link #replace}), so a view never mixes the old
 * and the new store. The order of publication preserves the invariants: first the new compacted revision, then overlay
 * and backend, then the new current revision.
 */
public final class StoreState {
    /** The parts from which a view is created. */
    private record Base(BufferedIndex backend, Overlay overlay, KeyCounts counts) {}

    private final StoreLimits limits;
    private final StoreFailure failure;
    private final RevisionReader revisions;

    private volatile Base base;

    // Written by the apply loop.
    private volatile long current;
    private volatile long compacted;
    private volatile long keys;

    /** See {@link #chainedFrom}. Confined to the apply loop. */
    private long chainedFrom;

    /** See {@link ContentHash}. Confined to the apply loop, like its shares. */
    private long hash;

    /** The share of each small table in the hash, by its ordinal. */
    private final long[] tableHashes = new long[Table.values().length];

    // Written under the flusher's lock.
    private volatile long savedBytes;
    private volatile long paddingBytes;

    private volatile boolean closed;

    public StoreState(
            BufferedIndex backend, StoreFailure failure, StoreLimits limits, long current, long compacted, long keys) {
        this.limits = limits;
        this.base = emptyBase(backend);
        this.failure = failure;
        this.current = current;
        this.compacted = compacted;
        this.keys = keys;
        this.revisions = new RevisionReader(failure);
        chainedFrom = compacted;
        loadHashes(backend);
        refreshTotals();
    }

    private void loadHashes(BufferedIndex backend) {
        try (ReadTxn txn = backend.read()) {
            hash = ContentHash.recorded(txn).orElseGet(() -> ContentHash.compute(txn));
            ContentHash.TABLES.forEach(table -> tableHashes[table.ordinal()] = ContentHash.ofTable(txn, table));
        }
    }

    private Base emptyBase(BufferedIndex backend) {
        return new Base(backend, new Overlay(limits.changesPerChunk()), new KeyCounts(limits.counts()));
    }

    public StoreLimits limits() {
        return limits;
    }

    public BufferedIndex backend() {
        return base.backend();
    }

    public Overlay overlay() {
        return base.overlay();
    }

    public KeyCounts counts() {
        return base.counts();
    }

    /**
     * Switches to another backend, with an empty overlay and no key counts. Called on the apply loop, between two
     * entries, while holding the flusher's lock.
     *
     * @return the previous backend, which may still have readers
     */
    public Backend replace(BufferedIndex newer, long newCurrent, long newCompacted, long newKeys, CompactionPins pins) {
        Backend before = base.backend();
        loadHashes(newer);
        compacted = Math.max(compacted, newCompacted);
        chainedFrom = compacted;
        // A reader that pins later finds its revision compacted, and one that sees the new store finds its pin broken.
        pins.breakAll();
        base = emptyBase(newer);
        publish(newCurrent, newKeys);
        refreshTotals();
        return before;
    }

    public RevisionReader revisions() {
        return revisions;
    }

    /** See {@link DictionaryTable#savedBytes}. */
    public long savedBytes() {
        return savedBytes;
    }

    /** See {@link RevisionTable}. */
    public long paddingBytes() {
        return paddingBytes;
    }

    /** Called after each commit that changes the table {@code rev}. */
    public void refreshTotals() {
        try (ReadTxn txn = backend().read()) {
            savedBytes = DictionaryTable.read(txn).savedBytes();
            paddingBytes = RevisionTable.paddingBytes(txn);
        }
    }

    public long current() {
        return current;
    }

    public long compacted() {
        return compacted;
    }

    public long keys() {
        return keys;
    }

    /** The {@link ContentHash} after all writes so far. Called on the apply loop. */
    public long hash() {
        return hash;
    }

    /** The share of the live keys in the {@link #hash}. Called on the apply loop. */
    public long keysHash() {
        long share = hash;
        for (long ofTable : tableHashes) {
            share -= ofTable;
        }
        return share;
    }

    /** The share of a small table in the {@link #hash}. Called on the apply loop. */
    public long tableHash(Table table) {
        return tableHashes[table.ordinal()];
    }

    /** Records the change of a key. Called on the apply loop. */
    public void addToHash(long difference) {
        hash += difference;
    }

    /** Records the change of a row. Called on the apply loop. */
    void addToHash(Table table, long difference) {
        hash += difference;
        tableHashes[table.ordinal()] += difference;
    }

    /** Makes the revision visible to readers. Called on the apply loop. */
    public void publish(long revision, long liveKeys) {
        keys = liveKeys;
        current = revision;
    }

    /**
     * Makes the history below the revision unreadable for new reads. Called on the apply loop.
     *
     * @param oldestPinned the oldest revision that is pinned for a read which has no view yet
     */
    public void compact(long revision, long oldestPinned) {
        chainedFrom = Math.min(revision, oldestPinned);
        compacted = revision;
    }

    /**
     * The revision from which on a key's versions must stay chained across a deletion, because a read may still look
     * for them. Called on the apply loop.
     */
    public long chainedFrom() {
        return chainedFrom;
    }

    /** Opens a view of everything published before the call. Close it. */
    public ReadView open() {
        while (true) {
            checkOpen();
            Base at = base;
            Overlay.View view = at.overlay().view();
            try {
                return new ReadView(view, at.backend().read(), at.counts(), revisions, failure, limits);
            } catch (IllegalStateException e) {
                // Either the whole store is closed, or only this backend, because it was replaced after {@code base}
                // was read.
                if (at == base) {
                    throw e;
                }
            }
        }
    }

    /**
     * Checks that a view can be read at a revision. The view must have been opened before the call.
     *
     * @param newest the current revision, read before the view was opened
     */
    public void checkReadable(long revision, long newest) throws KvException {
        if (revision > newest) {
            throw new KvException(Reason.FUTURE_REVISION);
        }
        if (revision < compacted) {
            throw new KvException(Reason.COMPACTED);
        }
    }

    public void checkOpen() {
        if (closed) {
            throw new IllegalStateException("the store is closed");
        }
    }

    /** Opens a view of the backend's content only, without the overlay. */
    public ReadView stored() {
        while (true) {
            Base at = base;
            try {
                return new ReadView(
                        new Overlay.View(new OverlayGeneration(1), null),
                        at.backend().read(),
                        at.counts(),
                        revisions,
                        failure,
                        limits);
            } catch (IllegalStateException e) {
                if (at == base) {
                    throw e;
                }
            }
        }
    }

    /** Records failures of the backend. */
    public StoreFailure failure() {
        return failure;
    }

    /** Reports damage of the backend. The caller throws the result. */
    public DamagedStoreException damaged(String damage) {
        return failure.damaged(damage);
    }

    /** Checks that the store accepts writes. */
    public void checkWritable() {
        checkOpen();
        Throwable cause = failure.cause();
        if (cause != null) {
            throw new StoreFailedException(cause);
        }
    }

    public boolean hasFailed() {
        return failure.cause() != null;
    }

    public boolean isClosed() {
        return closed;
    }

    public void close() {
        closed = true;
    }

    /** Records a failure of the backend. From now on the store accepts no writes. The caller throws the result. */
    public StoreFailedException fail(Throwable cause) {
        failure.fail(cause);
        return new StoreFailedException(cause);
    }
}
