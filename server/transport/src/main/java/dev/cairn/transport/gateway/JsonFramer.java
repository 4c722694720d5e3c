package dev.cairn.transport.gateway;

import dev.cairn.serving.DenseRequests;
import dev.cairn.transport.calls.RequestLimits;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a stream of bytes into JSON objects by counting brackets, because Gson cannot wait for more input without
 * blocking. Does not check their syntax. Scans each byte once, and keeps those that have not been read; the caller must
 * bound their number. Confined to one thread.
 */
final class JsonFramer {
    private final long objectsMax;
    private byte[] bytes = new byte[0];

    // start <= scanned <= end
    private int start;
    private int scanned;
    private int end;

    private int depth;
    private long containers;
    private long commas;
    private long escapes;
    private long decodedBytes;
    private boolean inString;
    private boolean escaped;

    JsonFramer(long objectsMax) {
        this.objectsMax = objectsMax;
    }

    /** Takes ownership of the array. */
    void add(byte[] more) {
        int held = held();
        if (held == 0) {
            replace(more);
            return;
        }
        if (bytes.length - end < more.length) {
            // Double the size, so that many small pieces are not copied each time.
            byte[] larger = new byte[(int) Math.min(Integer.MAX_VALUE - 8, 2L * held + more.length)];
            System.arraycopy(bytes, start, larger, 0, held);
            bytes = larger;
            scanned -= start;
            start = 0;
            end = held;
        }
        System.arraycopy(more, 0, bytes, end, more.length);
        end += more.length;
    }

    private void replace(byte[] all) {
        bytes = all;
        start = 0;
        scanned = 0;
        end = all.length;
    }

    int capacity() {
        return bytes.length;
    }

    /** Number of bytes that have not been read. */
    int held() {
        return end - start;
    }

    /**
     * The memory that the last result of {@link #next} takes when it is decoded, or 0 unless it is dense. Many escapes
     * make it dense too, because they are slow to decode.
     */
    long decodedBytes() {
        return decodedBytes;
    }

    /**
     * Returns the next object; null if there is no whole one.
     *
     * @param complete whether all bytes have been added
     */
    byte @Nullable [] next(boolean complete) throws JsonFormatException {
        for (; scanned < end; scanned++) {
            byte c = bytes[scanned];
            if (inString) {
                if (c == '\n') {
                    throw new JsonFormatException("malformed JSON: line break in a string");
                }
                inString = escaped || c != '"';
                escaped = !escaped && c == '\\';
                escapes += escaped ? 1 : 0;
            } else if (depth == 0 && c != '{') {
                if (c != ' ' && c != '\t' && c != '\r' && c != '\n') {
                    throw new JsonFormatException(
                            String.format("malformed JSON: a request must begin with '{', not with byte 0x%02x", c));
                }
                start++;
            } else if (c == '"') {
                inString = true;
            } else if (c == ',') {
                commas++;
            } else if (c == '{' || c == '[') {
                depth++;
                if (++containers > objectsMax) {
                    throw new JsonFormatException(RequestLimits.TOO_MANY_OBJECTS);
                }
            } else if ((c == '}' || c == ']') && --depth == 0) {
                scanned++;
                byte[] object =
                        start == 0 && scanned == bytes.length ? bytes : Arrays.copyOfRange(bytes, start, scanned);
                start = scanned;
                long fields = Math.max(containers, commas);
                boolean dense = fields + escapes > DenseRequests.INLINE_FIELDS_MAX;
                decodedBytes = dense ? fields * DenseRequests.COUNTED_OBJECT_BYTES : 0;
                containers = 0;
                commas = 0;
                escapes = 0;
                if (start == end) {
                    replace(new byte[0]);
                }
                return object;
            }
        }
        if (complete && depth > 0) {
            throw new JsonFormatException("unexpected EOF");
        }
        return null;
    }
}
