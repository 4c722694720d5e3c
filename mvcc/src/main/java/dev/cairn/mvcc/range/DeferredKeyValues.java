package dev.cairn.mvcc.range;

import com.google.protobuf.WireFormat;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.KvException.Reason;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.HistoryReader;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.mvcc.view.VersionCopies;
import java.nio.ByteBuffer;

/**
 * A list of key-values of which only the revisions and the total length are kept in memory. The key-values are read
 * from the store in pieces; each call of {@link #read} is one short transaction.
 *
 * <p><b>Compaction</b> copies those that it removes ({@link VersionCopies}). If the copies do not fit, it waits until
 * this list is closed ({@link CompactionPins}). It does not wait beyond the limits of
 * {@link HistoryHolder#RESPONSE}; the next read then fails.
 *
 * <p><b>Damage.</b> The client is told the total length before any key-value is read. If the key-values turn out to
 * have another length, or to belong to other keys than those that were counted, the response is broken off.
 */
final class DeferredKeyValues extends DeferredRange {
    private final StoreState state;
    private final CompactionPins.Pin pin;
    private final byte tag;
    private final ResponseReservation memory;
    private final RevisionList revisions = new RevisionList();
    private final RevisionList.Cursor left = revisions.cursor();
    private final Tally expected = new Tally();
    private final Tally actual = new Tally();

    /** A key-value with its tag and length, of which the last target had room for the beginning only. */
    private ByteBuffer partial = ByteBuffer.allocate(0);

    private int longestBytes;

    /** The total length and the keys of a sequence of key-values. */
    private static final class Tally {
        private long encodedBytes;

        // A hash of the key ids. It almost certainly differs for other keys or another order.
        private long keys;

        void add(Revision id, int keyValueBytes) {
            encodedBytes += DeferredRange.encodedBytes(keyValueBytes);
            keys = 31 * (31 * keys + id.main()) + id.sub();
        }

        boolean isLike(Tally other) {
            return encodedBytes == other.encodedBytes && keys == other.keys;
        }
    }

    /**
     * @param pin was taken while nothing in the list was compacted
     * @param field the number of the response field that holds the key-values; below 16, so that the tag is one byte
     * @param memory counts the list of revisions
     */
    DeferredKeyValues(StoreState state, CompactionPins.Pin pin, int field, ResponseReservation memory) {
        this.state = state;
        this.pin = pin;
        this.tag = (byte) (field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
        this.memory = memory;
    }

    void add(Revision revision, Revision id, int bytes) throws KvException {
        KvException.takeOrThrow(memory, revisions.add(revision));
        expected.add(id, bytes);
        longestBytes = Math.max(longestBytes, bytes);
    }

    @Override
    public int bufferBytes() {
        return longestBytes;
    }

    @Override
    public int keyValues() {
        return revisions.size();
    }

    @Override
    public long encodedBytes() {
        return expected.encodedBytes;
    }

    @Override
    public boolean hasMore() {
        return partial.hasRemaining() || left.hasNext();
    }

    @Override
    public void read(ByteBuffer target) throws KvException {
        transfer(partial, target);
        if (!target.hasRemaining() || !left.hasNext()) {
            return;
        }
        try (ReadView view = state.open()) {
            // Checked after the view was opened: what is removed from now on is still in the view.
            checkPin();
            while (target.hasRemaining() && left.hasNext()) {
                ByteBuffer keyValue = keyValue(view, left.next());
                if (actual.encodedBytes > expected.encodedBytes || !left.hasNext() && !actual.isLike(expected)) {
                    throw state.damaged("key-values do not match the recorded keys or lengths");
                }
                write(view, keyValue, target);
            }
        }
        pin.renew();
    }

    private void write(ReadView view, ByteBuffer keyValue, ByteBuffer target) {
        int length = CompressedKeyValue.length(keyValue);
        int bytes = encodedBytes(length);
        ByteBuffer to = target;
        if (bytes > target.remaining()) {
            partial = bytes <= partial.capacity() ? partial.clear() : ByteBuffer.allocate(bytes);
            to = partial;
        }
        putPrefix(to, tag, length);
        state.revisions().copy(view.txn(), keyValue, to);
        if (to != target) {
            partial.flip();
            transfer(partial, target);
        }
    }

    /** Finds the key-value in the overlay, in the backend, where it may be compressed, or among the pin's copies. */
    private ByteBuffer keyValue(ReadView view, Revision revision) throws KvException {
        Version recent = HistoryReader.recent(view, revision);
        if (recent != null) {
            return counted(recent.state().id(), recent.keyValue().asReadOnlyByteBuffer());
        }
        ByteBuffer record = view.record(revision);
        if (record != null && !RevisionRecord.isTombstone(record)) {
            return counted(RevisionRecord.idOf(revision, record), RevisionRecord.stored(record));
        }
        VersionCopies.Copy copy = pin.copyOf(revision);
        if (copy != null) {
            return counted(copy.id(), copy.keyValue().asReadOnlyByteBuffer());
        }
        // The pin may have been broken, and have dropped its copies, since the view was opened.
        checkPin();
        throw state.damaged("a live key refers to revision " + revision + ", which is missing or a tombstone");
    }

    private ByteBuffer counted(Revision id, ByteBuffer keyValue) {
        actual.add(id, CompressedKeyValue.length(keyValue));
        return keyValue;
    }

    private void checkPin() throws KvException {
        if (pin.isBroken()) {
            throw new KvException(Reason.COMPACTED);
        }
    }

    /** Lets compaction remove the revisions. */
    @Override
    public void close() {
        pin.close();
    }
}
