package dev.cairn.member.apply;

import dev.cairn.member.membership.Replica;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.proto.etcdserverpb.AlarmType;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stops a replica where a voter would raise an alarm or keep its leader busy: when its store is too large, when its
 * data differs, and when it cannot store the leader's snapshots. {@link #check} is confined to the housekeeping thread.
 *
 * <p>A large store alone is no reason to stop. The voters may be as full, or the log may hold a compaction that the
 * replica has not reached yet. So the replica waits until it has applied a write that had no room, and then everything
 * that the cluster has committed in the next five seconds. Full voters raise NOSPACE for such a write within that time.
 */
public final class ReplicaGuard {
    private static final long ALARM_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Replica replica;
    private final BackendQuota quota;
    private final Alarms alarms;
    private final Supplier<@Nullable Exception> snapshotFailure;

    private long alarmChanges;

    /** When the replica has noticed the first write without room that no alarm has followed. */
    private OptionalLong exceededNanos = OptionalLong.empty();

    private volatile boolean differs;

    /** @param snapshotFailure returns why the leader's snapshots fail again and again; null if they do not */
    public ReplicaGuard(
            Replica replica, BackendQuota quota, Alarms alarms, Supplier<@Nullable Exception> snapshotFailure) {
        this.replica = replica;
        this.quota = quota;
        this.alarms = alarms;
        this.snapshotFailure = snapshotFailure;
        alarmChanges = alarms.changes();
    }

    /** Whether this member is a replica, and has had all that the leader had committed at some time since then. */
    public boolean hasCaughtUpSince(long nanos) {
        return replica.isActive() && replica.isConfirmedSince(nanos);
    }

    /** A majority of the voters has other data than this replica. Any thread. */
    public void differs() {
        differs = true;
    }

    /** @throws StopException if the replica has to stop */
    public void check(long nowNanos) throws StopException {
        if (!replica.isActive()) {
            return;
        }
        if (differs) {
            throw stop(
                    "its keys differ from those of the voters; remove it, and add it again with an empty data directory",
                    Runbook.REPLACE_A_MEMBER);
        }
        Exception failure = snapshotFailure.get();
        if (failure != null) {
            throw stop(
                    "it cannot store the snapshot that the leader keeps sending (" + failure.getMessage()
                            + "); check its disk, which needs room for two more copies of the data",
                    Runbook.FULL_DISK);
        }
        if (isFullAlone(nowNanos)) {
            throw quota.isFileTooLarge()
                    ? stop(
                            "its file has outgrown --quota-backend-bytes and cannot be defragmented; add disk space",
                            Runbook.FULL_DISK)
                    : stop(
                            "its store has " + quota.bytesInUse() + " bytes, its quota is " + quota.fullBytes()
                                    + ", and the voters accept more; give it their --quota-backend-bytes",
                            Runbook.NOSPACE);
        }
    }

    private static StopException stop(String cause, Runbook runbook) {
        return new StopException(new StopReason.Other(runbook), "the replica stops, because " + cause);
    }

    private boolean isFullAlone(long nowNanos) {
        // Read first, so that the alarms and the size are at least as new as the confirmation.
        boolean waited = exceededNanos.isPresent() && replica.isConfirmedSince(exceededNanos.getAsLong() + ALARM_NANOS);
        long changes = alarms.changes();
        boolean alarmed = changes != alarmChanges || alarms.isActive(AlarmType.NOSPACE);
        alarmChanges = changes;
        boolean written = quota.takeTolerated();
        if (alarmed || !quota.isFarExceeded()) {
            exceededNanos = OptionalLong.empty();
            return false;
        }
        if (written && exceededNanos.isEmpty()) {
            exceededNanos = OptionalLong.of(nowNanos);
        }
        return waited && !quota.isCompacting();
    }
}
