package dev.cairn.member.apply;

import dev.cairn.loops.Duty;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Disarms this member's own NOSPACE alarm, through the log, when there is space again. etcd leaves that to the
 * operator. Confined to the thread that runs the duty.
 *
 * <p><b>Conditions.</b> The store was seen at or above the low-water mark, which is nine tenths of the quota, or had no
 * room for a request; the alarm is active; and the store has stayed below the mark for five seconds. The distance
 * between mark and quota prevents the alarm from flapping. The delay lets a running compaction finish.
 *
 * <p><b>Exceptions.</b> An alarm that was raised manually while there was space stays until it is disarmed manually,
 * because the store was never seen full. The alarms of other members stay too, because this member does not know how
 * full their stores are. Other types of alarm are not touched.
 */
public final class NoSpaceAlarmRelease implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(NoSpaceAlarmRelease.class);
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long BELOW_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final BackendQuota quota;
    private final Alarms alarms;
    private final Proposer proposer;
    private final long memberId;
    private final AtomicBoolean disarming = new AtomicBoolean();

    private long nextCheckNanos;
    /**
     * Whether the store has reached the mark. Reset when it has been below the mark for five seconds without an active
     * alarm: a proposed alarm may take that long to be applied.
     */
    private boolean wasFull;

    private long aboveNanos;

    public NoSpaceAlarmRelease(BackendQuota quota, Alarms alarms, Proposer proposer, long memberId, long nowNanos) {
        this.quota = quota;
        this.alarms = alarms;
        this.proposer = proposer;
        this.memberId = memberId;
        this.nextCheckNanos = nowNanos;
        this.aboveNanos = nowNanos;
    }

    /** The size below which the store has space again: nine tenths of the quota. */
    static long lowWaterBytes(long limitBytes) {
        return limitBytes - limitBytes / 10;
    }

    @Override
    public int doWork(long nowNanos) {
        if (nowNanos - nextCheckNanos < 0) {
            return 0;
        }
        nextCheckNanos = nowNanos + CHECK_INTERVAL_NANOS;
        long mark = lowWaterBytes(quota.fullBytes());
        long inUse = quota.bytesInUse();
        // A small store can fill up and be emptied between two checks.
        if (quota.takeExceeded() || inUse >= mark) {
            wasFull = true;
            aboveNanos = nowNanos;
            return 0;
        }
        if (!alarms.isActive(memberId, AlarmType.NOSPACE)) {
            wasFull = wasFull && nowNanos - aboveNanos < BELOW_NANOS;
            return 0;
        }
        if (!wasFull || nowNanos - aboveNanos < BELOW_NANOS) {
            return 0;
        }
        return proposeDisarm(inUse, mark) ? 1 : 0;
    }

    @Override
    public long nextDeadlineNanos() {
        return nextCheckNanos;
    }

    private boolean proposeDisarm(long inUse, long mark) {
        if (!disarming.compareAndSet(false, true)) {
            return false;
        }
        LOG.atInfo()
                .setMessage("database has space again; disarming NOSPACE alarm")
                .addKeyValue("size-in-use-bytes", inUse)
                .addKeyValue("low-water-bytes", mark)
                .addKeyValue("quota-size-bytes", quota.limitBytes())
                .log();
        // After a failure, the next check tries again.
        proposer.propose(
                Alarms.proposal(AlarmRequest.AlarmAction.DEACTIVATE, memberId, AlarmType.NOSPACE),
                Completion.of(applied -> disarming.set(false), error -> disarming.set(false)));
        return true;
    }
}
