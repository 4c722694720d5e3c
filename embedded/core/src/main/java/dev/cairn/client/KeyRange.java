package dev.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** One key, or the keys of an interval in the order of their bytes. Immutable. */
public final class KeyRange {
    /** As a start, the first key. As an end, no limit. */
    private static final byte[] ZERO = {0};

    private final byte[] start;
    private final byte[] end;

    private KeyRange(byte[] start, byte[] end) {
        this.start = start;
        this.end = end;
    }

    /** Only this key. */
    public static KeyRange key(String key) {
        return new KeyRange(key.getBytes(UTF_8), new byte[0]);
    }

    /** The keys that begin with this text; all keys if it is empty. */
    public static KeyRange prefix(String prefix) {
        if (prefix.isEmpty()) {
            return new KeyRange(ZERO, ZERO);
        }
        byte[] start = prefix.getBytes(UTF_8);
        byte[] end = start.clone();
        // UTF-8 has no byte 0xff.
        end[end.length - 1]++;
        return new KeyRange(start, end);
    }

    /** The keys from the start up to the end, which is not included. */
    public static KeyRange between(String start, String end) {
        if (end.isEmpty()) {
            throw new IllegalArgumentException("the end of a range must not be empty");
        }
        return new KeyRange(start.isEmpty() ? ZERO : start.getBytes(UTF_8), end.getBytes(UTF_8));
    }

    /** A range as {@code key} and {@code range_end} of etcd's API give it, for keys that are not text. */
    public static KeyRange of(byte[] start, byte[] end) {
        return new KeyRange(start.clone(), end.clone());
    }

    /** A copy of the first key. */
    public byte[] start() {
        return start.clone();
    }

    /** A copy of the first key after the range. It is empty for a single key, and one zero byte for no limit. */
    public byte[] end() {
        return end.clone();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyRange that && Arrays.equals(start, that.start) && Arrays.equals(end, that.end);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(start) + Arrays.hashCode(end);
    }

    @Override
    public String toString() {
        String first = new String(start, UTF_8);
        return end.length == 0 ? first : "[" + first + ", " + new String(end, UTF_8) + ")";
    }
}
