package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryCap;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionWriter;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.recovery.StoreAtStart;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fills an empty backend with the content of etcd's buckets: revisions in ascending order, pairs of the small tables in
 * any order. Confined to one thread.
 *
 * <p>etcd keeps an index of the keys in memory and rebuilds it at each start. Here the index is written once
 * ({@code idx}, {@code hist}, see {@link Layout}). The order of the revisions determines the predecessor of each
 * version. The create revision, version and lease of a key are taken from its newest key-value.
 *
 * <p><b>Validation.</b> The content is not trusted. Anything that a store cannot contain is refused with its bucket and
 * key ({@link InvalidContentException}). The loader is then unusable.
 *
 * <p><b>Memory.</b> The loader holds one batch of revisions ({@code loadBatchBytes}, or one larger record) and the
 * newest versions of keys that were not written yet ({@code loadKeysBytes}). Keys come in any order, and each batch
 * of them would touch pages all over the table. Therefore they are collected over several batches, and then looked up
 * and written in table order.
 *
 * <p><b>Crash.</b> Nothing is durable before {@link #finish} returns. Files left by a crash before that must be
 * deleted.
 */
public final class StoreLoader implements AutoCloseable {
    /** Estimated memory overhead of a revision besides its bytes. Deliberately high, like the following values. */
    private static final int REVISION_OVERHEAD_BYTES = 300;

    private static final int KEY_OVERHEAD_BYTES = 250;
    private static final int SUPERSEDED_BYTES = 64;

    private final Backend backend;
    private final StoreLimits limits;
    private final RevisionWriter writer;
    private final long keysBytesMax;

    private final List<ImportedRevision> batch = new ArrayList<>();
    private final List<Row> pairs = new ArrayList<>();
    private long batchBytes;

    /** The changes that are not written to {@code idx} and {@code hist} yet. */
    private final Map<ByteString, Slot> slots = new HashMap<>();

    private final List<byte[]> superseded = new ArrayList<>();
    private long slotBytes;
    private boolean hasWrittenKeys;
    private Revision last = new Revision(-1, 0);
    private long revisions;
    private long keys;
    private boolean closed;

    /** The latest mark of a revision that has no changes. The first mark provides the id for all of them. */
    private @Nullable KeyState mark;

    private record Row(Table table, ByteString key, ByteString value) {}

    /** The newest version of a key that has changed since keys were last written. */
    private static final class Slot {
        static final Comparator<Slot> BY_KEY = (x, y) -> KeyRange.KEY_ORDER.compare(x.key, y.key);

        final ByteString key;

        @Nullable
        KeyState newest;

        Slot(ByteString key) {
            this.key = key;
        }
    }

    private StoreLoader(Backend backend, RevisionWriter writer, StoreOptions options) {
        this.limits = options.limits();
        this.keysBytesMax = Math.min(
                limits.loadKeysBytes(),
                MemoryCap.LOADED_KEYS.of(options.memory().heapBytes()));
        this.backend = backend;
        this.writer = writer;
    }

    /**
     * Opens an empty store for loading.
     *
     * @param options the location of the new store, its heap and limits, and whether it compresses; others are ignored
     * @throws IllegalStateException when the store is not empty
     * @throws BackendException when the storage cannot be opened
     */
    public static StoreLoader open(StoreOptions options) {
        StoreFailure failure = new StoreFailure(cause -> {});
        Backend backend =
                ChecksummedBackend.forLoading(options.backend().openForLoading(Layout.TABLES), Layout.TABLES, failure);
        try {
            checkEmpty(backend);
            return new StoreLoader(backend, new RevisionWriter(failure, options), options);
        } catch (RuntimeException e) {
            backend.close();
            throw e;
        }
    }

    private static void checkEmpty(Backend backend) {
        try (ReadTxn txn = backend.read()) {
            for (TableRef table : Layout.TABLES) {
                if (txn.entries(table) > 0) {
                    throw new IllegalStateException("table " + table.name() + " is not empty");
                }
            }
        }
    }

    /** The number of revisions added so far. */
    public long revisions() {
        return revisions;
    }

    /**
     * Adds a pair to one of the small tables. It replaces an earlier pair with the same key.
     *
     * @throws InvalidContentException when a store cannot contain the pair
     */
    public void pair(Table table, byte[] key, byte[] value) throws InvalidContentException {
        if (key.length == 0) {
            throw new InvalidContentException("bucket " + table.bucket(), "empty key");
        }
        ByteString name = ByteString.copyFrom(key);
        if (table == Table.META) {
            checkedMeta(name, value);
            if (name.equals(Layout.META_STORAGE_VERSION)) {
                // It tells etcd's tools the schema of the database file, which does not apply to this store.
                return;
            }
        }
        pairs.add(new Row(table, name, ByteString.copyFrom(value)));
        grow((long) key.length + value.length);
    }

    /** The number in a value of the bucket {@code meta}; 0 if the key does not hold a number. */
    public static long checkedMeta(ByteString name, byte[] value) throws InvalidContentException {
        String place = "bucket " + Table.META.bucket() + ", key " + name.toStringUtf8();
        if (name.equals(Layout.META_SCHEDULED_COMPACTION) || name.equals(Layout.META_FINISHED_COMPACTION)) {
            return EtcdRevision.decodeCompaction(place + ", value", value);
        }
        if (!name.equals(Layout.META_CONSISTENT_INDEX) && !name.equals(Layout.META_TERM)) {
            return 0;
        }
        if (value.length != Long.BYTES) {
            throw new InvalidContentException(
                    place, "invalid length " + value.length + " (expected " + Long.BYTES + ")");
        }
        long number = ByteBuffer.wrap(value).getLong();
        if (number < 0) {
            throw new InvalidContentException(place, "negative number");
        }
        return number;
    }

    /**
     * Adds a pair of the bucket that holds the revisions, in etcd's format. The loader takes ownership of the arrays.
     *
     * @throws InvalidContentException when a store cannot contain the pair, or when the revision is not greater than
     *     the previous one
     */
    public void revision(byte[] key, byte[] keyValue) throws InvalidContentException {
        ImportedRevision loaded = ImportedRevision.decode(key, keyValue);
        if (loaded.revision().compareTo(last) <= 0) {
            throw new InvalidContentException(
                    ImportedRevision.place(key), "revision " + loaded.revision() + " follows revision " + last);
        }
        last = loaded.revision();
        revisions++;
        batch.add(loaded);
        grow(2L * keyValue.length);
    }

    private void grow(long bytes) {
        batchBytes += bytes + REVISION_OVERHEAD_BYTES;
        if (batchBytes >= limits.loadBatchBytes() || batch.size() >= limits.loadBatchRevisions()) {
            writeBatch();
        }
    }

    private void writeBatch() {
        try (WriteTxn txn = backend.write()) {
            for (Row row : pairs) {
                SmallTables.write(txn, SmallTables.stored(row.table()), row.key(), row.value());
            }
            lookUp(txn);
            writer.trainIfDue();
            RevisionWriter.Batch records = writer.begin(txn);
            for (ImportedRevision each : batch) {
                Slot slot = slots.get(each.key());
                KeyState before = slot == null ? mark : slot.newest;
                KeyState state = each.state(before);
                write(records, each, state, before);
                if (slot == null) {
                    mark = state;
                } else {
                    slot.newest = state;
                }
            }
            records.finish();
            if (slotBytes >= keysBytesMax) {
                writeKeys(txn);
            }
            txn.commit();
        }
        batch.clear();
        pairs.clear();
        batchBytes = 0;
    }

    /** Creates slots for the keys of the batch. */
    private void lookUp(WriteTxn txn) {
        List<Slot> fresh = new ArrayList<>();
        for (ImportedRevision each : batch) {
            if (!each.key().isEmpty() && !slots.containsKey(each.key())) {
                Slot slot = new Slot(each.key());
                slots.put(each.key(), slot);
                slotBytes += each.key().size() + KEY_OVERHEAD_BYTES;
                fresh.add(slot);
            }
        }
        if (!hasWrittenKeys) {
            return;
        }
        fresh.sort(Slot.BY_KEY);
        for (Slot slot : fresh) {
            ByteBuffer entry = ReadView.IDX.get(txn, slot.key);
            slot.newest = entry == null ? null : KeyState.decode(entry);
        }
    }

    private void writeKeys(WriteTxn txn) {
        List<Slot> sorted = new ArrayList<>(slots.values());
        sorted.sort(Slot.BY_KEY);
        for (Slot slot : sorted) {
            KeyState newest = slot.newest;
            if (newest != null) {
                newest.encode(ReadView.IDX.reserve(txn, slot.key, newest.bytes()));
            }
        }
        superseded.sort(Arrays::compareUnsigned);
        for (byte[] entry : superseded) {
            byte[] histKey = Arrays.copyOf(entry, Layout.HIST_KEY_BYTES);
            txn.reserve(Layout.HIST, histKey, 1).put(entry[Layout.HIST_KEY_BYTES]);
        }
        hasWrittenKeys = true;
        slots.clear();
        superseded.clear();
        slotBytes = 0;
    }

    private void write(RevisionWriter.Batch records, ImportedRevision each, KeyState state, @Nullable KeyState before) {
        boolean lived = before != null && !before.tombstone();
        Version version = new Version(
                each.key(),
                state,
                each.keyValue(),
                before == null ? null : before.revision(),
                before != null && before.tombstone(),
                null);
        records.append(version);
        if (each.key().isEmpty()) {
            return;
        }
        if (before != null && Layout.isAfterMilestone(state.step())) {
            byte[] entry = Arrays.copyOf(Layout.histKey(state.id(), before.revision()), Layout.HIST_KEY_BYTES + 1);
            entry[Layout.HIST_KEY_BYTES] = (byte) (before.tombstone() ? 1 : 0);
            superseded.add(entry);
            slotBytes += SUPERSEDED_BYTES;
        }
        if (lived != !state.tombstone()) {
            keys += lived ? -1 : 1;
        }
    }

    /**
     * Writes the remaining data, makes everything durable and closes the storage. A store can then be opened there.
     *
     * @return the last log entry that the content includes
     * @throws InvalidContentException when the content does not name that log entry
     */
    public AppliedState finish() throws InvalidContentException {
        writeBatch();
        try (WriteTxn txn = backend.write()) {
            writeKeys(txn);
            txn.put(Layout.STORE, Layout.STORE_KEYS, Layout.longBytes(keys));
            ContentHash.record(txn, ContentHash.compute(txn));
            txn.put(Layout.STORE, Layout.STORE_FORMAT, Layout.longBytes(Layout.FORMAT));
            txn.commit();
        }
        StoreAtStart recovered = StoreAtStart.from(backend, limits);
        if (recovered.applied().index() == 0 || recovered.applied().term() == 0) {
            throw new InvalidContentException(
                    "bucket " + Table.META.bucket(),
                    "missing index or term of the last applied log entry ("
                            + Layout.META_CONSISTENT_INDEX.toStringUtf8() + ", " + Layout.META_TERM.toStringUtf8()
                            + ")");
        }
        close();
        return recovered.applied();
    }

    /** Closes the storage. Its content is unusable unless {@link #finish} has returned. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            writer.close();
            backend.close();
        }
    }
}
