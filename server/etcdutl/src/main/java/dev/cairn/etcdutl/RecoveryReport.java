package dev.cairn.etcdutl;

import static java.util.stream.Collectors.joining;

import dev.cairn.backup.archive.PointInTime;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.identity.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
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
            out.println("  they have the data: see docs/operate/lost-quorum.md#a-member-under-repair");
        }
        survivor.problems().forEach(problem -> out.println("  NOT USABLE: " + problem));
        out.println();
    }

    void plan(RecoveryPlan plan, Member initialMember, long revisionBump, Optional<BackupComparison> backups) {
        Survivor chosen = plan.chosen();
        out.println("Plan");
        out.println("  " + chosen.dataDir() + " is the newest usable directory of those given.");
        backups.ifPresent(this::backups);
        out.println(
                "  It becomes the only member of a cluster with a new ID: " + initialCluster(List.of(initialMember)));
        out.println("  The revision rises by " + revisionBump + " and is marked as compacted, so watches start again.");
        out.println("  Keys, leases, users, roles, quotas and alarms are kept, and so are the old files.");
        if (plan.hasQuorum()) {
            out.println("  These directories are a quorum: if their members can run, start them instead.");
        }
        out.println();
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
        out.println(
                "NOT COMPARED: the cluster has backups, which may be newer. Add --backups with their place, or export");
        out.println("the member's ETCD_BACKUP_DIR, ETCD_BACKUP_URL and ETCD_BACKUP_KEY_FILE.");
        out.println();
    }

    private void losses(RecoveryPlan plan, Member initialMember, Optional<BackupComparison> newerBackups) {
        Survivor.Position end = plan.chosen().position().orElseThrow();
        out.println("What may be lost");
        if (newerBackups.isPresent()) {
            PointInTime newest = newerBackups.get().found().point();
            out.println("  Writes that the cluster has acknowledged after " + newest.time() + ", or after index "
                    + newest.index() + ".");
            out.println(
                    "  Run 'etcdutl recover DATA_DIR' on each member that is left. Prefer one with all their writes.");
            out.println();
            return;
        }
        if (plan.losesNothing()) {
            out.println("  No acknowledged write: every quorum includes a voter that was examined.");
            out.println("  That does not hold if a directory is an older copy, such as a snapshot of its volume.");
        } else {
            out.println("  Writes that the cluster has acknowledged after " + end + ".");
            for (Survivor newer : plan.newerButUnusable()) {
                out.println("  The log of " + newer.dataDir() + " goes on to "
                        + newer.position().orElseThrow() + ".");
            }
            for (Survivor unproven : plan.unproven()) {
                out.println("  Nothing shows that " + unproven.dataDir() + " is the directory with which its member"
                        + " has served: it may have been emptied or restored. Check its revision and keys.");
            }
            List<Member> unseen = others(plan.unseen(), initialMember);
            if (!unseen.isEmpty()) {
                out.println("  No usable directory was given of: "
                        + unseen.stream().map(RecoveryReport::name).collect(joining(", ")) + ".");
                out.println("  Run 'etcdutl recover DATA_DIR' on each that is left, and use the one with the highest");
                out.println("  position: the higher term wins, and within a term the higher index. That holds only");
                out.println("  within one bootstrap: beware of a higher position with a lower revision.");
            }
        }
        Survivor.Log log = plan.chosen().log();
        if (log != null && log.committed() < end.index()) {
            out.println("  Entries not known to be committed: " + (end.index() - log.committed())
                    + ". They take effect, although their clients may have seen an error.");
        }
        out.println();
    }

    void confirmation(String command) {
        out.println("Nothing was changed. When all old members are stopped, run this on one machine only:");
        out.println("  " + command);
        out.println();
    }

    void recovered(Path dataDir, long revision, QuorumRecovery.Result result, boolean hasBackups) {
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
        out.println();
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
        for (Member other : others(chosen.members(), initialMember)) {
            out.println();
            out.println("To add " + name(other) + " again, follow " + Runbook.REPLACE_A_MEMBER.link()
                    + " on its machine. In short:");
            out.println("  etcdutl member set-aside --data-dir=DATA_DIR    # and --wal-dir, if it has one");
            out.println("  etcdutl member add --name=" + quote(name(other)) + " --initial-advertise-peer-urls="
                    + quote(String.join(",", other.peerUrls())) + endpoints);
            out.println("  start it with the settings that 'member add' has printed");
            if (!other.learner()) {
                out.println("  etcdutl member promote " + quote(other.peerUrls().get(0)) + endpoints);
            }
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

    private static String initialCluster(List<Member> members) {
        return members.stream()
                .flatMap(member -> member.peerUrls().stream().map(url -> name(member) + "=" + url))
                .collect(joining(","));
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
