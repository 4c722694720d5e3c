package dev.cairn.watch;

/**
 * The sizes of the steps in which watches are served. A server uses {@link #DEFAULT}; the simulation draws each
 * component from its seed. Immutable.
 *
 * @param revisionBytesMax for a watcher that reads the log, the events of one revision are kept only up to this size,
 *     or up to the stream's budget if that is larger
 * @param resumedPerResponse the parked watchers that each response lets read again. With two, watchers that share their
 *     events resume together once half of them have sent
 * @param admissionsMax the watchers that begin to catch up in one turn
 * @param handOverReadersMax watchers become LIVE in groups of this size, so that the apply loop waits only for a few
 * @param handOverEventsMax the most events that are appended for each watcher of a group under the publisher's lock
 * @param partBytes the size of a part of a {@link LongRevision}
 * @param partEventsScanned the most events that are examined for one part, whether or not the watcher wants them
 * @param partBytesScanned the same limit for the size of their key-values
 * @param previousBytesKept the total size of the events with previous values that are kept for further watchers
 * @param responsePreviousBytesKept the size of such events that one response holds until the transport takes them
 * @param controlResponsesMax the most control and progress responses that wait for the transport
 * @param responsesPerDrainMax the most responses in one drain, so that other streams of the executor get their turn
 * @param removalsMax the most watchers that are removed at once, so that the apply loop does not wait for a large
 *     stream
 */
public record WatchLimits(
        long revisionBytesMax,
        int resumedPerResponse,
        int admissionsMax,
        int handOverReadersMax,
        int handOverEventsMax,
        int partBytes,
        int partEventsScanned,
        int partBytesScanned,
        long previousBytesKept,
        long responsePreviousBytesKept,
        int controlResponsesMax,
        int responsesPerDrainMax,
        int removalsMax) {
    public static final WatchLimits DEFAULT = new WatchLimits(
            /* revisionBytesMax= */ 4 << 20,
            /* resumedPerResponse= */ 2,
            /* admissionsMax= */ 4096,
            /* handOverReadersMax= */ 64,
            /* handOverEventsMax= */ 64,
            /* partBytes= */ 64 << 10,
            /* partEventsScanned= */ 4096,
            /* partBytesScanned= */ 1 << 20,
            /* previousBytesKept= */ 1 << 20,
            /* responsePreviousBytesKept= */ 1 << 20,
            /* controlResponsesMax= */ 16,
            /* responsesPerDrainMax= */ 256,
            /* removalsMax= */ 256);
}
