package dev.cairn.mvcc.view;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionReader;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.index.KeyCounts;
import dev.cairn.mvcc.overlay.Overlay;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A consistent view of the store for a single call: the overlay on top of a backend transaction. Confined to the thread
 * that opened it. Must be closed before the call returns and before any callback of the caller runs.
 *
 * <p><b>Reading at a revision.</b> The version of a key at revision R is its newest version that is not above R. The
 * following places are searched in order, and the first one that has a version decides: the versions in the active
 * generation, those in the frozen generation, the key's entry in {@code idx}, and finally the chain of the key's
 * superseded versions. That chain is followed from the first milestone above R, or from the newest version if there is
 * no such milestone. This takes one seek and at most {@value Layout#STEPS} steps, regardless of the number of versions.
 *
 * <p><b>Compaction.</b> A view can be read at revision R if R had not been compacted when the view was opened (see
 * {@link StoreState#checkReadable}), or has been pinned since before that ({@link StoreState#compact}). Compaction at C
 * &le; R removes no version that is the newest one at R, except tombstones, and a missing tombstone means the same. All
 * versions above R are still in the chain, so following it never meets a gap.
 *
 * <p><b>Damage.</b> If a key is said to exist at a revision, then there is a record of that revision with the key's id.
 * The same holds for every version in a chain. If the record is missing, the store is damaged; this is never treated as
 * a key that does not exist.
 */
public final class ReadView implements AutoCloseable {
    public static final KeyTable IDX = new KeyTable(Layout.IDX);

    /** The action between the slices of a read that need not make way for others. */
    public static final Runnable UNSLICED = () -> {};

    /** So many bytes of a value take as long to decompress as an entry takes to scan. */
    private static final int BYTES_PER_ENTRY = 256;

    private final Overlay.View overlay;
    private final ReadTxn txn;
    private final KeyCounts counts;
    private final RevisionReader revisions;
    private final StoreFailure failure;
    private final StoreLimits limits;
    private @Nullable Cursor milestones;
    private @Nullable Cursor records;
    private boolean recordRead;
    private @Nullable Revision lastRecord;
    private Runnable endSlice = UNSLICED;
    private int sliceEntries;

    /** The arguments must be obtained in the order described in {@link Overlay}. */
    ReadView(
            Overlay.View overlay,
            ReadTxn txn,
            KeyCounts counts,
            RevisionReader revisions,
            StoreFailure failure,
            StoreLimits limits) {
        this.limits = limits;
        this.overlay = overlay;
        this.txn = txn;
        this.counts = counts;
        this.revisions = revisions;
        this.failure = failure;
    }

    /** Sets what runs after each slice. It may block or end the read by throwing, but must not use the store. */
    public ReadView slicedBy(Runnable action) {
        endSlice = action;
        return this;
    }

    /** Counts an entry that a scan has passed, or a step that takes as long. */
    public void scanned() {
        if (++sliceEntries >= limits.sliceEntries()) {
            sliceEntries = 0;
            endSlice.run();
        }
    }

    /** Counts a key-value that was read with its value, and returns it. */
    ByteBuffer scanned(ByteBuffer keyValue) {
        sliceEntries += keyValue.remaining() / BYTES_PER_ENTRY;
        scanned();
        return keyValue;
    }

    public Overlay.View overlay() {
        return overlay;
    }

    public StoreLimits limits() {
        return limits;
    }

    public ReadTxn txn() {
        return txn;
    }

    KeyCounts counts() {
        return counts;
    }

    /** The newest version of the key, which may be a tombstone; null if the key has none. */
    public @Nullable KeyState newest(ByteString key) {
        Version version = overlay.at(key, Long.MAX_VALUE);
        if (version != null) {
            return version.state();
        }
        ByteBuffer entry = IDX.get(txn, key);
        return entry == null ? null : KeyState.decode(entry);
    }

    /** The newest version of the key in the overlay; null if the overlay has none. */
    public @Nullable Version newestInOverlay(ByteString key) {
        return overlay.at(key, Long.MAX_VALUE);
    }

    /**
     * The newest superseded version of a key before a position; null if there is none or if it is a tombstone.
     *
     * @param entry the key's entry in {@code idx}, whose version is not before that position
     */
    public @Nullable Revision superseded(ByteBuffer entry, Revision end) {
        Revision id = KeyState.idAt(entry);
        if (id.compareTo(end) >= 0) {
            return null;
        }
        Revision milestone = milestoneFrom(id, end);
        Revision above = milestone == null ? KeyState.revisionAt(entry) : milestone;
        while (true) {
            ByteBuffer record = chained(above, id);
            Revision previous = RevisionRecord.previousOf(record);
            if (previous == null || previous.compareTo(above) >= 0) {
                throw failure.damaged("revision " + above + " has invalid previous revision " + previous);
            }
            if (previous.compareTo(end) < 0) {
                return RevisionRecord.isPreviousTombstone(record) ? null : previous;
            }
            above = previous;
        }
    }

    private @Nullable Revision milestoneFrom(Revision id, Revision first) {
        if (milestones == null) {
            milestones = txn.cursor(Layout.HIST);
        }
        Cursor cursor = milestones;
        boolean found = cursor.seek(Layout.histKey(id, first))
                && Layout.revisionAt(cursor.key(), 0).equals(id);
        return found ? Layout.revisionAt(cursor.key(), Layout.REVISION_BYTES) : null;
    }

    /** The stored record of a revision; null if the backend does not have it. */
    public @Nullable ByteBuffer record(Revision revision) {
        byte[] key = Layout.revisionKey(revision);
        if (!recordRead) {
            recordRead = true;
            return txn.get(Layout.REV, key);
        }
        // Successive reads are usually close to each other. A cursor finds records on its current page without a search
        // from the root, and the record of the next revision without any search.
        if (records == null) {
            records = txn.cursor(Layout.REV);
        }
        Cursor cursor = records;
        Revision last = lastRecord;
        lastRecord = null;
        boolean found = last != null && revision.isSuccessorOf(last) && cursor.next() && isAt(cursor, revision)
                || cursor.seek(key) && isAt(cursor, revision);
        if (!found) {
            return null;
        }
        lastRecord = revision;
        return cursor.value();
    }

    private static boolean isAt(Cursor cursor, Revision revision) {
        ByteBuffer key = cursor.key();
        return key.getLong(0) == revision.main() && key.getInt(Long.BYTES) == revision.sub();
    }

    /**
     * A copy of the key-value of a revision that must be in the backend.
     *
     * @param keyId the id of the key that was written at this revision
     */
    ByteString storedKeyValue(Revision revision, Revision keyId) {
        return keyValueOf(recordOf(revision, keyId));
    }

    /** As {@link #storedKeyValue}, but copied only if it is compressed. Valid as long as the view. */
    ByteBuffer storedKeyValueBuffer(Revision revision, Revision keyId) {
        return revisions.keyValueBuffer(txn, recordOf(revision, keyId));
    }

    /** The length of {@link #storedKeyValue}. */
    int storedKeyValueBytes(Revision revision, Revision keyId) {
        return RevisionRecord.keyValueBytes(recordOf(revision, keyId));
    }

    /** The fields of {@link #storedKeyValue} except the value. */
    KeyValueFields storedFields(Revision revision, Revision keyId) {
        return RevisionRecord.fieldsOf(recordOf(revision, keyId));
    }

    /** A copy of the key-value of a record that was read in this view. */
    public ByteString keyValueOf(ByteBuffer record) {
        return revisions.keyValue(txn, record);
    }

    /** The key-value of a revision that is visible in this view, from the overlay or the backend. */
    public ByteBuffer keyValueBuffer(Revision revision, Revision keyId) {
        Version recent = HistoryReader.recent(this, revision);
        return scanned(
                recent != null ? recent.keyValue().asReadOnlyByteBuffer() : storedKeyValueBuffer(revision, keyId));
    }

    /** The length of {@link #keyValueBuffer}. */
    public int keyValueBytes(Revision revision, Revision keyId) {
        Version recent = HistoryReader.recent(this, revision);
        return recent != null ? recent.keyValue().size() : storedKeyValueBytes(revision, keyId);
    }

    /** The length of the value of a version that is visible in this view and is not a tombstone. */
    public int valueBytes(ByteString key, KeyState version) {
        int encoded = version.keyValueBytes() != 0
                ? version.keyValueBytes()
                : keyValueBytes(version.revision(), version.id());
        return KeyValues.valueBytes(
                encoded, key, version.create(), version.revision().main(), version.version(), version.lease());
    }

    private ByteBuffer recordOf(Revision revision, Revision keyId) {
        ByteBuffer record = chained(revision, keyId);
        if (RevisionRecord.isTombstone(record)) {
            throw failure.damaged("a live key refers to revision " + revision + ", which is a tombstone");
        }
        return record;
    }

    /** The record of a version that a key or a newer version refers to. */
    public ByteBuffer chained(Revision revision, Revision keyId) {
        ByteBuffer record = record(revision);
        if (record == null) {
            throw failure.damaged("a key refers to revision " + revision + ", which is missing");
        }
        if (!RevisionRecord.idOf(revision, record).equals(keyId)) {
            throw failure.damaged("a key refers to revision " + revision + ", which belongs to another key");
        }
        return record;
    }

    /** Reports damage of the backend. The caller throws the result. */
    public DamagedStoreException damaged(String damage) {
        return failure.damaged(damage);
    }

    /** A cursor over the live keys of the range at the revision. */
    public RangeCursor range(KeyRange range, long main) {
        return range(range, Revision.after(main));
    }

    /** A cursor over the keys of the range that were live just before a position, which may be within a revision. */
    public RangeCursor range(KeyRange range, Revision end) {
        return new RangeCursor(this, range, end);
    }

    @Override
    public void close() {
        txn.close();
    }
}
