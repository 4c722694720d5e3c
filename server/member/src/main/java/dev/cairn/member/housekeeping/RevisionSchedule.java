package dev.cairn.member.housekeeping;

import java.util.concurrent.TimeUnit;
import org.slf4j.spi.LoggingEventBuilder;

/** Every five minutes, compacts all but the last {@code retention} revisions. Immutable. */
record RevisionSchedule(long retention) implements CompactionSchedule {
    RevisionSchedule {
        if (retention <= 0) {
            throw new IllegalArgumentException("retention: " + retention + " (expected: more than 0)");
        }
    }

    @Override
    public long checkIntervalNanos() {
        return TimeUnit.MINUTES.toNanos(5);
    }

    @Override
    public long target(long currentRevision, long nowNanos) {
        return currentRevision - retention;
    }

    @Override
    public String mode() {
        return "revision";
    }

    @Override
    public LoggingEventBuilder addRetention(LoggingEventBuilder line) {
        return line.addKeyValue("revision-compaction-retention", retention);
    }
}
