package dev.cairn.admin.diagnosis;

import dev.cairn.member.stop.Runbook;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.FindingOrBuilder;
import java.util.Locale;

/** All that a diagnosis can find, with its meaning and what to do about it. Causes come before their effects. */
public enum FindingKind {
    UNREACHABLE(
            "Critical: no endpoint responds within --command-timeout.",
            Runbook.MEMBER_DOWN,
            "Check that the members run, and that --endpoints and the TLS options fit them. A member that has started"
                    + " without a quorum also serves /diagnosis on its --listen-metrics-urls."),
    SPLIT_CLUSTER(
            "Critical: a member of another cluster responds at the peer URL of a member.",
            Runbook.LOST_QUORUM,
            "Both clusters may take writes. Delete nothing, and take a snapshot of each. Choose one, after a recovery"
                    + " normally the recovered one. Stop the other, and add its members again with empty directories."
                    + " If the URL merely leads to an unrelated cluster, correct the URL or its DNS record."),
    SEVERAL_CLUSTERS(
            "Critical: the endpoints have no member in common, or one follows a leader that another does"
                    + " not list, or two processes have the same member ID.",
            Runbook.REPLACE_A_MEMBER,
            "Clients get different data from them. Take the wrong endpoints from the clients, save what was written"
                    + " there, and add those members to the right cluster with empty directories."),
    OTHER_FOUNDING(
            "Critical: a member ignores a peer that is of another bootstrap, or knows it by another data directory.",
            Runbook.LOST_QUORUM,
            "Delete no directory: the refused member may have the only copy of the data. Stop all members, and compare"
                    + " them as docs/concepts/recovery.md#bootstrap-ids says."),
    DIFFERENT_MEMBERSHIPS(
            "Critical: members that are up to date list different IDs, learners or peer URLs.",
            Runbook.REPLACE_A_MEMBER,
            "They may count different quorums. Pause any migration or upgrade, and take a snapshot. The right list has"
                    + " the members that really exist. Make a member with that list the leader, and through it remove"
                    + " all members with another list while they still run. Only then add them again with empty"
                    + " directories, one at a time. If no member with the right list can lead, restore a snapshot."),
    DIFFERENT_DATA(
            "Critical: members have different revisions, keys or values at the same point of their history.",
            Runbook.DIFFERENT_DATA,
            "Keep the directories of all members, and decide which side has the data that you want. Replace the members of"
                    + " the other side, or restore all members from one and the same snapshot."),
    NO_LEADER(
            "Critical: no member that responds knows a leader.",
            Runbook.LOST_QUORUM,
            "Start or reconnect the missing members. Recover from the survivors only if a majority is lost for good."),
    CORRUPT(
            "Critical: the CORRUPT alarm is active.",
            Runbook.CORRUPT,
            "Replace the member whose data differs, then disarm the alarm."),
    NOSPACE(
            "Critical: the NOSPACE alarm is active, so writes are refused.",
            Runbook.NOSPACE,
            "Compact, delete what is not needed, or raise --quota-backend-bytes. The alarm clears itself when there is"
                    + " room again; if not, run etcdctl alarm disarm."),
    FILES_DELETED(
            "Critical: the WAL or the store of a running member is gone from its directory.",
            Runbook.REPLACE_A_MEMBER,
            "It still runs on its open files, and loses them when it stops. Take a snapshot now. Then put the directory"
                    + " back if it was moved, or else replace the member."),
    MEMBER_DAMAGED(
            "Warning: a background job cannot read a member's files. Critical: the scrub has found damage.",
            Runbook.DAMAGED_MEMBER,
            "Check its disk, then repair or replace the member."),
    FEW_DESCRIPTORS(
            "Warning: most of the file descriptors for clients are open. Critical: connections are refused.",
            Runbook.HEAVY_CLIENTS,
            "Find the client that leaks connections, or raise 'ulimit -n'."),
    FULL_DISK(
            "Notice: the disk has no room for the whole quota. Warning: the store also takes half of the"
                    + " room, or little space is free, or the disk fills quickly. Critical: almost no space is free.",
            Runbook.FULL_DISK,
            "Free space or enlarge the disk. A member stops when a write fails."),
    EXPIRING_CERTIFICATE(
            "Warning: a certificate has less than 30 days and less than a quarter of its lifetime left."
                    + " Critical: it has expired.",
            Runbook.EXPIRED_CERTIFICATES,
            "Renew the certificate. New connections use the new files without a restart."),
    FAILING_DNS(
            "Warning: a member's lookups of names are slow, or that of a peer's host fails. Notice: there"
                    + " is a leader all the same, and the member reaches all peers.",
            Runbook.MEMBER_DOWN,
            "Query each name server in its /etc/resolv.conf, and repair or remove one that is silent or fails. Check"
                    + " the search list and the records. On Kubernetes, a pod that does not run has no record."),
    REFUSED_CERTIFICATE(
            "Warning: a member runs, but it or its peer refuses the other's certificate.",
            Runbook.EXPIRED_CERTIFICATES,
            "Keep its data. Each member needs a valid peer certificate for its own address, from an authority that the"
                    + " others trust: a copy of another member's does not work. New files need no restart."),
    FAILING_TLS(
            "Warning: handshakes keep failing, or new certificate files cannot be loaded.",
            Runbook.EXPIRED_CERTIFICATES,
            "Check the dates, names and authorities of the certificates on both sides, and the scheme of the URLs."
                    + " In DNS, a name in a peer's certificate must lead to the address from which it connects."),
    WRONG_ADDRESS(
            "Warning: a member's advertised or registered URL does not lead to it, or several advertise the same"
                    + " one. Notice: a mapped port or a load balancer may explain that.",
            Runbook.ROLLING_UPGRADE,
            "Correct --advertise-client-urls or the --listen flags, and restart the member. Change a peer URL with"
                    + " etcdctl member update."),
    RUNNING_OUT(
            "Warning: a member is running out of heap, file descriptors, streams of one connection, or"
                    + " memory for connections, watchers, leases or users; or it has refused requests for lack of"
                    + " memory.",
            Runbook.HEAVY_CLIENTS,
            "Find the client that holds the most and does not release it. Otherwise raise the limit or the heap."),
    FOREIGN_PEER(
            "Warning: a removed member or a member of another cluster keeps calling.",
            Runbook.REPLACE_A_MEMBER,
            "Stop that process, or correct the peer URLs that lead it here. After a recovery, the old members may"
                    + " still serve clients as a second cluster: name them in --endpoints to find out."),
    NETWORK_CUT(
            "Warning: a member cannot reach another one that runs.",
            Runbook.MEMBER_DOWN,
            "Check firewalls, routes, DNS records, peer URLs and certificates between the two."),
    LOST_DIRECTORY(
            "Warning: a member starts with an empty or restored data directory, which its peers refuse.",
            Runbook.REPLACE_A_MEMBER,
            "Mount its volume and start it. If the data is lost, replace the member."),
    MEMBER_DOWN(
            "Warning: connections to a member fail and no member hears from it, or it has never started.",
            Runbook.MEMBER_DOWN,
            "Read its log and start it. If its data is lost or damaged, replace it."),
    SLOW_DISK(
            "Warning: syncs of the WAL or commits of the store are slow, or a sync hangs.",
            Runbook.SLOW_DISK,
            "Stop what else uses the disk, or give the log a faster one with --wal-dir."),
    MEMBER_STUCK(
            "Warning: a member accepts connections but does not respond, or its watchdog reports a stall."
                    + " Notice: its report was late, but it serves clients and follows the leader.",
            Runbook.MEMBER_DOWN,
            "Check its log, disk, CPU and memory. Restart it if it does not recover."),
    MEMBER_CUT_OFF(
            "Warning: a member knows no leader while others do.",
            Runbook.MEMBER_DOWN,
            "Check the network and the certificates between it and the leader."),
    MEMBER_REPAIRING(
            "Warning: a repair has removed a member, which does not vote yet.",
            Runbook.DAMAGED_MEMBER,
            "Stop no other member until it votes again. If that takes long, read its log."),
    UNPROMOTED_LEARNER(
            "Warning: a learner that is no replica has caught up, and the cluster would tolerate more failures with its"
                    + " vote.",
            Runbook.REPLACE_A_MEMBER,
            "Promote it with etcdutl member promote, or start it with --replica if it is not to vote."),
    DIFFERENT_SETTINGS(
            "Warning: the members differ in a setting that they must share. Notice: the difference does no harm.",
            Runbook.ROLLING_UPGRADE,
            "Give all members the same value, and restart them one at a time."),
    FREQUENT_LOGINS(
            "Warning: clients log in often while the cluster is under strain.",
            Runbook.HEAVY_CLIENTS,
            "Each login hashes a password with bcrypt. Let clients keep their token or use certificates, or lower"
                    + " --bcrypt-cost and set the passwords again."),
    LARGE_REQUESTS(
            "Warning: clients read large ranges without a limit, or write large values, while the cluster"
                    + " is under strain.",
            Runbook.HEAVY_CLIENTS,
            "Let these clients read in pages or watch, and keep values small."),
    PACKET_LOSS(
            "Warning: a host resends many TCP segments while the cluster is degraded or a link has a finding.",
            Runbook.FREQUENT_ELECTIONS,
            "Check its network interface, the MTU, and the links to the other members."),
    MEMBER_STARVED(
            "Warning: a member's process was paused for seconds, or it is short of CPU while the cluster is degraded.",
            Runbook.FREQUENT_ELECTIONS,
            "Check its CPU limit, other processes on its machine, swapping and its heap."),
    SLOW_NETWORK(
            "Warning: round trips between two members are slow, and neither is short of CPU. The threshold is lower"
                    + " while the cluster is degraded.",
            Runbook.FREQUENT_ELECTIONS,
            "Look for a saturated link, lost packets or a longer route."),
    UNSTABLE_CONTACT(
            "Warning: two members have lost contact several times in ten minutes.",
            Runbook.MEMBER_DOWN,
            "Look for a member that restarts, and for lost packets between the two."),
    CLOCK_DRIFT(
            "Warning: the clocks of two members differ by a second or more.",
            Runbook.MEMBER_DOWN,
            "Synchronize the clocks. Certificates, tokens and times of backups use them."),
    FULL_QUEUE(
            "Warning: a queue stays nearly full, or responses were dropped.",
            Runbook.HEAVY_CLIENTS,
            "Reduce the load, or give the member more memory or a faster disk."),
    MEMBER_BEHIND(
            "Warning: a member has not applied what was committed several seconds ago.",
            Runbook.SLOW_DISK,
            "After a start it catches up by itself. Otherwise check its disk, CPU and network."),
    FREQUENT_ELECTIONS(
            "Warning: there were several elections in ten minutes. Transfers of the leadership do not count.",
            Runbook.FREQUENT_ELECTIONS,
            "Look for restarts, slow disks, starved CPUs and lost packets between members."),
    ENDPOINT_FAILING(
            "Warning: an endpoint does not respond, or completes no linearizable read in time.",
            Runbook.MEMBER_DOWN,
            "Clients of this endpoint fail. Check its member, the way to it and its certificate, or drop it from the"
                    + " list."),
    FAILING_REQUESTS(
            "Warning: some calls or many proposals have failed in the last minute. Critical: many calls have failed.",
            Runbook.HEAVY_CLIENTS,
            "The doctor has found no cause. Read the member's log."),
    SLOW_REQUESTS(
            "Warning: the median or the 99th percentile of the latency is high.",
            Runbook.HEAVY_CLIENTS,
            "The doctor has found no cause. The lines 'request stats' in the member's log name the requests."),
    REJECTED_REQUESTS(
            "Notice: many calls end with a client error. Warning: they ask for future"
                    + " revisions, or go to a learner.",
            Runbook.HEAVY_CLIENTS,
            "Check the clients' logins, requests and endpoints. After a restore, restart clients that keep revisions."),
    EARLY_COMPACTION(
            "Warning: many reads ask for a compacted revision.",
            Runbook.NO_COMPACTION,
            "Raise --auto-compaction-retention, or let the client that compacts keep more history."),
    FAILING_CLIENTS(
            "Warning: one client's calls of one method keep failing, or its watchers retry a compacted revision.",
            Runbook.HEAVY_CLIENTS,
            "Correct the client's requests, its permissions, or the limit that the error names. After a compaction, a"
                    + " watcher must read its keys again and watch from that revision; restart one that does not."),
    FUTURE_WATCHES(
            "Warning: watchers keep waiting for a revision beyond the next one.",
            Runbook.RESTORE,
            "They get no events until then, so their caches are stale. This follows a restore without"
                    + " --bump-revision: restart those clients."),
    SLOW_WATCHERS(
            "Warning: watchers stay behind the store.",
            Runbook.HEAVY_CLIENTS,
            "Find the clients that read their events too slowly, or watch too much."),
    EXPIRING_LEASES(
            "Notice: many leases have expired in the last minute.",
            Runbook.HEAVY_CLIENTS,
            "Unless that is intended, find out why their clients do not renew them."),
    FAILING_AUDIT(
            "Warning: the audit has dropped records in the last ten minutes. Critical: its file cannot be written.",
            Runbook.FAILING_AUDIT,
            "Make the file of --audit-log writable, or its disk faster."),
    LOW_SPACE(
            "Warning: a store uses 80 % of --quota-backend-bytes.",
            Runbook.NOSPACE, "Compact, delete what is not needed, or raise --quota-backend-bytes."),
    HISTORY_CUT(
            "Warning: within the last hour, --auto-compaction-early has removed history to stay below the quota.",
            Runbook.NOSPACE,
            "Writes go on, but watchers and undo reach back less far. Raise --quota-backend-bytes, lower"
                    + " --auto-compaction-retention, or stop the client that rewrites large values."),
    FAST_GROWTH(
            "Warning: at its present pace, a store will reach its quota within hours.",
            Runbook.NOSPACE,
            "Stop the client that fills it, compact, or raise --quota-backend-bytes."),
    FRAGMENTED(
            "Notice: most pages of a large store are free. Warning: its size is also close to the quota.",
            Runbook.FULL_DISK,
            "Later writes use them again. etcdctl defrag returns them to the file system."),
    STALE_BACKUPS(
            "Warning: a backup or upload has failed, hangs or is overdue; or no member takes the backups;"
                    + " or a member could not write them, or lacks the right key.",
            Runbook.STALE_BACKUPS,
            "The member's log says why backups fail. Take a snapshot by hand meanwhile."),
    UNSHARED_BACKUPS(
            "Warning: there is no bucket, and a member's --backup-dir lacks the backups of the member that writes them.",
            Runbook.STALE_BACKUPS,
            "Mount the same volume on all members, or add --backup-url. Until then each directory has only a part of"
                    + " the backups."),
    FORKED_BACKUPS(
            "Warning: the directory or bucket also has the backups of a clone, or of the cluster before a restore.",
            Runbook.FORKED_BACKUPS,
            "Give a clone another place for its backups, and run etcdutl backup choose. Until then a restore asks"
                    + " for the branch, and old backups may not be deleted."),
    BACKUP_GAP(
            "Warning: in the last hour, revisions were found missing from the backups and already compacted.",
            Runbook.STALE_BACKUPS,
            "These revisions cannot be restored. Give --backup-dir more room or a faster volume, and check"
                    + " the access to the bucket."),
    NO_COMPACTION(
            "Notice: the history grows, the leader does not compact automatically, and no client has done"
                    + " so for an hour. Warning: the history is very long, or the store uses half of its quota.",
            Runbook.NO_COMPACTION,
            "Set --auto-compaction-retention, or let a client compact regularly."),
    STEADY_GROWTH(
            "Notice: the number of watchers or leases has begun to grow steadily. Warning: it grows fast,"
                    + " or has grown for minutes.",
            Runbook.HEAVY_CLIENTS,
            "Unless new clients are starting, find the one that does not release them."),
    DIFFERENT_VERSIONS(
            "Notice: the members run different builds, or some run etcd.",
            Runbook.ROLLING_UPGRADE,
            "Unless an upgrade is under way, finish it."),
    HEAVY_CLIENTS(
            "Notice: the cluster is under strain, and these clients cause the most load.",
            Runbook.HEAVY_CLIENTS,
            "If no other finding has the cause, look at these first.");

    private final String meaning;
    private final Runbook runbook;
    private final String advice;

    FindingKind(String meaning, Runbook runbook, String advice) {
        this.meaning = meaning;
        this.runbook = runbook;
        this.advice = advice;
    }

    /** The name in a {@link Finding}. */
    String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** @throws IllegalArgumentException for a kind of a later release */
    static FindingKind of(FindingOrBuilder finding) {
        return valueOf(finding.getKind().toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    /** When the finding appears with which severity, for the manual. The rules have the exact thresholds. */
    String meaning() {
        return meaning;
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
