package dev.cairn.member.housekeeping;

import dev.cairn.loops.Duty;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Proposes the compactions that a {@link CompactionSchedule} asks for, one at a time, while this member is the leader.
 * The target of the last compaction is not proposed again. Confined to the thread that runs the duty, except that the
 * response arrives on another thread, which then wakes it.
 */
public final class AutoCompaction implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(AutoCompaction.class);

    /** @param error null when the compaction was applied */
    private record Outcome(long revision, @Nullable EtcdError error) {}

    private final CompactionSchedule schedule;
    private final LongSupplier currentRevision;
    private final BooleanSupplier leading;
    private final Proposer proposer;
    private final Runnable wake;

    private long nextCheckNanos;
    private long startedNanos;
    private long lastRevision;
    private boolean inFlight;
    private volatile @Nullable Outcome outcome;

    /**
     * @param leading whether this member is the leader
     * @param wake wakes the thread of this duty
     */
    public AutoCompaction(
            CompactionSchedule schedule,
            LongSupplier currentRevision,
            BooleanSupplier leading,
            Proposer proposer,
            Runnable wake,
            long nowNanos) {
        this.schedule = schedule;
        this.currentRevision = currentRevision;
        this.leading = leading;
        this.proposer = proposer;
        this.wake = wake;
        endCheck(nowNanos);
    }

    @Override
    public int doWork(long nowNanos) {
        if (inFlight) {
            Outcome result = outcome;
            if (result == null) {
                return 0;
            }
            finish(result, nowNanos);
            endCheck(nowNanos);
            return 1;
        }
        if (nowNanos - nextCheckNanos < 0) {
            return 0;
        }
        long revision = schedule.target(currentRevision.getAsLong(), nowNanos);
        if (leading.getAsBoolean() && revision > 0 && revision != lastRevision) {
            start(revision, nowNanos);
        } else {
            endCheck(nowNanos);
        }
        return 1;
    }

    @Override
    public long nextDeadlineNanos() {
        return inFlight ? Long.MAX_VALUE : nextCheckNanos;
    }

    private void endCheck(long nowNanos) {
        schedule.sample(currentRevision.getAsLong(), nowNanos);
        nextCheckNanos = nowNanos + schedule.checkIntervalNanos();
    }

    private void start(long revision, long nowNanos) {
        inFlight = true;
        startedNanos = nowNanos;
        describe(LOG.atInfo(), "starting", revision).log();
        CompactionRequest request =
                CompactionRequest.newBuilder().setRevision(revision).build();
        proposer.propose(
                InternalRaftRequest.newBuilder().setCompaction(request),
                Completion.of(applied -> respond(revision, null), error -> respond(revision, error)));
    }

    private void respond(long revision, @Nullable EtcdError error) {
        outcome = new Outcome(revision, error);
        wake.run();
    }

    private void finish(Outcome result, long nowNanos) {
        outcome = null;
        inFlight = false;
        EtcdError error = result.error();
        // COMPACTED means that the store is already compacted to this revision or beyond.
        if (error == null || error == EtcdError.COMPACTED) {
            lastRevision = result.revision();
            schedule.onCompacted(nowNanos);
            describe(LOG.atInfo(), "completed", result.revision())
                    .addKeyValue("took", Duration.ofNanos(nowNanos - startedNanos))
                    .log();
        } else {
            describe(LOG.atWarn(), "failed", result.revision())
                    .addKeyValue("retry-interval", Duration.ofNanos(schedule.checkIntervalNanos()))
                    .addKeyValue("error", error.message())
                    .log();
        }
    }

    private LoggingEventBuilder describe(LoggingEventBuilder line, String event, long revision) {
        return schedule.addRetention(line.setMessage(event + " auto " + schedule.mode() + " compaction")
                .addKeyValue("revision", revision));
    }
}
