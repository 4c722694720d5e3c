package dev.cairn.member.diagnosis;

import dev.cairn.member.api.Runbook;
import dev.cairn.proto.cairnpb.Finding;
import java.util.Locale;

/** All that a diagnosis can find, with what to do about it. Causes come before their effects. */
public enum FindingKind {
    UNREACHABLE(
            Runbook.MEMBER_DOWN,
            "Check the endpoints, the TLS options and the members' processes. A member that starts without a quorum"
                    + " accepts connections but serves no client: see /diagnosis on its --listen-metrics-urls."),
    NO_LEADER(
            Runbook.LOST_QUORUM,
            "Start or reconnect the missing members. Recover from the survivors only if a majority is lost for good."),
    CORRUPT(Runbook.CORRUPT, "Replace the member whose data differs, then disarm the alarm."),
    NOSPACE(
            Runbook.NOSPACE,
            "Delete what is not needed and compact, or raise --quota-backend-bytes. The alarm clears itself when there"
                    + " is room again; if not, run etcdctl alarm disarm."),
    FULL_DISK(Runbook.FULL_DISK, "Free space or enlarge the disk. A member stops when a write fails."),
    EXPIRING_CERTIFICATE(
            Runbook.EXPIRED_CERTIFICATES,
            "Renew the certificate. New connections use the new files without a restart."),
    MEMBER_DOWN(Runbook.MEMBER_DOWN, "Read its log and start it. If its data is lost or damaged, replace it."),
    MEMBER_STUCK(Runbook.MEMBER_DOWN, "Check its log, disk, CPU and memory. Restart it if it does not recover."),
    MEMBER_CUT_OFF(Runbook.MEMBER_DOWN, "Check the network and the certificates between it and the leader."),
    MEMBER_REPAIRING(
            Runbook.DAMAGED_MEMBER, "Stop no other member until it votes again. If that takes long, read its log."),
    SLOW_DISK(Runbook.SLOW_DISK, "Stop what else uses the disk, or give the log a faster one with --wal-dir."),
    MEMBER_BEHIND(
            Runbook.SLOW_DISK, "After a start it catches up by itself. Otherwise check its disk, CPU and network."),
    FREQUENT_ELECTIONS(
            Runbook.FREQUENT_ELECTIONS,
            "Look for restarts, slow disks, starved CPUs and lost packets between members."),
    FAILING_AUDIT(Runbook.FAILING_AUDIT, "Make the file of --audit-log writable, or its disk faster."),
    LOW_SPACE(Runbook.NOSPACE, "Delete what is not needed and compact, or raise --quota-backend-bytes."),
    STALE_BACKUPS(Runbook.STALE_BACKUPS, "The leader's log says why backups fail. Take a snapshot by hand meanwhile."),
    NO_COMPACTION(Runbook.NO_COMPACTION, "Set --auto-compaction-retention, or let a client compact regularly."),
    HEAVY_CLIENTS(Runbook.HEAVY_CLIENTS, "If the cluster is slow, look at these first.");

    private final Runbook runbook;
    private final String advice;

    FindingKind(Runbook runbook, String advice) {
        this.runbook = runbook;
        this.advice = advice;
    }

    /** The name in a {@link Finding}. */
    String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** A finding of this kind, still without evidence. */
    public Finding.Builder finding(Finding.Severity severity, String summary) {
        return Finding.newBuilder()
                .setKind(text())
                .setSeverity(severity)
                .setSummary(summary)
                .setAdvice(advice)
                .setRunbook(runbook.anchor());
    }
}
