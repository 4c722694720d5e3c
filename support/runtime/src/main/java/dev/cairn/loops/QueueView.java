package dev.cairn.loops;

/** The fill level of a bounded queue. Thread-safe. The values are not read atomically together. */
public interface QueueView {
    /** The number of queued items. */
    int size();

    /** The largest number of items; {@link Integer#MAX_VALUE} where only the bytes are bounded. */
    int sizeMax();

    /** The size of the queued items. */
    long bytes();

    /** The largest size of the queued items; {@link Long#MAX_VALUE} where only their number is bounded. */
    long bytesMax();
}
