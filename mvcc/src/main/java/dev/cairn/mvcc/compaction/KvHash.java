package dev.cairn.mvcc.compaction;

import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.view.ReadView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes the digest that etcd defines for {@code HashKV}, in steps.
 *
 * <p>It is the CRC-32C over the text {@code key} and then, for each revision in order, its key in etcd's encoding and
 * its key-value, where
 *
 * <ol>
 *   <li>revisions above {@code revision} are left out;
 *   <li>revisions up to {@code compacted} are left out unless they are kept, that is, the newest version at
 *       {@code revision} of a key that is live there; this rule applies only if anything at all is kept;
 *   <li>a tombstone exactly at {@code compacted} is left out.
 * </ol>
 *
 * <p>Each step may use a newer transaction, as long as no revision above {@code compacted} and up to {@code revision}
 * is removed in the meantime. Confined to one thread at a time.
 */
public final class KvHash {
    private static final byte[] BUCKET = "key".getBytes(StandardCharsets.US_ASCII);
    private static final KeyRange ALL_KEYS = KeyRange.of(KeyRange.FIRST_KEY, KeyRange.FIRST_KEY);

    /** 128 KiB. With more revisions than bits, more keys are looked up. */
    private static final int FILTER_BITS = 1 << 20;

    private final long revision;
    private final long compacted;
    private final boolean compacting;
    private final CombinedCrc crc = new CombinedCrc();
    private byte[] position = Layout.revisionKey(0, 0);
    private @Nullable Boolean anythingKept;

    /**
     * For a compaction: a bit for each old revision that may have a successor. The previous compaction has finished, so
     * an old revision is superseded only by one that this compaction covers. All others are kept, and need no lookup in
     * the index, which would take most of the time in a large store.
     */
    private final BitSet superseded = new BitSet();

    /** Whether the steps still fill the filter. */
    private boolean filtering;

    private KvHash(long revision, long compacted, boolean compacting) {
        this.revision = revision;
        this.compacted = compacted;
        this.compacting = compacting;
        crc.update(BUCKET);
        if (compacting && compacted > 0) {
            filtering = true;
            position = Layout.revisionKey(compacted + 1, 0);
        }
    }

    /** The digest that {@code HashKV} returns for a revision that was not compacted. */
    public static KvHash of(long revision, long compacted) {
        return new KvHash(revision, compacted, false);
    }

    /**
     * The digest that a compaction at {@code revision} stores; {@code compacted} is the compaction before it. It
     * differs in one point: a compaction also keeps tombstones at its own revision, so these count as something kept.
     */
    static KvHash ofCompaction(long revision, long compacted) {
        return new KvHash(revision, compacted, true);
    }

    /** Processes the next revisions, at most {@code most}. Returns whether the digest is complete. */
    public boolean step(ReadView view, long most) {
        ReadTxn txn = view.txn();
        if (anythingKept == null) {
            anythingKept = view.range(ALL_KEYS, revision).next() || (compacting && hasTombstoneAtRevision(txn));
        }
        if (filtering) {
            if (!scan(txn, most, (at, record) -> filter(RevisionRecord.previousOf(record)))) {
                return false;
            }
            filtering = false;
            position = Layout.revisionKey(0, 0);
        }
        boolean leavesOutSuperseded = anythingKept;
        return scan(txn, most, (at, record) -> add(view, at, record, leavesOutSuperseded));
    }

    /** Visits the next records. Returns whether the last one up to the hashed revision was among them. */
    private boolean scan(ReadTxn txn, long most, BiConsumer<Revision, ByteBuffer> visitor) {
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            long examined = 0;
            for (boolean found = cursor.seek(position); found; found = cursor.next()) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() > revision) {
                    break;
                }
                if (examined++ == most) {
                    position = Layout.revisionKey(at.main(), at.sub());
                    return false;
                }
                visitor.accept(at, cursor.value());
            }
            return true;
        }
    }

    private void filter(@Nullable Revision previous) {
        if (previous != null && previous.main() <= compacted) {
            superseded.set(bitOf(previous));
        }
    }

    private static int bitOf(Revision old) {
        return Math.floorMod(old.main(), FILTER_BITS);
    }

    private boolean hasTombstoneAtRevision(ReadTxn txn) {
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            boolean found = cursor.seek(Layout.revisionKey(revision, 0));
            while (found && Layout.revisionAt(cursor.key(), 0).main() == revision) {
                if (RevisionRecord.isTombstone(cursor.value())) {
                    return true;
                }
                found = cursor.next();
            }
            return false;
        }
    }

    private void add(ReadView view, Revision at, ByteBuffer record, boolean leavesOutSuperseded) {
        boolean tombstone = RevisionRecord.isTombstone(record);
        ByteBuffer keyValue = RevisionRecord.stored(record);
        if (at.main() <= compacted) {
            if (tombstone && at.main() == compacted) {
                return;
            }
            if (leavesOutSuperseded && (tombstone || !isKept(view, at, CompressedKeyValue.fields(keyValue)))) {
                return;
            }
        }
        crc.update(EtcdRevision.encode(at, tombstone));
        if (CompressedKeyValue.isCompressed(keyValue)) {
            // Each compaction hashes all live values; decompressing them would take most of its time.
            crc.combine(CompressedKeyValue.checksum(keyValue), CompressedKeyValue.length(keyValue));
        } else {
            crc.update(keyValue);
        }
    }

    /** Whether this version is the newest of its key at the hashed revision. */
    private boolean isKept(ReadView view, Revision at, ByteBuffer keyValue) {
        if (!keyValue.hasRemaining()) {
            // The mark of a bumped revision. For etcd it is a live key with an empty name.
            return true;
        }
        if (compacting && !superseded.get(bitOf(at))) {
            return true;
        }
        ByteBuffer entry = ReadView.IDX.get(view.txn(), KeyValues.keyOf(keyValue));
        if (entry == null) {
            // A key is removed from idx together with the last of its revisions.
            throw view.damaged("the key of revision " + at + " is missing in table " + Layout.IDX.name());
        }
        if (KeyState.mainAt(entry) <= revision) {
            return KeyState.revisionAt(entry).equals(at);
        }
        return at.equals(view.superseded(entry, revision));
    }

    public int value() {
        return crc.value();
    }
}
