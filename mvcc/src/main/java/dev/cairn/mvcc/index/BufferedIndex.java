package dev.cairn.mvcc.index;

import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The backend as the store uses it. Changes of the tables {@code idx} and {@code hist} are collected in memory for many
 * commits, so that a page of these tables is written once for many changes. Thread-safe as described in
 * {@link Backend}.
 *
 * <p><b>Why.</b> Revisions are appended, so a commit writes full pages of {@code rev}. Entries of the index are all
 * over their tables: with random keys, each changed entry would cost a page in each commit.
 *
 * <p><b>Content.</b> Every transaction sees the tables as if each change had been written. A change is in a
 * {@link MemTable} of the current {@link Generation}, in one of the generation that is being written, or in the
 * backend; the first one found decides. Cursors on these two tables only move forward.
 *
 * <p><b>Writing.</b> When the current generation is large enough, it is closed and a new one begins. Each commit that
 * adds entries then also writes a slice of the closed generation, in key order, twice as many entries as it adds. So
 * the work is spread evenly, and the closed generation is written before the next one is full. An entry that has
 * changed again since is skipped.
 *
 * <p><b>Crash.</b> What was only in memory is computed again from the revisions when the store is opened
 * ({@link #open}). For this purpose, {@link Layout#STORE_INDEXED} names the main revision up to which the tables in the
 * backend are complete; without it, they are complete altogether. Compaction removes revisions only up to there
 * ({@link #isIndexed}), and parts of a long log entry are not kept in memory ({@link Write#unbuffered}).
 *
 * <p><b>Memory.</b> Two generations take turns. The memory of a generation is used again once the last reader that
 * could see it has closed its transaction; so no garbage gathers while the store is written.
 *
 * <p><b>Keys in chunks</b> (see {@link KeyTable}) are written at once, since their entries in different tables refer to
 * each other.
 */
public final class BufferedIndex extends ForwardingBackend {
    /** A closed generation is written this many times as fast as the next one grows. */
    private static final int WRITTEN_PER_ADDED = 2;

    /** The share of the memory of {@code hist}, which has one entry for {@value Layout#STEPS} versions of a key. */
    private static final int HIST_SHARE = 8;

    /**
     * A generation is also closed when its revisions take this many times its memory, because a start after a crash
     * reads them all.
     */
    private static final int REVISION_BYTES_FACTOR = 8;

    private final long generationBytes;
    private final StoreLimits limits;

    /** The state after the last commit. Written by the thread of the write transaction. */
    private volatile State committed;

    /** The state after the commit that is in progress; null if there is none. */
    private volatile @Nullable State committing;

    // Confined to the thread of the write transaction.

    private long transaction;

    /** The main revision up to which the backend is complete. Meaningless if nothing is in memory. */
    private long indexed;

    /** The changes of consecutive transactions. */
    private static final class Generation {
        final MemTable idx;
        final MemTable hist;

        /** The newest main revision that this generation contains, set when it is closed. */
        long lastMain;

        /** The length of the records in {@code rev} that this generation indexes. */
        long revisionBytes;

        /** The numbers of readers of all states that contain this generation. */
        private final List<AtomicInteger> readers = new ArrayList<>();

        Generation(long bytes) {
            idx = new MemTable(bytes);
            hist = new MemTable(bytes / HIST_SHARE);
        }

        MemTable table(TableRef table) {
            return table.equals(Layout.IDX) ? idx : hist;
        }

        boolean isEmpty() {
            return idx.entries() + hist.entries() == 0;
        }

        long bytes() {
            return idx.size() + hist.size();
        }

        boolean hasReaders() {
            return readers.stream().anyMatch(each -> each.get() > 0);
        }

        void clear() {
            revisionBytes = 0;
            readers.clear();
            idx.clear();
            hist.clear();
        }
    }

    /** How far a closed generation has been written. */
    private record Progress(Generation generation, MemTable.Cursor cursor, boolean inHist) {}

    /**
     * What a transaction sees in addition to the backend.
     *
     * @param flush the number of the last flush, see {@link KeyCounts}
     * @param transaction the last transaction whose changes count
     * @param closed the generation that is being written; null if there is none
     * @param readers the number of open read transactions that see these generations
     */
    private record State(
            long flush,
            long transaction,
            Generation current,
            @Nullable Generation closed,
            AtomicInteger readers) {
        static State of(long flush, long transaction, Generation current, @Nullable Generation closed) {
            AtomicInteger readers = new AtomicInteger();
            current.readers.add(readers);
            if (closed != null) {
                closed.readers.add(readers);
            }
            return new State(flush, transaction, current, closed, readers);
        }

        /** This state with the changes up to another transaction. */
        State at(long newFlush, long newTransaction) {
            return new State(newFlush, newTransaction, current, closed, readers);
        }

        boolean contains(Generation generation) {
            return generation == current || generation == closed;
        }

        /** The newest change of a key; null if the backend decides. */
        @Nullable
        ByteBuffer get(TableRef table, byte[] key) {
            ByteBuffer found = current.table(table).get(key, transaction);
            return found == null && closed != null ? closed.table(table).get(key, transaction) : found;
        }
    }

    private @Nullable Progress progress;

    /** A generation that was written, and whose memory can be used again after its last reader. */
    private @Nullable Generation retired;

    private BufferedIndex(Backend backend, StoreOptions options) {
        super(backend);
        this.limits = options.limits();
        this.generationBytes = options.indexBytesMax() / 2;
        this.committed = State.of(0, 0, new Generation(generationBytes), null);
    }

    /** Reads what the index in the backend lacks. */
    public static BufferedIndex open(Backend backend, StoreOptions options) {
        BufferedIndex index = new BufferedIndex(backend, options);
        try (ReadTxn txn = backend.read()) {
            index.recover(txn);
        }
        return index;
    }

    private void recover(ReadTxn txn) {
        Generation current = committed.current();
        ByteBuffer complete = txn.get(Layout.STORE, Layout.STORE_INDEXED);
        if (complete != null) {
            indexed = complete.getLong(0);
            try (Cursor cursor = txn.cursor(Layout.REV)) {
                boolean found = cursor.seek(Layout.revisionKey(indexed + 1, 0));
                while (found) {
                    add(txn, current, Layout.revisionAt(cursor.key(), 0), cursor.value());
                    found = cursor.next();
                }
            }
        }
        committed = committed.at(KeyCounts.flushOf(txn), transaction);
    }

    private void add(ReadTxn txn, Generation to, Revision revision, ByteBuffer encoded) {
        to.revisionBytes += encoded.remaining();
        RevisionRecord record = RevisionRecord.decode(revision, encoded);
        if (record.keyValueBytes() == 0) {
            // The mark of a revision that has no changes.
            return;
        }
        byte[] key = record.fields().key().toByteArray();
        if (isBuffered(key)) {
            KeyState state = record.indexEntry(revision, encoded);
            state.encode(to.idx.put(key, state.bytes(), transaction));
        }
        Revision previous = record.previous();
        // A tombstone can be compacted before the version after it is indexed.
        if (previous != null
                && Layout.isAfterMilestone(record.step())
                && txn.get(Layout.REV, Layout.revisionKey(previous)) != null) {
            to.hist.put(Layout.histKey(record.id(), previous), 1, transaction).put((byte)
                    (record.previousTombstone() ? 1 : 0));
        }
    }

    private static boolean isBuffered(byte[] key) {
        return key.length < KeyTable.CHUNK_BYTES;
    }

    private static boolean isIndex(TableRef table) {
        return table.ordinal() == Layout.IDX.ordinal() || table.ordinal() == Layout.HIST.ordinal();
    }

    /** Whether the backend's own tables are complete up to a main revision. Thread of the write transaction. */
    public boolean isIndexed(long main) {
        return indexed >= main || isEmpty();
    }

    private boolean isEmpty() {
        return committed.closed() == null && committed.current().isEmpty();
    }

    /** The backend without the changes in memory. */
    public Backend stored() {
        return backend;
    }

    /** Writes some entries to the backend, in a transaction of its own. Thread of the write transaction. */
    public void writeSome() {
        writeSome(limits.indexEntriesPerStep());
    }

    private void writeSome(int entries) {
        try (Write txn = write()) {
            txn.closeGeneration();
            txn.writeClosed(entries);
            txn.commit();
        }
    }

    /** Writes all entries to the backend. Thread of the write transaction. */
    public void writeAll() {
        while (!isEmpty()) {
            writeSome(limits.indexEntriesAtOnce());
        }
    }

    @Override
    public ReadTxn read() {
        while (true) {
            State before = committed;
            // Count first and check afterwards: either this thread notices that the state was replaced, or the writer
            // notices the reader.
            before.readers().incrementAndGet();
            State seen = null;
            ReadTxn txn = null;
            CountedRead read = null;
            try {
                txn = backend.read();
                seen = seenBy(txn, before);
                if (seen != null) {
                    read = new CountedRead(txn, seen);
                    return read;
                }
            } finally {
                if (seen != before) {
                    before.readers().decrementAndGet();
                }
                if (read == null && seen != null) {
                    seen.readers().decrementAndGet();
                }
                if (read == null && txn != null) {
                    txn.close();
                }
            }
        }
    }

    /**
     * The state that belongs to a read transaction, with the reader counted; null if a commit has ended since
     * {@code before} was read.
     */
    private @Nullable State seenBy(ReadTxn txn, State before) {
        State next = committing;
        if (committed != before) {
            return null;
        }
        // Without a commit in progress, the transaction belongs to this state. Otherwise its content tells.
        if (next == null || KeyCounts.flushOf(txn) == before.flush()) {
            return before;
        }
        next.readers().incrementAndGet();
        State latest = committed;
        if (latest == before || latest == next) {
            return next;
        }
        next.readers().decrementAndGet();
        return null;
    }

    @Override
    public Write write() {
        WriteTxn txn = backend.write();
        try {
            return new Write(txn);
        } catch (RuntimeException | Error e) {
            txn.close();
            throw e;
        }
    }

    private static class Read<T extends ReadTxn> implements ReadTxn {
        final T txn;
        State state;

        Read(T txn, State state) {
            this.txn = txn;
            this.state = state;
        }

        @Override
        public @Nullable ByteBuffer get(TableRef table, byte[] key) {
            if (isIndex(table)) {
                ByteBuffer found = state.get(table, key);
                if (found != null) {
                    return found == MemTable.DELETION ? null : found;
                }
            }
            return txn.get(table, key);
        }

        @Override
        public Cursor cursor(TableRef table) {
            Cursor stored = txn.cursor(table);
            if (!isIndex(table)) {
                return stored;
            }
            MemTable.Cursor current = state.current().table(table).cursor(state.transaction());
            Generation closed = state.closed();
            return new MergedCursor(
                    stored, current, closed == null ? null : closed.table(table).cursor(state.transaction()));
        }

        /** For the tables of the index, this is the number of pairs in the backend. */
        @Override
        public long entries(TableRef table) {
            return txn.entries(table);
        }

        @Override
        public void close() {
            txn.close();
        }
    }

    /** A read transaction, which is counted in its state until it is closed. */
    private static final class CountedRead extends Read<ReadTxn> {
        private boolean over;

        CountedRead(ReadTxn txn, State state) {
            super(txn, state);
        }

        @Override
        public void close() {
            try {
                super.close();
            } finally {
                if (!over) {
                    over = true;
                    state.readers().decrementAndGet();
                }
            }
        }
    }

    private Generation emptyGeneration() {
        Generation reused = retired;
        retired = null;
        if (reused == null || reused.hasReaders()) {
            return new Generation(generationBytes);
        }
        reused.clear();
        return reused;
    }

    private void retire(@Nullable Generation generation, State latest) {
        if (generation != null && !latest.contains(generation)) {
            retired = generation;
        }
    }

    /** The write transaction. */
    public final class Write extends Read<WriteTxn> implements WriteTxn {
        /** The newest main revision before this transaction. */
        private final long mainBefore;

        private int added;
        private @Nullable Progress written = progress;
        private boolean over;

        private Write(WriteTxn txn) {
            super(txn, committed);
            transaction++;
            state = state.at(state.flush(), transaction);
            state.current().idx.begin();
            state.current().hist.begin();
            try (Cursor cursor = txn.cursor(Layout.REV)) {
                mainBefore = cursor.last() ? Layout.revisionAt(cursor.key(), 0).main() : 0;
            }
        }

        @Override
        public ByteBuffer reserve(TableRef table, byte[] key, int valueBytes) {
            if (!isIndex(table) || !isBuffered(key)) {
                return txn.reserve(table, key, valueBytes);
            }
            added++;
            return state.current().table(table).put(key, valueBytes, transaction);
        }

        @Override
        public int paddingBytes(int keyBytes, int valueBytes) {
            return txn.paddingBytes(keyBytes, valueBytes);
        }

        @Override
        public ByteBuffer append(TableRef table, byte[] key, int valueBytes) {
            state.current().revisionBytes += valueBytes;
            return txn.append(table, key, valueBytes);
        }

        @Override
        public boolean delete(TableRef table, byte[] key) {
            ByteBuffer found = isIndex(table) ? state.get(table, key) : null;
            boolean stored = txn.delete(table, key);
            if (found == null) {
                return stored;
            }
            if (found != MemTable.DELETION) {
                state.current().table(table).delete(key, transaction);
            }
            return found != MemTable.DELETION;
        }

        /** Writes everything that is in memory, including the changes of this transaction, to the backend. */
        public void completeIndex() {
            while (state.closed() != null || !state.current().isEmpty()) {
                closeGeneration();
                writeClosed(Integer.MAX_VALUE);
            }
        }

        /**
         * Completes the index and returns the backend's own transaction, for changes that are not to be kept in memory.
         * The caller still commits and closes this transaction, and adds no entries to it in between.
         */
        public WriteTxn unbuffered() {
            completeIndex();
            return txn;
        }

        /** Closes the current generation, unless another one is still being written. */
        private void closeGeneration() {
            Generation current = state.current();
            if (state.closed() != null || current.isEmpty()) {
                return;
            }
            try (Cursor cursor = txn.cursor(Layout.REV)) {
                current.lastMain =
                        cursor.last() ? Layout.revisionAt(cursor.key(), 0).main() : 0;
            }
            state = State.of(state.flush(), transaction, emptyGeneration(), current);
            written = new Progress(current, current.idx.cursor(transaction), false);
        }

        /** Writes entries of the closed generation. Afterwards there is none if it was written completely. */
        private void writeClosed(int entriesMax) {
            int left = entriesMax;
            while (written != null && left > 0) {
                TableRef table = written.inHist() ? Layout.HIST : Layout.IDX;
                MemTable newer = state.current().table(table);
                MemTable.Cursor cursor = written.cursor();
                boolean found = true;
                while (left > 0 && (found = cursor.next())) {
                    write(table, newer, cursor);
                    left--;
                }
                if (!found) {
                    finishTable(written);
                }
            }
        }

        private void write(TableRef table, MemTable newer, MemTable.Cursor cursor) {
            byte[] key = new byte[cursor.key().remaining()];
            cursor.key().get(key);
            if (newer.get(key, transaction) != null) {
                return;
            }
            ByteBuffer value = cursor.value();
            if (value == MemTable.DELETION) {
                txn.delete(table, key);
            } else {
                txn.reserve(table, key, value.capacity()).put(value.duplicate());
            }
        }

        private void finishTable(Progress finished) {
            Generation generation = finished.generation();
            if (finished.inHist()) {
                written = null;
                state = State.of(state.flush(), transaction, state.current(), null);
                indexed = generation.lastMain;
            } else {
                written = new Progress(generation, generation.hist.cursor(transaction), true);
            }
        }

        @Override
        public void commit() {
            Generation current = state.current();
            if (current.bytes() >= generationBytes
                    || current.revisionBytes / REVISION_BYTES_FACTOR >= generationBytes) {
                closeGeneration();
            }
            writeClosed(WRITTEN_PER_ADDED * added);
            recordIndexed();
            State before = committed;
            State next = state.at(KeyCounts.flushOf(txn), transaction);
            committing = next;
            try {
                txn.commit();
                over = true;
                progress = written;
                committed = next;
                retire(before.current(), next);
                retire(before.closed(), next);
            } finally {
                committing = null;
            }
        }

        private void recordIndexed() {
            if (state.closed() == null && state.current().isEmpty()) {
                txn.delete(Layout.STORE, Layout.STORE_INDEXED);
                return;
            }
            if (isEmpty()) {
                // These are the first changes in memory.
                indexed = mainBefore;
            }
            ByteBuffer recorded = txn.get(Layout.STORE, Layout.STORE_INDEXED);
            if (recorded == null || recorded.getLong(0) != indexed) {
                txn.put(Layout.STORE, Layout.STORE_INDEXED, Layout.longBytes(indexed));
            }
        }

        @Override
        public void close() {
            try (txn) {
                if (!over) {
                    over = true;
                    committed.current().idx.rollBack();
                    committed.current().hist.rollBack();
                }
            }
        }
    }
}
