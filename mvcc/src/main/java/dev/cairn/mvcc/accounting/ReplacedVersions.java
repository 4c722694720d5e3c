package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.overlay.ChangeList;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import dev.cairn.mvcc.view.HistoryReader;
import dev.cairn.mvcc.view.ReadView;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the history that the changes of some revisions have added: the version that each has replaced, and for a
 * deletion its mark. Confined to one thread.
 *
 * <p>The revisions must be above the compacted one. No compaction removes those or their predecessors, so the result is
 * the same on all members, however far each has come with removing older records.
 */
final class ReplacedVersions {
    /** Receives each change that has added history, in no particular order. */
    interface Sink {
        void accept(ByteString key, long revision, long bytes);
    }

    private final long after;
    private final long last;
    private final KeyRange range;
    private final Sink sink;

    /** The changes from this one on were taken from the overlay. */
    private Revision recent;

    // Where the walk by keys continues: at a key, and at one of its versions unless that is the newest.
    private ByteString nextKey;
    private @Nullable Revision nextVersion;

    /** Visits the changes in the overlay. {@link #byKey} or {@link #byRevision} then visits the stored ones. */
    ReplacedVersions(ReadView view, KeyRange range, long after, long last, Sink sink) {
        this.range = range;
        this.after = after;
        this.last = last;
        this.sink = sink;
        this.nextKey = range.start();
        this.recent = new Revision(last + 1, 0);
        OverlayGeneration active = view.overlay().active();
        OverlayGeneration frozen = view.overlay().frozen();
        for (OverlayGeneration generation : frozen == null ? List.of(active) : List.of(frozen, active)) {
            visitOverlay(view, generation.changes().from(new Revision(after + 1, 0)));
        }
    }

    private void visitOverlay(ReadView view, ChangeList.Cursor changes) {
        for (Version at = changes.next(); at != null && at.revision().main() <= last; at = changes.next()) {
            if (at.revision().compareTo(recent) < 0) {
                recent = at.revision();
            }
            Revision previous = at.previous();
            if (previous != null && !at.previousTombstone() && range.contains(at.key())) {
                Version older = at.older() != null ? at.older() : HistoryReader.recent(view, previous);
                KeyState replaced = older != null
                        ? older.state()
                        : stored(view, previous, at.state().id());
                report(view, at.key(), at.revision(), at.tombstone(), replaced);
            }
        }
    }

    /** Reads the records of all keys in the revisions. For few revisions. */
    void byRevision(ReadView view) {
        try (Cursor cursor = view.txn().cursor(Layout.REV)) {
            for (boolean found = cursor.seek(Layout.revisionKey(after + 1, 0)); found; found = cursor.next()) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.compareTo(recent) >= 0) {
                    return;
                }
                ByteBuffer record = cursor.value();
                // The mark of a bumped revision has no key.
                if (RevisionRecord.keyValueBytes(record) > 0) {
                    ByteString key = RevisionRecord.keyOf(record);
                    if (range.contains(key)) {
                        visitStored(view, key, at, record);
                    }
                }
            }
        }
    }

    /**
     * Follows the versions of each key in the range, deleted keys included, and reads nothing else. Returns false after
     * so many keys and versions; the next call continues, and may have another view with the same compacted revision.
     */
    boolean byKey(ReadView view, long entriesMax) {
        long left = entriesMax;
        try (KeyTable.Scan keys = ReadView.IDX.scan(view.txn(), nextKey)) {
            for (; !keys.atEnd() && range.contains(keys.key()); keys.next()) {
                ByteString key = keys.key();
                // Taken anew in each view, because the store may have been replaced by one with other ids.
                Revision id = KeyState.idAt(keys.value());
                Revision at =
                        nextVersion != null && key.equals(nextKey) ? nextVersion : KeyState.revisionAt(keys.value());
                do {
                    if (left-- == 0) {
                        nextKey = key;
                        nextVersion = at;
                        return false;
                    }
                    // The id is the revision of the key's first version, which has replaced nothing.
                    at = at.main() <= after || at.equals(id) ? null : visitStored(view, key, at, view.chained(at, id));
                } while (at != null);
            }
            return true;
        }
    }

    /** Returns the predecessor. */
    private @Nullable Revision visitStored(ReadView view, ByteString key, Revision at, ByteBuffer record) {
        Revision previous = RevisionRecord.previousOf(record);
        if (previous != null && !RevisionRecord.isPreviousTombstone(record) && at.compareTo(recent) < 0) {
            boolean deletes = RevisionRecord.isTombstone(record);
            report(view, key, at, deletes, stored(view, previous, RevisionRecord.idOf(at, record)));
        }
        return previous;
    }

    private static KeyState stored(ReadView view, Revision at, Revision id) {
        return RevisionRecord.decode(at, view.chained(at, id)).state(at);
    }

    private void report(ReadView view, ByteString key, Revision at, boolean deletes, KeyState replaced) {
        sink.accept(key, at.main(), bytesOf(key, PrefixQuotas.liveBytes(view, key, replaced), deletes));
    }

    /** The history that one change adds. */
    static long bytesOf(ByteString key, long replacedBytes, boolean deletes) {
        return replacedBytes + (deletes ? key.size() : 0);
    }
}
