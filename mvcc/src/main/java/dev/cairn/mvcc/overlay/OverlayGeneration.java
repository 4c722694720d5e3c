package dev.cairn.mvcc.overlay;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.format.Version;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * One generation of the overlay: all changes of consecutive log entries. The apply loop writes it while it is active;
 * once frozen, it is not modified. Any thread may read the versions. All other members are confined to the apply loop
 * and, once the generation is frozen, to the flusher.
 */
public final class OverlayGeneration {
    /** Estimated memory overhead of a version besides its bytes (map node, records, list slot). Deliberately high. */
    private static final int VERSION_OVERHEAD_BYTES = 320;

    private static final int PAIR_OVERHEAD_BYTES = 120;

    private final ConcurrentSkipListMap<ByteString, Version> newest = new ConcurrentSkipListMap<>(KeyRange.KEY_ORDER);
    private final int changesPerChunk;
    private final ChangeList changes;
    private final Map<Table, NavigableMap<ByteString, PairChange>> pairs = new EnumMap<>(Table.class);
    private boolean partial;

    private int operations;
    private volatile long bytes;
    private volatile long dataBytes;
    private volatile boolean hasPairs;
    private @Nullable Applied applied;
    private volatile long raisedRevision;

    /**
     * The state of the log after the last entry in this generation.
     *
     * @param keys the number of live keys at that point
     * @param hash the {@code ContentHash} at that point
     * @param lineage see {@code Layout.STORE_LINEAGE}
     */
    public record Applied(long index, long term, long keys, long hash, ByteString lineage) {}

    /**
     * The latest change of a pair in one of the small tables.
     *
     * @param value the new value; null if the pair was deleted
     */
    public record PairChange(@Nullable ByteString value) {}

    public OverlayGeneration(int changesPerChunk) {
        this.changesPerChunk = changesPerChunk;
        this.changes = new ChangeList(changesPerChunk);
    }

    /**
     * Splits the generation in the middle of an entry and returns the one that continues the entry. This generation
     * keeps only versions. Its changes of the small tables and its log state move to the new one, because they must
     * become durable together with the end of the entry.
     */
    OverlayGeneration split() {
        OverlayGeneration next = new OverlayGeneration(changesPerChunk);
        next.pairs.putAll(pairs);
        next.hasPairs = hasPairs;
        next.applied = applied;
        pairs.clear();
        applied = null;
        partial = true;
        return next;
    }

    /** Whether the last entry in this generation is incomplete. */
    public boolean isPartial() {
        return partial;
    }

    /** The newest version of the key in this generation; null if the key was not written. */
    public @Nullable Version newest(ByteString key) {
        return newest.get(key);
    }

    public ConcurrentSkipListMap<ByteString, Version> versions() {
        return newest;
    }

    public ChangeList changes() {
        return changes;
    }

    /** The changes of the small tables. */
    public Map<Table, NavigableMap<ByteString, PairChange>> pairs() {
        return pairs;
    }

    /** Whether a small table has changed. Any thread. */
    public boolean hasPairs() {
        return hasPairs;
    }

    public @Nullable PairChange pair(Table table, ByteString key) {
        NavigableMap<ByteString, PairChange> changed = pairs.get(table);
        return changed == null ? null : changed.get(key);
    }

    public void add(Version version) {
        changes.append(version);
        newest.put(version.key(), version);
        grow(2L * version.key().size() + version.keyValue().size(), VERSION_OVERHEAD_BYTES);
    }

    public void put(Table table, ByteString key, @Nullable ByteString value) {
        pairs.computeIfAbsent(table, name -> new TreeMap<>(KeyRange.KEY_ORDER)).put(key, new PairChange(value));
        hasPairs = true;
        grow(key.size() + (value == null ? 0 : value.size()), PAIR_OVERHEAD_BYTES);
    }

    private void grow(long data, int overhead) {
        operations++;
        long grownData = dataBytes + data;
        dataBytes = grownData;
        long grown = bytes + data + overhead;
        bytes = grown;
    }

    /** Notes a revision without changes. No version may follow it in this generation. */
    public void raiseTo(long revision) {
        raisedRevision = revision;
    }

    /** 0 if the revision was not raised. Any thread. */
    public long raisedRevision() {
        return raisedRevision;
    }

    void applied(Applied state) {
        applied = state;
    }

    public @Nullable Applied applied() {
        return applied;
    }

    public int operations() {
        return operations;
    }

    /** The estimated memory taken by this generation, in bytes. Thread-safe. */
    public long bytes() {
        return bytes;
    }

    /** The part of {@link #bytes} that is keys and values. Thread-safe. */
    public long dataBytes() {
        return dataBytes;
    }

    boolean isEmpty() {
        return operations == 0 && applied == null;
    }
}
