package dev.cairn.watch;

import dev.cairn.memory.MemoryAccount;

/**
 * The limits of watches. Immutable.
 *
 * @param progressNotifyIntervalNanos how often a stream sends progress notifications to idle watchers that requested
 *     them; each stream adds up to a tenth, so that streams opened together do not send at the same time
 * @param fragmentBytes the size from which a response is split for watchers that allow it
 * @param responseBytesMax the size at which a response ends at the next revision, even if more events are pending
 * @param responseRevisionsMax the maximum number of revisions in a response
 * @param streamBudgetBytes how much memory one stream may use before its watchers go back to reading the log
 * @param hubBudgetBytes how much memory all streams together may use, however much room the memory plan has
 * @param passEventsMax the maximum number of events that one pass over the log reads
 * @param passBytesMax the maximum size of the key-values that one pass over the log reads
 * @param recentEventsMax how many of the newest events stay in memory for watchers that have almost caught up
 * @param recentBytesMax the maximum size of the key-values of these events
 */
public record WatchOptions(
        long progressNotifyIntervalNanos,
        int fragmentBytes,
        int responseBytesMax,
        int responseRevisionsMax,
        long streamBudgetBytes,
        long hubBudgetBytes,
        int passEventsMax,
        long passBytesMax,
        int recentEventsMax,
        long recentBytesMax,
        WatchLimits limits) {

    /** etcd adds this to the request size limit to get the message size limit. */
    private static final int MESSAGE_OVERHEAD_BYTES = 512 << 10;

    public WatchOptions {
        atLeastOne(progressNotifyIntervalNanos, "progressNotifyIntervalNanos");
        atLeastOne(fragmentBytes, "fragmentBytes");
        atLeastOne(responseBytesMax, "responseBytesMax");
        atLeastOne(responseRevisionsMax, "responseRevisionsMax");
        atLeastOne(streamBudgetBytes, "streamBudgetBytes");
        atLeastOne(hubBudgetBytes, "hubBudgetBytes");
        atLeastOne(passEventsMax, "passEventsMax");
        atLeastOne(passBytesMax, "passBytesMax");
        atLeastOne(recentEventsMax, "recentEventsMax");
        atLeastOne(recentBytesMax, "recentBytesMax");
    }

    /** The limits of a server that accepts requests of at most {@code maxRequestBytes}. */
    public static WatchOptions of(long progressNotifyIntervalNanos, int maxRequestBytes) {
        return new WatchOptions(
                progressNotifyIntervalNanos,
                (int) Math.min(Integer.MAX_VALUE, (long) maxRequestBytes + MESSAGE_OVERHEAD_BYTES),
                1 << 20,
                1000,
                1 << 20,
                64 << 20,
                1000,
                1 << 20,
                1024,
                1 << 20,
                WatchLimits.DEFAULT);
    }

    long hubBudgetWithin(MemoryAccount events) {
        return Math.min(hubBudgetBytes, events.limit());
    }

    private static void atLeastOne(long value, String name) {
        if (value < 1) {
            throw new IllegalArgumentException(name + " is " + value + ", must be at least 1");
        }
    }
}
