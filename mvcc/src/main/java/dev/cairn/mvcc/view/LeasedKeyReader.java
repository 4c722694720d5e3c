package dev.cairn.mvcc.view;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.LeasedKeyLookup;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.Version;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads leased keys from the overlay and the backend, without decompressing their values. Thread-safe. */
public final class LeasedKeyReader implements LeasedKeyLookup {
    private final StoreState state;
    private final Runnable onEntryStep;

    /** @param onEntryStep reports the progress of a long read inside a log entry */
    public LeasedKeyReader(StoreState state, Runnable onEntryStep) {
        this.state = state;
        this.onEntryStep = onEntryStep;
    }

    @Override
    public long compactedRevision() {
        return state.compacted();
    }

    @Override
    public @Nullable List<ByteString> keysAt(long lease, List<Revision> revisions, long compacted, Runnable endSlice) {
        try (ReadView view = state.open().slicedBy(state.overlay().isEntryOwner() ? onEntryStep : endSlice)) {
            if (state.compacted() != compacted) {
                return null;
            }
            List<ByteString> keys = new ArrayList<>(revisions.size());
            for (Revision revision : revisions) {
                keys.add(keyAt(view, lease, revision));
                view.scanned();
            }
            return keys;
        }
    }

    private static ByteString keyAt(ReadView view, long lease, Revision revision) {
        Version recent = HistoryReader.recent(view, revision);
        if (recent != null) {
            return recent.key();
        }
        ByteBuffer record = view.record(revision);
        KeyValueFields fields = record == null ? null : RevisionRecord.fieldsOf(record);
        if (fields == null || fields.lease() != lease) {
            throw view.damaged("revision " + revision + " of lease " + Long.toHexString(lease) + " is missing");
        }
        return fields.key();
    }

    @Override
    public long leaseOf(ByteString key) {
        try (ReadView view = state.open()) {
            KeyState newest = view.newest(key);
            return newest == null ? 0 : newest.lease();
        }
    }
}
