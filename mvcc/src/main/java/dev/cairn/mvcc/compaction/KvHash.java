package dev.cairn.mvcc.compaction;

import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.view.ReadView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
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

    private final long revision;
    private final long compacted;

    /** Null unless this is the digest of a compaction. */
    private final @Nullable HashCache cache;

    private final CombinedCrc crc = new CombinedCrc();
    private byte[] position = Layout.revisionKey(0, 0);
    private Phase phase = Phase.START;
    private boolean anythingKept;
    private boolean sawRecreatedKey;

    /** The next segment of the cache. */
    private int segment;

    /** How many more records or cached segments the current step may process. */
    private long budget;

    /** Only a compaction that keeps something has the two phases in the middle. */
    private enum Phase {
        START,
        /** Finds the old revisions that newer ones supersede. */
        FILTER,
        /** Hashes the old revisions, those up to {@code compacted}, through the cache. */
        OLD,
        /** Hashes all remaining revisions. */
        REST
    }

    private KvHash(long revision, long compacted, @Nullable HashCache cache) {
        this.revision = revision;
        this.compacted = compacted;
        this.cache = cache;
        crc.update(BUCKET);
    }

    /** The digest that {@code HashKV} returns for a revision that was not compacted. */
    public static KvHash of(long revision, long compacted) {
        return new KvHash(revision, compacted, null);
    }

    /**
     * The digest that a compaction at {@code revision} stores; {@code compacted} is the compaction before it. It
     * differs in one point: a compaction also keeps tombstones at its own revision, so these count as something kept.
     *
     * @param cache has begun a pass
     */
    static KvHash ofCompaction(long revision, long compacted, HashCache cache) {
        return new KvHash(revision, compacted, cache);
    }

    /** Processes the next revisions, at most {@code most}. Returns whether the digest is complete. */
    public boolean step(ReadView view, long most) {
        ReadTxn txn = view.txn();
        budget = most;
        if (phase == Phase.START) {
            anythingKept = view.range(ALL_KEYS, revision).next() || (cache != null && hasTombstoneAtRevision(txn));
            if (cache != null && compacted > 0 && anythingKept) {
                enter(Phase.FILTER, compacted + 1);
            } else {
                enter(Phase.REST, 0);
            }
        }
        if (cache != null && phase == Phase.FILTER && filter(txn, cache)) {
            enter(Phase.OLD, 0);
        }
        if (cache != null && phase == Phase.OLD && hashOld(view, cache)) {
            CombinedCrc old = cache.finish(revision);
            crc.combine(old.value(), old.bytes());
            enter(Phase.REST, compacted + 1);
        }
        return phase == Phase.REST && hash(view, revision, main -> crc);
    }

    private void enter(Phase next, long fromMain) {
        phase = next;
        position = Layout.revisionKey(fromMain, 0);
    }

    private boolean filter(ReadTxn txn, HashCache cache) {
        return scan(txn, revision, (at, record) -> {
            Revision previous = RevisionRecord.previousOf(record);
            if (previous != null && previous.main() <= compacted) {
                cache.invalidate(previous.main());
            }
        });
    }

    private boolean hashOld(ReadView view, HashCache cache) {
        for (; segment < cache.segments(); segment++) {
            long lastMain = cache.lastMain(segment);
            if (budget > 0 && cache.reuse(segment)) {
                budget--;
            } else if (budget == 0 || !hash(view, lastMain, cache::add)) {
                return false;
            }
            position = Layout.revisionKey(lastMain + 1, 0);
        }
        return hash(view, compacted, cache::add);
    }

    /** @param target returns the CRC for the next record, given its main revision */
    private boolean hash(ReadView view, long lastMain, LongFunction<CombinedCrc> target) {
        return scan(view.txn(), lastMain, (at, record) -> {
            if (isHashed(view, at, record)) {
                target.apply(at.main()).update(at, record);
            }
        });
    }

    /** Visits the next records up to a main revision. Returns false if the budget ends before them. */
    private boolean scan(ReadTxn txn, long lastMain, BiConsumer<Revision, ByteBuffer> visitor) {
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            for (boolean found = cursor.seek(position); found; found = cursor.next()) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() > lastMain) {
                    break;
                }
                if (budget == 0) {
                    position = Layout.revisionKey(at);
                    return false;
                }
                budget--;
                visitor.accept(at, cursor.value());
            }
            return true;
        }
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

    private boolean isHashed(ReadView view, Revision at, ByteBuffer record) {
        if (at.main() > compacted) {
            return true;
        }
        if (RevisionRecord.isTombstone(record)) {
            return !anythingKept && at.main() < compacted;
        }
        return !anythingKept || isKept(view, at, CompressedKeyValue.fields(RevisionRecord.stored(record)));
    }

    /** Whether this version is the newest of its key at the hashed revision. */
    private boolean isKept(ReadView view, Revision at, ByteBuffer keyValue) {
        if (!keyValue.hasRemaining()) {
            // The mark of a bumped revision. For etcd it is a live key with an empty name.
            return true;
        }
        if (cache != null && !cache.mayBeSuperseded(at.main())) {
            // The previous compaction has finished, so only a revision that this one covers can be a successor.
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
        sawRecreatedKey |= KeyState.idMainAt(entry) > revision;
        return at.equals(view.superseded(entry, Revision.after(revision)));
    }

    /**
     * Whether the digest is right. A key gets a new id only if its tombstone is below the compacted revision, so it is
     * taken to be deleted at {@code revision}. After a later compaction, it may have been deleted only since. A store
     * that seems empty at {@code revision} may have had only such keys.
     *
     * @param compactedNow read after the last step
     */
    boolean isReliable(long compactedNow) {
        boolean mayHaveMissedKey = sawRecreatedKey || (!anythingKept && compacted > 0);
        return !mayHaveMissedKey || compactedNow <= revision;
    }

    public int value() {
        return crc.value();
    }
}
