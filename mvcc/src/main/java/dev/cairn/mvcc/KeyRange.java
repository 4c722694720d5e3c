package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A set of keys as requests specify it: one key, or the half-open interval from a key to an end key, which may be
 * missing. Keys are compared as unsigned bytes. Immutable.
 *
 * @param start the first key
 * @param end the first key after the range; null when the range has no end
 */
public record KeyRange(ByteString start, @Nullable ByteString end) {
    /** The order of keys, everywhere in the store. */
    public static final Comparator<ByteString> KEY_ORDER = KeyRange::compare;

    /** The lowest key. As a range end it means that there is no end. */
    public static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[] {0});

    /** Longer keys are compared in buffers, which take longer to create but compare many bytes in one step. */
    private static final int BYTEWISE_MAX = 64;

    /**
     * The range specified by a request's {@code key} and {@code range_end}: an empty end means the key alone, an end of
     * one zero byte means no end.
     */
    public static KeyRange of(ByteString key, ByteString rangeEnd) {
        if (rangeEnd.isEmpty()) {
            return single(key);
        }
        return new KeyRange(key, rangeEnd.equals(FIRST_KEY) ? null : rangeEnd);
    }

    /** All keys that begin with the prefix. */
    public static KeyRange ofPrefix(ByteString prefix) {
        for (int last = prefix.size() - 1; last >= 0; last--) {
            if (prefix.byteAt(last) != (byte) 0xff) {
                byte[] end = prefix.substring(0, last + 1).toByteArray();
                end[last]++;
                return new KeyRange(prefix, UnsafeByteOperations.unsafeWrap(end));
            }
        }
        return new KeyRange(prefix.isEmpty() ? FIRST_KEY : prefix, null);
    }

    /** The keys that are in both ranges. */
    public KeyRange intersect(KeyRange other) {
        return new KeyRange(compare(start, other.start) >= 0 ? start : other.start, least(end, other.end));
    }

    /** The end as a request specifies it. */
    public ByteString rangeEnd() {
        return end == null ? FIRST_KEY : end;
    }

    /** The range that contains exactly one key. */
    public static KeyRange single(ByteString key) {
        // Not concatenated: that would create a rope, which is slow to compare.
        byte[] end = new byte[key.size() + 1];
        key.copyTo(end, 0);
        return new KeyRange(key, UnsafeByteOperations.unsafeWrap(end));
    }

    /** Avoids protobuf's own comparator, which creates two iterators for each comparison. */
    private static int compare(ByteString x, ByteString y) {
        int common = Math.min(x.size(), y.size());
        int at = 0;
        if (common > BYTEWISE_MAX) {
            at = x.asReadOnlyByteBuffer().mismatch(y.asReadOnlyByteBuffer());
        } else {
            while (at < common && x.byteAt(at) == y.byteAt(at)) {
                at++;
            }
        }
        return at < 0 || at == common
                ? Integer.compare(x.size(), y.size())
                : Byte.compareUnsigned(x.byteAt(at), y.byteAt(at));
    }

    /**
     * Copies a key that is to be kept. The key of a request may share the bytes of a whole log entry, and would keep
     * these from being garbage-collected.
     */
    public static ByteString copyOf(ByteString key) {
        return UnsafeByteOperations.unsafeWrap(key.toByteArray());
    }

    /** The lower of two keys; null stands for no key. */
    public static @Nullable ByteString least(@Nullable ByteString one, @Nullable ByteString other) {
        if (one == null || other == null) {
            return one == null ? other : one;
        }
        return KEY_ORDER.compare(one, other) <= 0 ? one : other;
    }

    /** Whether the range can contain no key other than its start. */
    public boolean isSingle() {
        return end != null && end.size() == start.size() + 1 && end.byteAt(start.size()) == 0 && end.startsWith(start);
    }

    /** Whether the range can contain no key at all. */
    public boolean isEmpty() {
        return end != null && KEY_ORDER.compare(start, end) >= 0;
    }

    public boolean contains(ByteString key) {
        return KEY_ORDER.compare(key, start) >= 0 && (end == null || KEY_ORDER.compare(key, end) < 0);
    }
}
