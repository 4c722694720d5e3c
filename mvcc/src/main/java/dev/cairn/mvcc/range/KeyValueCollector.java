package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.view.RangeCursor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects the key-values of one response. The first ones are kept in memory one by one; the rest go into a
 * {@link DeferredRange}. Confined to one thread.
 */
public final class KeyValueCollector {
    private final ResponseRetention retention;
    private final int field;
    private final KeyRange range;
    private final long main;
    private final List<ByteString> kept = new ArrayList<>();
    private @Nullable DeferredKeyValues stored;
    private boolean defers;
    private @Nullable DeferredKeys keys;

    /**
     * @param field the number of the response field that holds the key-values
     * @param range contains all their keys
     * @param main the revision at which each of them is the newest version of its key
     */
    public KeyValueCollector(ResponseRetention retention, int field, KeyRange range, long main) {
        this.retention = retention;
        this.field = field;
        this.range = range;
        this.main = main;
    }

    /** Adds the key-value at the cursor. */
    void add(RangeCursor cursor) throws KvException {
        int bytes = cursor.keyValueBytes();
        if (keeps(bytes)) {
            keep(cursor.keyValue());
        } else {
            defer(cursor.revision(), cursor.id(), bytes);
        }
    }

    /** Whether the next key-value, of this length, is kept instead of going into the {@link DeferredRange}. */
    public boolean keeps(int bytes) {
        return !defers && retention.hasRoomFor(bytes);
    }

    public void keep(ByteString encoded) {
        kept.add(encoded);
        retention.keep(encoded.size());
    }

    /** Adds a key-value that stays in the store until the response is written. */
    public void defer(Revision revision, Revision id, int bytes) throws KvException {
        pin().add(revision, id, bytes);
        defers = true;
    }

    /**
     * Protects the key-values of the range from compaction. That happens by itself when the first one is deferred.
     *
     * @throws KvException COMPACTED if it is too late
     */
    DeferredKeyValues pin() throws KvException {
        if (stored == null) {
            stored = retention.stored(field, range, main);
        }
        return stored;
    }

    /** Whether keys without values go into {@link #joinKeys} from the first one on. */
    boolean joinsKeys() {
        return retention.joinsKeys();
    }

    /** Counts what is needed to select and sort the key-values. */
    ResponseReservation memory() {
        return retention.memory();
    }

    /**
     * Returns the list that encodes keys into shared memory chunks, where they take the least memory. Keys that are
     * added later go there as well.
     */
    DeferredKeys joinKeys() {
        if (keys == null) {
            keys = retention.keys();
        }
        return keys;
    }

    /** Adds a key-value without its value. */
    void addKey(ByteString encoded) throws KvException {
        if (keys != null || !retention.hasRoomFor(encoded.size())) {
            joinKeys().add(encoded);
        } else {
            keep(encoded);
        }
    }

    public List<ByteString> kept() {
        return kept;
    }

    /** The key-values after those in {@link #kept}; null when there are none. */
    public @Nullable DeferredRange deferred() {
        return keys != null ? keys : defers ? stored : null;
    }
}
