package dev.cairn.v2;

import com.google.protobuf.ByteString;
import java.util.Locale;

/**
 * How v2 nodes are stored as v3 keys, all below {@link #PREFIX}.
 *
 * <pre>
 *   keys/a/b            the file /a/b: its value
 *   keys/a/             the directory /a: a marker without a value
 *   facts/a/b           what v3 does not store for the file: creation index (if a set replaced the file), expiration
 *   facts/a/            the same for the directory /a
 *   expiring/TIME/a     a directory that expires at TIME, in nanoseconds; finds it after its lease deleted the marker
 *   tickets/a//TIME-ID  a write to /a that arrived at TIME and waits for its turn, with the ID of the ticket's lease
 *   action              describes the last write; its value at each revision is the source of that revision's event
 * </pre>
 *
 * A node exists only if the markers of all directories above it exist. When the lease of a directory expires,
 * everything in the directory therefore disappears at once, even though the keys are removed later.
 */
public final class NodeLayout {
    /** The prefix of all keys that v2 uses. */
    public static final String PREFIX = "/_cairn/v2/";

    private static final String KEYS = PREFIX + "keys";
    private static final String FACTS = PREFIX + "facts";
    private static final String EXPIRING = PREFIX + "expiring/";
    private static final String TICKETS = PREFIX + "tickets";

    static final ByteString ACTION = ByteString.copyFromUtf8(PREFIX + "action");

    private NodeLayout() {}

    /** The key of a file. */
    public static ByteString file(String path) {
        return ByteString.copyFromUtf8(KEYS + path);
    }

    /** The marker of a directory. It is also the start of the range of everything in the directory. */
    public static ByteString directory(String path) {
        return ByteString.copyFromUtf8(KEYS + path + "/");
    }

    /** The exclusive end of the range of everything in a directory. */
    public static ByteString directoryEnd(String path) {
        // '0' is the character after '/'.
        return ByteString.copyFromUtf8(KEYS + path + "0");
    }

    static ByteString facts(String path, boolean dir) {
        return ByteString.copyFromUtf8(FACTS + path + (dir ? "/" : ""));
    }

    static ByteString factsEnd(String path) {
        return ByteString.copyFromUtf8(FACTS + path + "0");
    }

    /** No path has two slashes in a row, so the tickets of one path are adjacent, in the order of their arrival. */
    static ByteString ticket(String path, long arrivalNanos, long lease) {
        return ByteString.copyFromUtf8(TICKETS + path + "//" + time(arrivalNanos) + "-" + Long.toHexString(lease));
    }

    /** The start of the range of entries for expiring directories. */
    public static ByteString expiringBegin() {
        return expiringFrom(0);
    }

    /** The exclusive end of the range of entries for expiring directories. */
    public static ByteString expiringEnd() {
        return expiringFrom(Long.MAX_VALUE);
    }

    static ByteString expiring(String path, long atNanos) {
        return ByteString.copyFromUtf8(EXPIRING + time(atNanos) + path);
    }

    /** The first key of a directory that expires at the given time or later. */
    static ByteString expiringFrom(long atNanos) {
        return ByteString.copyFromUtf8(EXPIRING + time(atNanos));
    }

    private static String time(long nanos) {
        return String.format(Locale.ROOT, "%020d", Math.max(0, nanos));
    }

    /** The directory that an entry for an expiring directory refers to. */
    static String pathOfExpiring(ByteString key) {
        return key.toStringUtf8().substring(EXPIRING.length() + 20);
    }

    static long timeOfExpiring(ByteString key) {
        return Long.parseLong(key.toStringUtf8().substring(EXPIRING.length(), EXPIRING.length() + 20));
    }

    /** The part after {@code keys}: the path of a file, or the path of a directory followed by a slash. */
    static String pathOfKey(ByteString key) {
        return key.toStringUtf8().substring(KEYS.length());
    }

    /** The same for a key below {@code facts}. */
    static String pathOfFacts(ByteString key) {
        return key.toStringUtf8().substring(FACTS.length());
    }

    /** The smallest key greater than the given one. */
    static ByteString after(ByteString key) {
        return key.concat(ByteString.copyFrom(new byte[] {0}));
    }
}
