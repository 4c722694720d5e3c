package dev.cairn.storage.snapshot;

import java.io.IOException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges additional pairs into the sorted pairs of a bucket while the bucket is read. Used for one pass over one
 * bucket. Confined to one thread.
 */
public final class AddedPairs {
    /** Which pair to keep where the bucket already has one with the same key. */
    public enum Preference {
        ADDED,
        PRESENT
    }

    private final TableSource.Visitor out;
    private final Preference preference;
    private final Iterator<Map.Entry<byte[], byte[]>> rest;
    private Map.@Nullable Entry<byte[], byte[]> next;

    /**
     * @param pairs the additional pairs, in a map made by {@link #none}
     * @param out receives the merged pairs in order; the caller reports the bucket itself
     */
    public AddedPairs(NavigableMap<byte[], byte[]> pairs, Preference preference, TableSource.Visitor out) {
        this.out = out;
        this.preference = preference;
        this.rest = pairs.entrySet().iterator();
        advance();
    }

    /** An empty map for additional pairs, in the order of a bucket's keys. */
    public static NavigableMap<byte[], byte[]> none() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    /** Takes the next pair of the bucket. */
    public void pair(byte[] key, byte[] value) throws IOException {
        Map.Entry<byte[], byte[]> added = next;
        while (added != null && Arrays.compareUnsigned(added.getKey(), key) < 0) {
            out.pair(added.getKey(), added.getValue());
            added = advance();
        }
        if (added == null || !Arrays.equals(added.getKey(), key)) {
            out.pair(key, value);
            return;
        }
        out.pair(key, preference == Preference.ADDED ? added.getValue() : value);
        advance();
    }

    /** Ends the pass: the bucket has no more pairs. */
    public void finish() throws IOException {
        for (Map.Entry<byte[], byte[]> added = next; added != null; added = advance()) {
            out.pair(added.getKey(), added.getValue());
        }
    }

    private Map.@Nullable Entry<byte[], byte[]> advance() {
        next = rest.hasNext() ? rest.next() : null;
        return next;
    }
}
