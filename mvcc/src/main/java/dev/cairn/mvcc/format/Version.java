package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.WriteTxn;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One version of a key in the overlay. Immutable; published to readers through the overlay's map.
 *
 * @param state everything except the value
 * @param keyValue the encoded {@code mvccpb.KeyValue} as it will be stored
 * @param previous the revision of the previous version, which may be a tombstone; null if the key's {@code idx} entry
 *     starts with this version
 * @param previousTombstone whether the previous version was a tombstone
 * @param older the previous version in the same generation of the overlay; null if there is none
 */
public record Version(
        ByteString key,
        KeyState state,
        ByteString keyValue,
        @Nullable Revision previous,
        boolean previousTombstone,
        @Nullable Version older) {
    public Revision revision() {
        return state.revision();
    }

    public boolean tombstone() {
        return state.tombstone();
    }

    /**
     * The newest of this version and the older ones in the same generation that is not above the main revision; null if
     * there is none.
     */
    public @Nullable Version at(long main) {
        return revision().main() <= main ? this : before(Revision.after(main));
    }

    /** As {@link #at}, for the newest version before a position, which may be within a main revision. */
    public @Nullable Version before(Revision end) {
        Version version = this;
        while (version != null && version.revision().compareTo(end) >= 0) {
            version = version.older;
        }
        return version;
    }

    /** Whether this version supersedes a milestone, which then belongs in {@code hist}. */
    public boolean followsMilestone() {
        return previous != null && Layout.isAfterMilestone(state.step());
    }

    /** Records the previous version in {@code hist}, unless it is a tombstone that was compacted before this write. */
    public void writeMilestone(WriteTxn txn) {
        Revision milestone = Objects.requireNonNull(previous);
        if (!previousTombstone || txn.get(Layout.REV, Layout.revisionKey(milestone)) != null) {
            txn.reserve(Layout.HIST, Layout.histKey(state.id(), milestone), 1).put((byte) (previousTombstone ? 1 : 0));
        }
    }

    /**
     * The event for watchers. Its previous value is the one before the main revision, regardless of intermediate
     * changes within that revision. A put that creates the key has no previous value, even if the same revision deleted
     * the key before.
     */
    public Event event() {
        ByteString eventKeyValue =
                tombstone() ? KeyValues.deleteEvent(key, revision().main()) : keyValue;
        Version first = this;
        while (first.older != null
                && first.older.revision().main() == revision().main()) {
            first = first.older;
        }
        boolean absent = previousTombstone || first.previousTombstone;
        return new Event(tombstone(), key, revision(), eventKeyValue, absent ? null : first.previous);
    }
}
