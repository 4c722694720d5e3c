package dev.cairn.telemetry.logging;

/**
 * Prevents endlessly repeated lines from filling the disk: of the lines with the same level and message, the first
 * hundred in a second are written, then every hundredth. These are etcd's numbers. Not thread-safe: callers must
 * serialize their calls.
 */
final class LineSampler {
    /**
     * Size of the hash table. Messages with the same slot are counted together, but there are far fewer messages than
     * slots.
     */
    private static final int SLOTS = 4096;

    private static final int FIRST = 100;
    private static final int THEN_EVERY = 100;

    private final long[] seconds = new long[SLOTS];
    private final int[] counts = new int[SLOTS];

    boolean admits(int level, String message, long epochMillis) {
        int hash = message.hashCode() * 31 + level;
        int slot = (hash ^ hash >>> 16) & (SLOTS - 1);
        long second = epochMillis / 1000;
        if (seconds[slot] != second) {
            seconds[slot] = second;
            counts[slot] = 0;
        }
        int count = ++counts[slot];
        return count <= FIRST || (count - FIRST) % THEN_EVERY == 0;
    }
}
