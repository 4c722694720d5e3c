package dev.cairn.auth;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A set of keys, stored as disjoint intervals in key order. Overlapping and adjacent ranges are merged, so that a
 * request that spans two adjacent grants is within one interval. Immutable.
 */
final class KeyIntervals {
    /** No two intervals overlap or are adjacent; only the last may have no end. */
    private final KeyRange[] intervals;

    /** Built when the first reversed range is checked, which most clients never send. */
    private final Supplier<PermissionTree> tree;

    private KeyIntervals(KeyRange[] intervals, List<KeyRange> ranges) {
        this.tree = Suppliers.memoize(() -> new PermissionTree(ranges));
        this.intervals = intervals;
    }

    /** The union of the ranges; empty ones are ignored. */
    static KeyIntervals union(List<KeyRange> ranges) {
        List<KeyRange> sorted = new ArrayList<>(ranges);
        sorted.removeIf(KeyRange::isEmpty);
        sorted.sort(Comparator.comparing(KeyRange::start, KeyRange.KEY_ORDER));
        List<KeyRange> merged = new ArrayList<>(sorted.size());
        KeyRange last = null;
        for (KeyRange range : sorted) {
            if (last != null && reaches(last.end(), range.start())) {
                last = new KeyRange(last.start(), later(last.end(), range.end()));
                merged.set(merged.size() - 1, last);
            } else {
                last = range;
                merged.add(range);
            }
        }
        return new KeyIntervals(merged.toArray(new KeyRange[0]), List.copyOf(ranges));
    }

    /** Whether the set contains the entire range. For a range without keys, {@link PermissionTree} decides. */
    boolean covers(KeyRange range) {
        if (range.isEmpty()) {
            return Objects.requireNonNull(tree.get())
                    .coversReversed(range.start(), Objects.requireNonNull(range.end()));
        }
        KeyRange interval = intervalOf(range.start());
        if (interval == null) {
            return false;
        }
        ByteString end = interval.end();
        return end == null || (range.end() != null && KeyRange.KEY_ORDER.compare(range.end(), end) <= 0);
    }

    private @Nullable KeyRange intervalOf(ByteString key) {
        int low = 0;
        int high = intervals.length - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (KeyRange.KEY_ORDER.compare(intervals[middle].start(), key) <= 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high >= 0 && intervals[high].contains(key) ? intervals[high] : null;
    }

    private static boolean reaches(@Nullable ByteString end, ByteString start) {
        return end == null || KeyRange.KEY_ORDER.compare(end, start) >= 0;
    }

    private static @Nullable ByteString later(@Nullable ByteString a, @Nullable ByteString b) {
        if (a == null || b == null) {
            return null;
        }
        return KeyRange.KEY_ORDER.compare(a, b) >= 0 ? a : b;
    }
}
