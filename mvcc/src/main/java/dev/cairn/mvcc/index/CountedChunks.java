package dev.cairn.mvcc.index;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.format.Version;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The chunks of {@link KeyCounts} for one state of the backend, in key order. The keys are divided into places: each
 * extends from its first key up to the first key of the next place, and is a chunk or a gap. The keys before the first
 * place are a gap as well, with the number -1. Immutable.
 */
public final class CountedChunks {
    /** The memory that a place takes in addition to the bytes of its key, rounded up: object, array, slots. */
    private static final int PLACE_BYTES = 80;

    private static final int GAP = -1;
    private static final int NOT_MERGED = -1;

    static final CountedChunks NONE = new Builder(0, NOT_MERGED).build();

    private final ByteString[] firsts;
    private final int[] lives;
    private final long[] newest;
    private final long bytes;

    private CountedChunks(ByteString[] firsts, int[] lives, long[] newest, long bytes) {
        this.firsts = firsts;
        this.lives = lives;
        this.newest = newest;
        this.bytes = bytes;
    }

    /**
     * @param first the lower bound of the chunk's keys, inclusive
     * @param live the number of entries that are not tombstones
     * @param newest no key was created or deleted after this main revision
     */
    public record Chunk(ByteString first, int live, long newest) {}

    /**
     * Adjacent chunks, without gaps between them.
     *
     * @param end the first key after the last chunk; null when the last chunk has no end
     */
    public record Row(List<Chunk> chunks, @Nullable ByteString end) {}

    /** The estimated memory that these chunks take. */
    long bytes() {
        return bytes;
    }

    /** The number of the place that contains the key. */
    public int find(ByteString key) {
        return find(key, 0);
    }

    /** As {@link #find(ByteString)}, for a key that is not before the place {@code from}. */
    private int find(ByteString key, int from) {
        int low = from;
        int high = firsts.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (KeyRange.KEY_ORDER.compare(firsts[middle], key) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    public boolean isGap(int place) {
        return place < 0 || lives[place] == GAP;
    }

    /** Whether this is the first key of the place. */
    public boolean beginsWith(int place, ByteString key) {
        return place >= 0 && firsts[place].equals(key);
    }

    /** The first key of the next place; null for the last place. */
    public @Nullable ByteString end(int place) {
        return place + 1 < firsts.length ? firsts[place + 1] : null;
    }

    public int live(int place) {
        return lives[place];
    }

    public long newest(int place) {
        return newest[place];
    }

    /** These chunks together with those of the row; null when the row does not fit into a gap. */
    @Nullable
    CountedChunks with(Row row) {
        ByteString start = row.chunks().getFirst().first();
        ByteString end = row.end();
        int before = find(start);
        if (beginsWith(before, start)) {
            before--;
        } else if (!isGap(before)) {
            return null;
        }
        int following = before + 1;
        while (following < firsts.length && (end == null || KeyRange.KEY_ORDER.compare(firsts[following], end) < 0)) {
            if (!isGap(following)) {
                return null;
            }
            following++;
        }
        Builder builder = new Builder(firsts.length + row.chunks().size() + 1, NOT_MERGED);
        for (int i = 0; i <= before; i++) {
            builder.add(firsts[i], lives[i], newest[i]);
        }
        for (Chunk chunk : row.chunks()) {
            builder.add(chunk.first(), chunk.live(), chunk.newest());
        }
        if (end != null && !(following < firsts.length && firsts[following].equals(end))) {
            builder.add(end, GAP, 0);
        }
        for (int i = following; i < firsts.length; i++) {
            builder.add(firsts[i], lives[i], newest[i]);
        }
        return builder.build();
    }

    /**
     * The chunks after a flush.
     *
     * @param written the newest version of each key that was flushed, in key order; each links to the older ones that
     *     were flushed with it
     */
    CountedChunks after(Iterable<Version> written, StoreLimits.Counts sizes) {
        if (firsts.length == 0) {
            return this;
        }
        int[] nowLive = lives.clone();
        long[] nowNewest = newest.clone();
        boolean changed = false;
        int place = 0;
        for (Version version : written) {
            place = Math.max(0, find(version.key(), place));
            if (nowLive[place] == GAP || KeyRange.KEY_ORDER.compare(firsts[place], version.key()) > 0) {
                continue;
            }
            changed = true;
            int live = nowLive[place] + (version.tombstone() ? 0 : 1) - (livedBefore(version) ? 1 : 0);
            nowLive[place] = live < 0 || live > sizes.chunkKeysMax() ? GAP : live;
            nowNewest[place] = Math.max(nowNewest[place], version.state().createdOrDeleted());
        }
        if (!changed) {
            return this;
        }
        Builder builder = new Builder(firsts.length, sizes.chunkEntries());
        for (int i = 0; i < firsts.length; i++) {
            builder.add(firsts[i], nowLive[i], nowNewest[i]);
        }
        return builder.build();
    }

    /** Whether the key was live before the generation that the version belongs to. */
    private static boolean livedBefore(Version version) {
        Version first = version;
        for (Version older = first.older(); older != null; older = older.older()) {
            first = older;
        }
        return first.previous() != null && !first.previousTombstone();
    }

    /** Collects places in key order. Merges adjacent gaps, and adjacent chunks that have few keys together. */
    private static final class Builder {
        private final int mergedKeysMax;
        private final List<ByteString> firsts;
        private int[] lives;
        private long[] newest;
        private long bytes;

        Builder(int places, int mergedKeysMax) {
            this.mergedKeysMax = mergedKeysMax;
            this.firsts = new ArrayList<>(places);
            this.lives = new int[places];
            this.newest = new long[places];
        }

        void add(ByteString first, int live, long newestMain) {
            int last = firsts.size() - 1;
            boolean followsGap = last < 0 || lives[last] == GAP;
            if (live == GAP && followsGap) {
                return;
            }
            if (live != GAP && !followsGap && lives[last] + live <= mergedKeysMax) {
                lives[last] += live;
                newest[last] = Math.max(newest[last], newestMain);
                return;
            }
            firsts.add(first);
            lives[last + 1] = live;
            newest[last + 1] = newestMain;
            bytes += first.size() + PLACE_BYTES;
        }

        CountedChunks build() {
            int places = firsts.size();
            return new CountedChunks(
                    firsts.toArray(new ByteString[0]),
                    Arrays.copyOf(lives, places),
                    Arrays.copyOf(newest, places),
                    bytes);
        }
    }
}
