package dev.cairn.mvcc.view;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the live keys of a range at one revision, in key order. Merges both generations of the overlay with the
 * table {@code idx}. Values are read only on request. Confined to the thread of its view, and closed no later than the
 * view.
 */
public final class RangeCursor implements AutoCloseable {
    private static final ByteBuffer NO_ENTRY = ByteBuffer.allocate(0);

    private final ReadView view;

    /** The first change that the cursor does not see. */
    private final Revision unseen;

    private final OverlayCursor active;
    private final @Nullable OverlayCursor frozen;
    private final KeyTable.Scan stored;
    private final @Nullable ByteString rangeEnd;
    private final @Nullable ByteBuffer end;
    private boolean storedDone;

    // The current position: a version in the overlay; or an entry of {@code idx}, at either its newest version or a
    // superseded one.
    private @Nullable Version version;
    private @Nullable Revision superseded;
    private boolean isAtStored;

    // The current entry of {@code idx}. Cached, because several methods need it and each access to a record has a cost.
    // Read at absolute positions only.
    private ByteBuffer entry = NO_ENTRY;
    private @Nullable KeyValueFields fields;

    RangeCursor(ReadView view, KeyRange range, Revision unseen) {
        this.view = view;
        this.unseen = unseen;
        this.active = new OverlayCursor(view.overlay().active(), range);
        OverlayGeneration older = view.overlay().frozen();
        this.frozen = older == null ? null : new OverlayCursor(older, range);
        this.stored = ReadView.IDX.scan(view.txn(), range.start());
        this.rangeEnd = range.end();
        this.end = rangeEnd == null ? null : rangeEnd.asReadOnlyByteBuffer();
        this.storedDone = range.isEmpty();
        checkStoredEnd();
    }

    /** The keys of one generation that are in the range. */
    private static final class OverlayCursor {
        private final Iterator<Map.Entry<ByteString, Version>> entries;
        private @Nullable ByteString key;
        private @Nullable Version newest;

        OverlayCursor(OverlayGeneration generation, KeyRange range) {
            NavigableMap<ByteString, Version> map = generation.versions();
            ByteString end = range.end();
            if (range.isEmpty()) {
                map = map.headMap(ByteString.EMPTY, false);
            } else if (end == null) {
                map = map.tailMap(range.start(), true);
            } else {
                map = map.subMap(range.start(), true, end, false);
            }
            entries = map.entrySet().iterator();
            advance();
        }

        void advance() {
            if (entries.hasNext()) {
                Map.Entry<ByteString, Version> entry = entries.next();
                key = entry.getKey();
                newest = entry.getValue();
            } else {
                key = null;
                newest = null;
            }
        }

        /** If the iterator is at this key, returns its version before the position and advances. */
        @Nullable
        Version take(ByteString wanted, Revision unseen) {
            if (newest == null || !wanted.equals(key)) {
                return null;
            }
            Version found = newest.before(unseen);
            advance();
            return found;
        }
    }

    /** Moves to the next live key. Returns false if there is none. */
    public boolean next() {
        fields = null;
        if (isAtStored) {
            advanceStored();
        }
        while (true) {
            view.scanned();
            ByteString overlayKey = overlayKey();
            if (overlayKey == null && storedDone) {
                return false;
            }
            int order;
            if (overlayKey == null) {
                order = -1;
            } else if (storedDone) {
                order = 1;
            } else {
                order = stored.compareTo(overlayKey.asReadOnlyByteBuffer());
            }
            if (overlayKey != null && order >= 0) {
                Version newer = active.take(overlayKey, unseen);
                Version older = frozen == null ? null : frozen.take(overlayKey, unseen);
                Version found = newer != null ? newer : older;
                if (found != null) {
                    if (order == 0) {
                        advanceStored();
                    }
                    if (!found.tombstone()) {
                        version = found;
                        isAtStored = false;
                        return true;
                    }
                    continue;
                }
            }
            if (order <= 0) {
                if (selectStored()) {
                    return true;
                }
                advanceStored();
            }
        }
    }

    /** Counts the live keys after the current one. The cursor is at its end afterwards. */
    public long countRest() {
        long count = 0;
        while (next()) {
            // Chunks are counted for whole revisions only.
            if (count == view.counts().sizes().scannedKeys() && unseen.sub() == 0) {
                return count + RangeCount.of(view, new KeyRange(key(), rangeEnd), unseen.main() - 1);
            }
            count++;
        }
        return count;
    }

    private @Nullable ByteString overlayKey() {
        return KeyRange.least(active.key, frozen == null ? null : frozen.key);
    }

    private boolean selectStored() {
        entry = stored.value();
        version = null;
        superseded = null;
        if (KeyState.mainAt(entry) < unseen.main() || KeyState.revisionAt(entry).compareTo(unseen) < 0) {
            isAtStored = !KeyState.isTombstone(entry);
        } else {
            superseded = view.superseded(entry, unseen);
            isAtStored = superseded != null;
        }
        return isAtStored;
    }

    private void advanceStored() {
        isAtStored = false;
        stored.next();
        checkStoredEnd();
    }

    private void checkStoredEnd() {
        storedDone = storedDone || stored.atEnd() || (end != null && stored.compareTo(end) >= 0);
    }

    /** A copy of the current key. */
    public ByteString key() {
        return version != null ? version.key() : stored.key();
    }

    /** The current key. Valid until the cursor moves. */
    public ByteBuffer keyBuffer() {
        return version != null ? version.key().asReadOnlyByteBuffer() : stored.keyBuffer();
    }

    /** The state of the current key. The cursor must read above all revisions, so that no version is superseded. */
    public KeyState newest() {
        if (version != null) {
            return version.state();
        }
        if (superseded != null) {
            throw new IllegalStateException("the version at revision " + superseded + " is not the newest of its key");
        }
        return KeyState.decode(entry);
    }

    public Revision revision() {
        if (version != null) {
            return version.revision();
        }
        return superseded != null ? superseded : KeyState.revisionAt(entry);
    }

    /** The main part of {@link #revision}. */
    public long mod() {
        return version == null && superseded == null
                ? KeyState.mainAt(entry)
                : revision().main();
    }

    /** The id of the key, see {@link Layout}. */
    public Revision id() {
        return version != null ? version.state().id() : KeyState.idAt(entry);
    }

    public long create() {
        if (version != null) {
            return version.state().create();
        }
        return superseded != null ? fields().create() : KeyState.createAt(entry);
    }

    public long versionNumber() {
        if (version != null) {
            return version.state().version();
        }
        return superseded != null ? fields().version() : KeyState.versionAt(entry);
    }

    public long lease() {
        if (version != null) {
            return version.state().lease();
        }
        return superseded != null ? fields().lease() : KeyState.leaseAt(entry);
    }

    /** A copy of the encoded key-value. */
    public ByteString keyValue() {
        return version != null ? version.keyValue() : view.storedKeyValue(revision(), id());
    }

    /** The encoded key-value, copied only if it is compressed. Valid as long as the view. */
    public ByteBuffer keyValueBuffer() {
        return view.scanned(
                version != null
                        ? version.keyValue().asReadOnlyByteBuffer()
                        : view.storedKeyValueBuffer(revision(), id()));
    }

    /** The length of {@link #keyValue}. Usually known without reading the record. */
    public int keyValueBytes() {
        if (version != null) {
            return version.keyValue().size();
        }
        int noted = superseded != null ? 0 : KeyState.keyValueBytesAt(entry);
        return noted != 0 ? noted : view.storedKeyValueBytes(revision(), id());
    }

    /** The length of the value, given the current {@link #key}. */
    public int valueBytes(ByteString key) {
        return KeyValues.valueBytes(keyValueBytes(), key, create(), mod(), versionNumber(), lease());
    }

    /** Needed for superseded versions, since their {@code idx} entry describes a newer version. */
    private KeyValueFields fields() {
        if (fields == null) {
            fields = view.storedFields(revision(), id());
        }
        return fields;
    }

    @Override
    public void close() {
        stored.close();
    }
}
