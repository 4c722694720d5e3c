package dev.cairn.raft.progress;

/**
 * The append messages in flight to one follower: the index of the last entry and the bytes of the entries of each
 * message, in a ring buffer that grows up to the limit.
 *
 * <p>Confined to its progress. The message that reaches the byte limit is still sent, so that a single message may be
 * larger than the limit.
 */
public final class Inflights {
    private static final int CAPACITY_MIN = 8;

    private final int messagesMax;
    private final long bytesMax;

    private long[] lastIndexes;
    private long[] sizes;
    private int start;
    private int count;
    private long bytes;

    /**
     * Creates an empty window.
     *
     * @param messagesMax the maximum number of messages in flight
     * @param bytesMax the maximum number of bytes in flight; only the last message may exceed it
     */
    public Inflights(int messagesMax, long bytesMax) {
        this.messagesMax = messagesMax;
        this.bytesMax = bytesMax;
        int capacity = Math.min(CAPACITY_MIN, messagesMax);
        this.lastIndexes = new long[capacity];
        this.sizes = new long[capacity];
    }

    /** The number of messages in flight. */
    public int count() {
        return count;
    }

    /** The number of bytes in flight. */
    public long bytes() {
        return bytes;
    }

    /** Whether no more messages may be sent. */
    public boolean isFull() {
        return count == messagesMax || bytes >= bytesMax;
    }

    /**
     * Records a message that has been sent.
     *
     * @param lastIndex the index of its last entry, higher than that of the previous message
     * @throws IllegalStateException if the window is full
     */
    public void add(long lastIndex, long messageBytes) {
        if (isFull()) {
            throw new IllegalStateException("cannot add " + lastIndex + " into a full inflight window");
        }
        if (count == lastIndexes.length) {
            grow();
        }
        int at = (start + count) % lastIndexes.length;
        lastIndexes[at] = lastIndex;
        sizes[at] = messageBytes;
        count++;
        bytes += messageBytes;
    }

    /** Removes the messages whose last entry is at or before an index, because the follower has that entry. */
    public void freeUpTo(long index) {
        while (count > 0 && lastIndexes[start] <= index) {
            bytes -= sizes[start];
            start = (start + 1) % lastIndexes.length;
            count--;
        }
    }

    private void grow() {
        int capacity = (int) Math.min(messagesMax, 2L * lastIndexes.length);
        long[] grownIndexes = new long[capacity];
        long[] grownSizes = new long[capacity];
        for (int i = 0; i < count; i++) {
            int from = (start + i) % lastIndexes.length;
            grownIndexes[i] = lastIndexes[from];
            grownSizes[i] = sizes[from];
        }
        lastIndexes = grownIndexes;
        sizes = grownSizes;
        start = 0;
    }
}
