package dev.cairn.etcdutl;

import static java.util.stream.Collectors.joining;

import dev.cairn.backup.archive.PointInTime;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.storage.quorum.QuorumRecovery;
import dev.cairn.storage.quorum.RecoveryPlan;
import dev.cairn.storage.quorum.Survivor;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The text of {@code etcdutl recover}. Confined to one thread. */
final class RecoveryReport {
    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w@%+=:,./-]+");

    private final PrintWriter out;

    RecoveryReport(PrintWriter out) {
        this.out = out;
    }

    void survivor(Survivor survivor) {
        out.println(survivor.dataDir());
        Survivor.Log log = survivor.log();
        if (log != null) {
            String role = survivor.self()
                    .map(self -> " (" + name(self) + ", " + (self.learner() ? "learner" : "voter") + ")")
                    .orElse("");
            out.println("  cluster: " + MemberIdentity.hex(log.identity().clusterId()));
            long bootstrapId = survivor.ids().map(DirectoryIds::bootstrapId).orElse(0L);
            out.println("  bootstrap ID: " + (bootstrapId == 0 ? "unknown" : MemberIdentity.hex(bootstrapId)));
            out.println("  member: " + MemberIdentity.hex(log.identity().memberId()) + role);
        }
        survivor.position().ifPresent(position -> out.println("  position: " + position));
        Survivor.Content content = survivor.content();
        if (content != null) {
            out.println("  applied: index " + content.applied().index());
            out.println("  revision: " + content.revision());
            out.println("  keys: " + content.keys());
            for (AlarmMember alarm : content.alarms()) {
                boolean own = log != null && log.identity().memberId() == alarm.getMemberID();
                String warning = own && alarm.getAlarm() == AlarmType.CORRUPT
                        ? "; the data of this member differs from the others', so prefer another directory"
                        : "";
                out.println(
                        "  alarm: " + alarm.getAlarm() + " of " + MemberIdentity.hex(alarm.getMemberID()) + warning);
            }
        }
        Path aside = survivor.dataDir().resolve("member/set-aside");
        if (Files.isDirectory(aside.resolve("lmdb"))) {
            out.println("  NOT EXAMINED: " + aside + " has the files from before a repair. If that was not finished,");
            out.println("  they have the data: see docs/operate/restore.md#a-member-under-repair");
        }
        survivor.problems().forEach(problem -> out.println("  NOT USABLE: " + problem));
        out.println();
    }

    void plan(RecoveryPlan plan, Member initialMember, long revisionBump, Optional<BackupComparison> backups) {
        out.println("Kept: the keys, leases, users, quotas and alarms of "
                + plan.chosen().dataDir() + (plan.survivors().size() > 1 ? ", which is the newest." : "."));
        backups.ifPresent(this::backups);
        out.println("  The new cluster is " + initialCluster(initialMember) + ". Its revision is " + revisionBump
                + " higher, so watches start again.");
        if (plan.hasQuorum()) {
            out.println("  These directories are a quorum: if their members can run, start them instead.");
        }
        losses(plan, initialMember, backups.filter(BackupComparison::isNewer));
    }

    private void backups(BackupComparison backups) {
        PointInTime newest = backups.found().point();
        out.println("  The backups in " + backups.source().place() + " reach revision " + newest.revision() + " of "
                + newest.time() + ".");
        out.println(
                backups.isNewer() ? "  They have newer writes, so it gets their data." : "  It has all their writes.");
        if (backups.isNewer()) {
            Stream.concat(backups.found().notes().stream(), newest.obstacles().stream())
                    .forEach(note -> out.println("  " + note));
        }
    }

    void uncomparedBackups() {
        out.println("NOT COMPARED: the cluster has backups, which may be newer. Add --backups with their place, or");
        out.println("  export the member's ETCD_BACKUP_DIR, ETCD_BACKUP_URL and ETCD_BACKUP_KEY_FILE.");
    }

    private void losses(RecoveryPlan plan, Member initialMember, Optional<BackupComparison> newerBackups) {
        if (newerBackups.isPresent()) {
            PointInTime newest = newerBackups.get().found().point();
            out.println("Lost: writes that the cluster has acknowledged after " + newest.time() + ", or after index "
                    + newest.index() + ".");
            out.println(
                    "  Run 'etcdutl recover DATA_DIR' on each member that is left. Prefer one with all their writes.");
            return;
        }
        Survivor.Position end = plan.chosen().position().orElseThrow();
        if (plan.losesNothing()) {
            out.println("Lost: no acknowledged write, unless a directory is an older copy of itself.");
        } else {
            out.println("Lost: writes that the cluster has acknowledged after " + end + ".");
            doubts(plan, others(plan.unseen(), initialMember));
        }
        Survivor.Log log = plan.chosen().log();
        if (log != null && log.committed() < end.index()) {
            out.println("  Entries not known to be committed: " + (end.index() - log.committed())
                    + ". They take effect, although their clients may have seen an error.");
        }
    }

    private void doubts(RecoveryPlan plan, List<Member> unseen) {
        for (Survivor newer : plan.newerButUnusable()) {
            out.println("  The log of " + newer.dataDir() + " goes on to "
                    + newer.position().orElseThrow() + ".");
        }
        for (Survivor unproven : plan.unproven()) {
            out.println("  Nothing shows that " + unproven.dataDir() + " has served: it may have been emptied or"
                    + " restored. Check its revision and keys.");
        }
        if (!unseen.isEmpty()) {
            out.println(
                    "  No usable directory was given of: " + names(unseen) + ". If one is left, run this there too.");
            out.println("  Of directories with one bootstrap ID, use that with the highest term, and then index.");
        }
    }

    void confirmation(String command) {
        out.println();
        out.println("Nothing was changed. When all old members are stopped, run this on one machine only:");
        out.println("  " + command);
    }

    void recovered(Path dataDir, long revision, QuorumRecovery.Result result, boolean hasBackups) {
        out.println();
        out.println("Recovered " + dataDir + " at revision " + revision + " of the old cluster, as member "
                + MemberIdentity.hex(result.identity().memberId()) + " of cluster "
                + MemberIdentity.hex(result.identity().clusterId()) + ".");
        if (!hasBackups) {
            out.println("Take a new backup. Earlier ones have far lower revisions: restore them only as "
                    + Runbook.RESTORE.link() + " says.");
        }
        setAside(result.setAside());
    }

    void finished(Path dataDir, List<Path> setAside) {
        out.println("Finished the interrupted recovery of " + dataDir + ". Go on with the steps of its plan.");
        setAside(setAside);
    }

    private void setAside(List<Path> directories) {
        out.println("The old files are in "
                + directories.stream().map(Path::toString).collect(joining(" and "))
                + "; delete them when the cluster is whole.");
    }

    void nextSteps(Survivor chosen, Member initialMember) {
        String endpoints = initialMember.clientUrls().isEmpty()
                ? ""
                : " --endpoints=" + quote(String.join(",", initialMember.clientUrls()));
        out.println("Then start " + initialMember.name() + " with its old flags"
                + (chosen.self().filter(Member::learner).isPresent() ? ", without --replica." : "."));
        if (!Objects.requireNonNull(chosen.content()).alarms().isEmpty()) {
            out.println("Alarms refuse writes. Remove their cause, then run:");
            out.println("  etcdctl" + endpoints + " alarm disarm");
        }
        List<Member> others = others(chosen.members(), initialMember);
        if (!others.isEmpty()) {
            out.println("Then run this on the machine of each other member (" + names(others) + "), and start it:");
            out.println("  etcdutl member replace" + endpoints);
        }
    }

    /** Voters come first, because a member that stays a learner may take the only place for one. */
    private static List<Member> others(List<Member> members, Member initialMember) {
        return members.stream()
                .filter(member -> member.id() != initialMember.id())
                .filter(member -> member.peerUrls().stream().noneMatch(initialMember.peerUrls()::contains))
                .sorted(Comparator.comparing(Member::learner).thenComparing(Member::name))
                .toList();
    }

    private static String initialCluster(Member member) {
        return member.peerUrls().stream().map(url -> name(member) + "=" + url).collect(joining(","));
    }

    private static String names(List<Member> members) {
        return members.stream().map(RecoveryReport::name).collect(joining(", "));
    }
    /** A member has no name before its first start. */
    private static String name(Member member) {
        return member.name().isEmpty() ? MemberIdentity.hex(member.id()) : member.name();
    }

    /** A word for a shell. */
    static String quote(Object word) {
        String text = word.toString();
        return PLAIN_WORD.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
