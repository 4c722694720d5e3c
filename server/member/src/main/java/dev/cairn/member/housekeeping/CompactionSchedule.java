package dev.cairn.member.housekeeping;

import java.time.Duration;
import org.slf4j.spi.LoggingEventBuilder;

/** Decides when and up to which revision {@link AutoCompaction} compacts. Confined to the thread of that duty. */
public sealed interface CompactionSchedule permits PeriodicSchedule, RevisionSchedule {
    /** Keeps the history of a period, which must be long enough to be divided into samples. */
    static CompactionSchedule periodic(Duration period) {
        return new PeriodicSchedule(period);
    }

    /** Keeps a number of revisions. */
    static CompactionSchedule revisions(long retention) {
        return new RevisionSchedule(retention);
    }

    /** The time from the end of one check to the next. */
    long checkIntervalNanos();

    /** The revision to compact to now; not positive if no compaction is due. */
    long target(long currentRevision, long nowNanos);

    /** Called at the start and at the end of each check, on every member. */
    default void sample(long currentRevision, long nowNanos) {}

    /** Called when a compaction has succeeded. */
    default void onCompacted(long nowNanos) {}

    /** The value of {@code --auto-compaction-mode}. */
    String mode();

    /** Adds the retention to a log line, under etcd's name for it. */
    LoggingEventBuilder addRetention(LoggingEventBuilder line);
}
