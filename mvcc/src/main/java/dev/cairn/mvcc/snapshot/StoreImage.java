package dev.cairn.mvcc.snapshot;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.compression.Dictionary;
import dev.cairn.mvcc.format.DictionaryTable;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.recovery.StoreAtStart;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import dev.cairn.mvcc.view.StoreState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * The whole store at one applied index, in the form of etcd's buckets, for readers that take a long time. It is read in
 * pieces, each in its own transaction, because a long transaction would make the file grow. Confined to one thread at a
 * time; any number of images can exist at the same time.
 *
 * <p>The small tables are copied when the image is created. Revisions are only ever appended, and compaction is held
 * back from those that were not read yet ({@link CompactionPins}), for a limited time. After
 * {@link #rewind}, the reader gets the same content again.
 */
public final class StoreImage implements AutoCloseable {
    private final StoreState state;
    private final CompactionPins.Pin pin;
    private final List<Bucket> buckets;
    private final AppliedState applied;
    private final long lastRevision;
    private final OptionalLong hash;

    /** As the table counts them. Damaged pages can hide records from a cursor although all checksums match. */
    private final long records;

    private long recordsRead;
    private ByteBuffer decompressed = ByteBuffer.allocate(0);
    private Dictionary dictionary = Dictionary.NONE;
    private Revision position = Revision.FIRST;
    private boolean finished;

    /** The image was kept too long, and a pending compaction has removed a part of it. */
    public static final class LostException extends RuntimeException {
        private static final long serialVersionUID = 1;

        LostException() {
            super("a compaction could not wait any longer, and has removed part of the image");
        }
    }

    /** @param key in etcd's format */
    public record Pair(ByteBuffer key, ByteBuffer value) {}

    /**
     * One of etcd's buckets.
     *
     * @param pairs in byte order; empty for the bucket that holds the revisions, which {@link StoreImage#next} reads
     */
    public record Bucket(String name, boolean revisions, List<Pair> pairs) {}

    private StoreImage(StoreState state, CompactionPins.Pin pin, List<Bucket> buckets, ReadTxn txn) {
        this.applied = StoreAtStart.applied(txn);
        this.state = state;
        this.pin = pin;
        this.buckets = buckets;
        this.lastRevision = newest(txn);
        this.hash = ContentHash.recorded(txn);
        this.records = txn.entries(Layout.REV);
    }

    /** Creates an image of the backend's current content. The caller has just flushed and holds the flusher's lock. */
    public static StoreImage take(StoreState state, CompactionPins.Pin pin) {
        try (ReadView view = state.stored()) {
            for (Table table : Table.values()) {
                if (!SmallTables.stored(table).isComplete(view.txn())) {
                    throw state.damaged("damaged pages hide records of table " + table.bucket());
                }
            }
            List<Bucket> buckets = new ArrayList<>();
            EtcdView.visitTables(view.txn(), new BucketVisitor() {
                @Override
                public void bucket(String name) {
                    buckets.add(new Bucket(name, name.equals(EtcdView.KEY_BUCKET), new ArrayList<>()));
                }

                @Override
                public void pair(ByteString key, ByteString value) {
                    buckets.getLast().pairs().add(new Pair(key.asReadOnlyByteBuffer(), value.asReadOnlyByteBuffer()));
                }
            });
            return new StoreImage(state, pin, buckets, view.txn());
        } catch (RuntimeException e) {
            pin.close();
            throw e;
        }
    }

    private static long newest(ReadTxn txn) {
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            return cursor.last() ? Layout.revisionAt(cursor.key(), 0).main() : 0;
        }
    }

    /** The last log entry that the image contains. */
    public AppliedState applied() {
        return applied;
    }

    /** The newest revision in the image; 0 if nothing was ever written. */
    public long revision() {
        return lastRevision;
    }

    /** The {@link ContentHash} that the store has recorded for this content, if any. */
    OptionalLong hash() {
        return hash;
    }

    /** All buckets, in byte order of their names. */
    public List<Bucket> buckets() {
        return buckets;
    }

    /** Receives the lengths of a pair. */
    public interface Lengths {
        void pair(int keyBytes, int valueBytes);
    }

    private interface RecordVisitor {
        void visit(ReadTxn txn, byte[] key, ByteBuffer stored);
    }

    /**
     * Passes the next pairs of the bucket with the revisions to the consumer, in order. The consumer runs within a
     * transaction: it must not block, and a value is valid only until it returns.
     *
     * @return false if there are no more pairs
     * @throws LostException when the image was kept too long
     * @throws DamagedStoreException when a record is damaged, or at the end when one is missing
     */
    public boolean next(Consumer<Pair> consumer) {
        return visit((txn, key, stored) -> consumer.accept(new Pair(ByteBuffer.wrap(key), original(txn, stored))));
    }

    /** As {@link #next}, but passes only the lengths, for which no value is decompressed. */
    public boolean nextLengths(Lengths lengths) {
        return visit((txn, key, stored) -> lengths.pair(key.length, CompressedKeyValue.length(stored)));
    }

    /** Receives a key-value as it is stored, and the dictionary that the last compressed one needs. */
    interface StoredPairs {
        void pair(byte[] key, ByteBuffer stored, Dictionary dictionary);
    }

    /**
     * As {@link #next}, but passes the key-values as they are stored. Each compressed one is decompressed all the same,
     * because only that finds a value that was damaged before its record got its checksum.
     */
    boolean nextStored(StoredPairs pairs) {
        return visit((txn, key, stored) -> {
            if (CompressedKeyValue.isCompressed(stored)) {
                original(txn, stored);
                long id = CompressedKeyValue.dictionary(stored);
                if (id != dictionary.id()) {
                    dictionary = DictionaryTable.load(txn, id, state.failure());
                }
            }
            pairs.pair(key, stored, dictionary);
        });
    }

    private ByteBuffer original(ReadTxn txn, ByteBuffer stored) {
        if (!CompressedKeyValue.isCompressed(stored)) {
            return stored;
        }
        int length = CompressedKeyValue.length(stored);
        if (decompressed.capacity() < length) {
            decompressed = ByteBuffer.allocate(length);
        }
        state.revisions().copy(txn, stored, decompressed.clear());
        return decompressed.flip();
    }

    private boolean visit(RecordVisitor visitor) {
        if (finished) {
            return false;
        }
        int pairs = 0;
        try (ReadView view = state.stored();
                Cursor cursor = view.txn().cursor(Layout.REV)) {
            // If revisions were removed before this transaction started, the pin is marked as broken by now.
            if (pin.isBroken()) {
                throw new LostException();
            }
            long bytes = 0;
            boolean found = cursor.seek(Layout.revisionKey(position));
            while (found
                    && bytes < state.limits().imagePieceBytes()
                    && pairs < state.limits().imagePiecePairs()) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() > lastRevision) {
                    break;
                }
                ByteBuffer record = cursor.value();
                ByteBuffer stored = RevisionRecord.stored(record);
                bytes += CompressedKeyValue.length(stored);
                pairs++;
                visitor.visit(view.txn(), EtcdRevision.encode(at, RevisionRecord.isTombstone(record)), stored);
                position = new Revision(at.main(), at.sub() + 1);
                found = cursor.next();
            }
        }
        recordsRead += pairs;
        if (pairs == 0 && recordsRead != records) {
            throw damaged("table rev should have " + records + " records, but " + recordsRead + " were found");
        }
        finished = pairs == 0;
        return !finished;
    }

    /** Reports damage in the content as the failure of a read. The caller throws the result. */
    public DamagedStoreException damaged(String damage) {
        return state.damaged(damage);
    }

    /** Starts again at the first revision. */
    public void rewind() {
        recordsRead = 0;
        position = Revision.FIRST;
        finished = false;
    }

    /** Allows the compaction of what was read so far. {@link #rewind} must not be called afterwards. */
    public void release() {
        pin.releaseBefore(position.main());
    }

    /** Allows compaction to continue. Idempotent. */
    @Override
    public void close() {
        pin.close();
    }
}
