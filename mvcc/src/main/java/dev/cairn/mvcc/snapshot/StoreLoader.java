package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryCap;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.compression.Dictionary;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionTable;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.index.BufferedIndex;
import dev.cairn.mvcc.recovery.StoreAtStart;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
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
 * <p><b>Memory.</b> The loader holds one batch of revisions ({@code loadBatchBytes}, or one larger record), those that
 * are being compressed ({@link ParallelCompression}), and the changes of the index that are not written yet
 * ({@link BufferedIndex}).
 *
 * <p><b>Crash.</b> Nothing is durable before {@link #finish} returns. Files left by a crash before that must be
 * deleted.
 */
public final class StoreLoader implements StoreStreamReader.Visitor, AutoCloseable {
    /** Estimated memory overhead of a revision besides its bytes. Deliberately high. */
    private static final int REVISION_OVERHEAD_BYTES = 300;

    private final BufferedIndex backend;
    private final StoreLimits limits;
    private final boolean compresses;
    private final ParallelCompression compression;

    private final List<Stored> batch = new ArrayList<>();
    private final List<Row> pairs = new ArrayList<>();
    private long batchBytes;

    private Revision last = new Revision(-1, 0);
    private long revisions;
    private long keys;
    private long hash;
    private boolean closed;

    /** The latest mark of a revision that has no changes. The first mark provides the id for all of them. */
    private @Nullable KeyState mark;

    private record Stored(ImportedRevision revision, Dictionary dictionary) {}

    private record Row(Table table, ByteString key, ByteString value) {}

    private StoreLoader(Backend backend, StoreOptions options) {
        this.limits = options.limits();

        long indexBytes = Math.min(
                limits.loadKeysBytes(),
                MemoryCap.LOADED_KEYS.of(options.memory().heapBytes()));
        this.backend = BufferedIndex.open(backend, options.withIndexBytesMax(indexBytes));
        this.compresses = options.compresses();
        this.compression = new ParallelCompression(options, this::add);
    }

    /**
     * Opens an empty store for loading.
     *
     * @param options the location of the new store, its heap and limits, and how it compresses; others are ignored
     * @throws IllegalStateException when the store is not empty
     * @throws BackendException when the storage cannot be opened
     */
    public static StoreLoader open(StoreOptions options) {
        StoreFailure failure = new StoreFailure(cause -> {});
        Backend backend =
                ChecksummedBackend.forLoading(options.backend().openForLoading(Layout.TABLES), Layout.TABLES, failure);
        try {
            checkEmpty(backend);
            return new StoreLoader(backend, options);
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
    @Override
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
        ImportedRevision loaded = next(key, ImportedRevision.decode(key, keyValue));
        if (compresses) {
            compression.add(loaded);
        } else {
            add(loaded, Dictionary.NONE);
        }
    }

    /**
     * As {@link #revision}, for a key-value as another store has it. It is stored unchanged. One load uses only one of
     * the two methods.
     */
    @Override
    public void storedRevision(byte[] key, byte[] stored, Dictionary dictionary) throws InvalidContentException {
        add(next(key, ImportedRevision.decodeStored(key, stored)), dictionary);
    }

    private ImportedRevision next(byte[] key, ImportedRevision loaded) throws InvalidContentException {
        if (loaded.revision().compareTo(last) <= 0) {
            throw new InvalidContentException(
                    ImportedRevision.place(key), "revision " + loaded.revision() + " follows revision " + last);
        }
        last = loaded.revision();
        revisions++;
        return loaded;
    }

    private void add(ImportedRevision revision, Dictionary dictionary) {
        batch.add(new Stored(revision, dictionary));
        grow(2L * revision.keyValue().size());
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
            RevisionTable records = new RevisionTable(txn);
            batch.forEach(stored -> write(txn, records, stored));
            records.write();
            txn.commit();
        }
        batch.clear();
        pairs.clear();
        batchBytes = 0;
    }

    private void write(WriteTxn txn, RevisionTable records, Stored stored) {
        ImportedRevision each = stored.revision();
        KeyState before = each.key().isEmpty() ? mark : newest(txn, each.key());
        KeyState state = each.state(before);
        Revision previous = before == null ? null : before.revision();
        boolean wasDeleted = before != null && before.tombstone();
        Version version = new Version(each.key(), state, each.keyValue(), previous, wasDeleted, null);
        records.appendStored(version, stored.dictionary());
        if (each.key().isEmpty()) {
            mark = state;
            return;
        }
        state.encode(ReadView.IDX.reserve(txn, each.key(), state.bytes()));
        if (version.followsMilestone()) {
            version.writeMilestone(txn);
        }
        boolean lived = before != null && !wasDeleted;
        keys += (state.tombstone() ? 0 : 1) - (lived ? 1 : 0);
        hash += ContentHash.ofKey(txn, state) - ContentHash.ofKey(txn, before);
    }

    private static @Nullable KeyState newest(ReadTxn txn, ByteString key) {
        ByteBuffer entry = ReadView.IDX.get(txn, key);
        return entry == null ? null : KeyState.decode(entry);
    }

    /**
     * Writes the remaining data, makes everything durable and closes the storage. A store can then be opened there.
     *
     * @return the last log entry that the content includes
     * @throws InvalidContentException when the content does not name that log entry
     */
    public AppliedState finish() throws InvalidContentException {
        compression.drain();
        writeBatch();
        backend.writeAll();
        try (WriteTxn txn = backend.write()) {
            txn.put(Layout.STORE, Layout.STORE_KEYS, Layout.longBytes(keys));
            hash += ContentHash.ofTables(txn);
            ContentHash.record(txn, hash);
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

    /** The {@link ContentHash} of the store. Only after {@link #finish}. */
    public long hash() {
        return hash;
    }

    /** Closes the storage. Its content is unusable unless {@link #finish} has returned. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            compression.close();
            backend.close();
        }
    }
}
