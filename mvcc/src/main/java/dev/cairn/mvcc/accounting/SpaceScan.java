package dev.cairn.mvcc.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which keys take the space of the store at one revision. Reads the index of a range, and the versions of its
 * keys since the last compaction, in short transactions. Confined to one thread.
 */
public final class SpaceScan {
    /** Receives bytes of keys and values. Must not use the store. An exception ends the scan. */
    public interface Visitor {
        void live(ByteString key, long bytes, boolean leased);

        /**
         * A version that was replaced or deleted after the last compaction, or the mark of such a deletion.
         *
         * @param revision that of the change. A compaction up to it removes the version.
         */
        void history(ByteString key, long revision, long bytes);

        /** Called between two transactions. */
        default void afterStep() {}
    }

    private final StoreState state;
    private final KeyRange range;
    private final Visitor visitor;
    private final long compacted;
    private final long revision;

    public SpaceScan(StoreState state, KeyRange range, Visitor visitor) {
        this.state = state;
        this.range = range;
        this.visitor = visitor;
        this.compacted = state.compacted();
        this.revision = state.current();
    }

    /** Returns the revision. */
    public long run() throws KvException {
        for (ByteString next = range.start(); next != null; next = visitKeys(next)) {
            visitor.afterStep();
        }
        ReplacedVersions history;
        try (ReadView view = open()) {
            history = new ReplacedVersions(view, range, compacted, revision, visitor::history);
        }
        while (!visitVersions(history)) {
            visitor.afterStep();
        }
        return revision;
    }

    private @Nullable ByteString visitKeys(ByteString from) throws KvException {
        try (ReadView view = open();
                RangeCursor cursor = view.range(new KeyRange(from, range.end()), revision)) {
            for (int count = 0; cursor.next(); count++) {
                ByteString key = cursor.key();
                if (count == state.limits().spaceRecordsPerStep()) {
                    return key;
                }
                visitor.live(key, (long) key.size() + cursor.valueBytes(key), cursor.lease() != 0);
            }
            return null;
        }
    }

    private boolean visitVersions(ReplacedVersions history) throws KvException {
        try (ReadView view = open()) {
            return history.byKey(view, state.limits().spaceRecordsPerStep());
        }
    }

    private ReadView open() throws KvException {
        ReadView view = state.open();
        if (state.compacted() != compacted) {
            view.close();
            throw new KvException(KvException.Reason.COMPACTED);
        }
        return view;
    }
}
