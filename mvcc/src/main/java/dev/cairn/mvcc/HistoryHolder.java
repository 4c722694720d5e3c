package dev.cairn.mvcc;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Who may delay the removal of compacted history, and for how long. A reader is given up at the first of its limits.
 * {@code docs/concepts/overload.md} has the same table.
 *
 * <p>The limits of a few seconds are below the 5 s after which {@code etcdctl compact --physical} gives up.
 */
public enum HistoryHolder {
    /**
     * A watcher that has just fallen behind. After a pause, a member applies more events at once than a stream buffers,
     * and a compaction among them would end watchers whose clients are not slow.
     */
    LAGGING_WATCHER(ofSeconds(4), 50, null, null),

    /** A long response or revision on its way to a client. etcd has it in memory, so no write may fail for it. */
    RESPONSE(ofMinutes(1), 50, ofMinutes(1), null),

    /** A scheduled full backup, or the archive of revisions, which lags by less than 3 s while it works. */
    BACKUP(ofHours(1), 25, ofSeconds(3), ofSeconds(3)),

    /** A snapshot for a member or a client. It is given up last, because it is the most work to repeat. */
    SNAPSHOT(ofHours(1), 75, ofMinutes(1), null);

    private final Duration age;
    private final int roomPercent;
    private final @Nullable Duration waitIfFull;
    private final @Nullable Duration waitIfAwaited;

    /**
     * Null stands for no limit.
     *
     * @param age the time since the hold was taken or renewed
     * @param roomPercent the growth of the store during the wait, as a share of the room that it had before
     * @param waitIfFull the length of the wait, if writes are refused for lack of space
     * @param waitIfAwaited the length of the wait, if a caller waits for the end of the compaction
     */
    HistoryHolder(Duration age, int roomPercent, @Nullable Duration waitIfFull, @Nullable Duration waitIfAwaited) {
        this.age = age;
        this.roomPercent = roomPercent;
        this.waitIfFull = waitIfFull;
        this.waitIfAwaited = waitIfAwaited;
    }

    public boolean isTooOld(long ageNanos) {
        return exceeds(ageNanos, age);
    }

    public boolean takesTooMuchRoom(double usedPercent) {
        return usedPercent > roomPercent;
    }

    public boolean delaysTooLong(long waitNanos, boolean full, boolean awaited) {
        return (full && exceeds(waitNanos, waitIfFull)) || (awaited && exceeds(waitNanos, waitIfAwaited));
    }

    private static boolean exceeds(long nanos, @Nullable Duration limit) {
        return limit != null && nanos > limit.toNanos();
    }
}
