package dev.cairn.member.loop;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/**
 * Generates the IDs of proposals. They are unique across members and restarts. The format is etcd's, so that the IDs of
 * etcd members and of this server do not collide in a mixed cluster. Thread-safe.
 *
 * <pre>
 *  63        48 47                         8 7        0
 * +------------+----------------------------+----------+
 * | member ID, | start, low 40 bits         | counter  |
 * | low 16 bits|                            |          |
 * +------------+----------------------------+----------+
 * </pre>
 *
 * <p>The counter overflows into the start. etcd's start is the time of day in milliseconds. Here a random number is
 * added, because that time can repeat after a restart, and a late response or entry would then be taken for that of a
 * new request.
 */
public final class RequestIds {
    private static final int START_BITS = 40;
    private static final int COUNTER_BITS = 8;
    private static final long SUFFIX_MASK = (1L << (START_BITS + COUNTER_BITS)) - 1;

    private final long prefix;
    private final AtomicLong suffix;

    /** @param randomBelow returns a random number from 0 to its argument, exclusive */
    public static RequestIds forStart(long memberId, long wallClockMillis, LongUnaryOperator randomBelow) {
        return new RequestIds(memberId, wallClockMillis + randomBelow.applyAsLong(1L << START_BITS));
    }

    public RequestIds(long memberId, long start) {
        this.prefix = memberId << (START_BITS + COUNTER_BITS);
        this.suffix = new AtomicLong((start & ((1L << START_BITS) - 1)) << COUNTER_BITS);
    }

    /** Whether this member may have generated the ID. */
    public static boolean isOf(long id, long memberId) {
        return (id & ~SUFFIX_MASK) == memberId << (START_BITS + COUNTER_BITS);
    }

    public long next() {
        return prefix | (suffix.incrementAndGet() & SUFFIX_MASK);
    }
}
