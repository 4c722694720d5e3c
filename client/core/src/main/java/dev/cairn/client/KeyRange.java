package dev.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** One key, or the keys of an interval in the order of their bytes. Immutable. */
public final class KeyRange {
    /** This key means the first key as the start of a range, and no limit as its end. */
    private static final byte[] ZERO = {0};

    private final byte[] start;
    private final byte[] end;

    private KeyRange(byte[] start, byte[] end) {
        this.start = start;
        this.end = end;
    }

    /** Returns the range that contains only this key. */
    public static KeyRange key(String key) {
        return new KeyRange(Keys.bytes(key), new byte[0]);
    }

    /** Returns the range of the keys that begin with this text, which is all keys if the text is empty. */
    public static KeyRange prefix(String prefix) {
        if (prefix.isEmpty()) {
            return new KeyRange(ZERO, ZERO);
        }
        byte[] start = Keys.bytes(prefix);
        for (int length = start.length; length > 0; length--) {
            if (start[length - 1] != (byte) 0xff) {
                byte[] end = Arrays.copyOf(start, length);
                end[length - 1]++;
                return new KeyRange(start, end);
            }
        }
        return new KeyRange(start, ZERO);
    }

    /** Returns the range of the keys from the start up to the end, which is not included. */
    public static KeyRange between(String start, String end) {
        if (end.isEmpty()) {
            throw new IllegalArgumentException("the end of a range must not be empty");
        }
        return new KeyRange(start.isEmpty() ? ZERO : Keys.bytes(start), Keys.bytes(end));
    }

    /** Returns the range that {@code key} and {@code range_end} describe in etcd's API. */
    public static KeyRange of(byte[] start, byte[] end) {
        return new KeyRange(start.clone(), end.clone());
    }

    /** Returns a copy of the first key. */
    public byte[] start() {
        return start.clone();
    }

    /**
     * Returns a copy of the first key after the range. It is empty for a single key, and one zero byte for no limit.
     */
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
