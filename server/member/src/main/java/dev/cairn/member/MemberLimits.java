package dev.cairn.member;

import dev.cairn.config.ServerConfig;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.member.loop.LoopLimits;
import dev.cairn.watch.WatchOptions;

/**
 * The limits of a member's core that no flag sets; those of its store are in {@code StoreLimits}. Immutable.
 *
 * @param fileSlackBytes by how much the store's file may always exceed the quota
 */
public record MemberLimits(LoopLimits loops, LeaseLimits leases, WatchOptions watches, long fileSlackBytes) {
    /** The limits of a server. */
    public static MemberLimits of(ServerConfig config) {
        long heapBytes = config.heapBytes();
        long progressNanos = config.watchProgressNotifyInterval().toNanos();
        return new MemberLimits(
                LoopLimits.forHeap(heapBytes),
                LeaseLimits.DEFAULT,
                WatchOptions.of(progressNanos, config.maxRequestBytes()),
                /* fileSlackBytes= */ 8 << 20);
    }
}
