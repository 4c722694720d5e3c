package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;
import static dev.cairn.admin.diagnosis.UpkeepRules.findingOf;

import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Vitals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Findings about scheduled backups. One member writes them, but every member checks that it could take over. Stateless.
 */
final class BackupRules {
    /** A backup is stale after twice its interval plus this time. */
    private static final Duration GRACE = Duration.ofMinutes(5);

    /** A member that has just started may not have taken over from the leader yet. */
    private static final Duration TAKE_OVER = Duration.ofSeconds(30);

    /** NFS may hide a new file from other machines for a minute, and those look every ten seconds. */
    private static final Duration VISIBLE = Duration.ofSeconds(80);

    private BackupRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster) {
        boolean anyWrites =
                !cluster.membersThat(member -> backups(member).getWriting()).isEmpty();
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            // If nobody writes, the leader should.
            boolean responsible = anyWrites ? backups(member).getWriting() : member.getId() == cluster.leader();
            Stream.of(responsible ? stale(cluster, member) : unable(cluster, member), fork(member), gap(member))
                    .flatMap(Optional::stream)
                    .forEach(finding -> findings.add(finding.addMembers(member.getId())));
        }
        differentKeys(cluster).ifPresent(findings::add);
        unshared(cluster).ifPresent(findings::add);
        return findings;
    }

    /** Without a bucket, a restore needs one directory that has the backups of all writers. */
    private static Optional<Finding.Builder> unshared(ClusterReports cluster) {
        Finding.Builder finding = FindingKind.UNSHARED_BACKUPS.finding(
                Severity.WARNING, "The members do not share their backup directory");
        for (MemberOverview writer :
                cluster.membersThat(member -> backups(member).getWriting())) {
            long newest = backups(writer).getLastSuccessSeconds();
            if (backups(writer).getUploadWindowSeconds() > 0
                    || vitals(writer).getTimeMillis() / 1000 - newest < VISIBLE.toSeconds()) {
                continue;
            }
            for (MemberOverview member : cluster.members()) {
                long seen = backups(member).getNewestSeenSeconds();
                if (seen != 0 && seen < newest && newest > 0) {
                    finding.addMembers(member.getId())
                            .addEvidence(Texts.name(member) + " does not see the newest backup of " + Texts.name(writer)
                                    + (seen < 0 ? ", nor any other" : ""));
                }
            }
        }
        return finding.getEvidenceCount() == 0 ? Optional.empty() : Optional.of(finding);
    }

    /**
     * Warns of different keys. An operator who has kept the key of one member could not restore the others' uploads.
     */
    private static Optional<Finding.Builder> differentKeys(ClusterReports cluster) {
        List<MemberOverview> encrypting =
                cluster.membersThat(member -> !backups(member).getKeyId().isEmpty());
        if (encrypting.stream()
                        .map(member -> backups(member).getKeyId())
                        .distinct()
                        .count()
                < 2) {
            return Optional.empty();
        }
        List<String> evidence = encrypting.stream()
                .map(member -> Texts.name(member) + " encrypts with key "
                        + Texts.printable(backups(member).getKeyId()))
                .toList();
        return findingOf(
                FindingKind.STALE_BACKUPS, Severity.WARNING, "The members have different keys for backups", evidence);
    }

    private static BackupStatus backups(MemberOverview member) {
        return member.getReport().getBackups();
    }

    private static Optional<Finding.Builder> unable(ClusterReports cluster, MemberOverview member) {
        String name = Texts.name(member);
        List<String> evidence = new ArrayList<>();
        if (member.hasReport() && !member.getLearner() && !member.getReport().hasBackups()) {
            // Backups that only a replica writes are a choice.
            cluster
                    .membersThat(
                            other -> !other.getLearner() && other.getReport().hasBackups())
                    .stream()
                    .limit(1)
                    .forEach(other -> evidence.add(name + " has no --backup-dir, unlike " + Texts.name(other)));
        } else if (backups(member).getKeyMissing()) {
            evidence.add(keyMissing(member));
        } else if (!backups(member).getFailure().isEmpty()) {
            evidence.add(name + " cannot write backups" + reason(member));
        } else if (backups(member).getUploadFailing()) {
            evidence.add(name + " cannot use the bucket; uploads stop if it becomes the leader");
        }
        return findingOf(FindingKind.STALE_BACKUPS, Severity.WARNING, "Backups would fail on " + name, evidence);
    }

    /** An attempt that hangs has no reason. */
    private static String reason(MemberOverview member) {
        String failure = backups(member).getFailure();
        return failure.isEmpty() ? "" : ": " + Texts.printable(failure);
    }

    private static String keyMissing(MemberOverview member) {
        return Texts.name(member) + " uploads nothing: the backups are encrypted, and it has no --backup-key-file";
    }

    private static Optional<Finding.Builder> stale(ClusterReports cluster, MemberOverview member) {
        String name = Texts.name(member);
        BackupStatus backups = backups(member);
        List<String> evidence = new ArrayList<>();
        // If the leader did not respond, its flags are unknown, so do not conclude that it lacks --backup-dir.
        if (member.getError().isEmpty() && !member.getReport().hasBackups()) {
            cluster.membersThat(other -> other.getReport().hasBackups() && hasSettled(other))
                    .forEach(other -> evidence.add(Texts.name(other) + " has --backup-dir, but the leader " + name
                            + " has not, and no member takes the backups in its place"));
        }
        if (backups.getKeyMissing()) {
            evidence.add(keyMissing(member));
        } else if (backups.getFailing()) {
            evidence.add("the last attempt of " + name + " has failed, or hangs" + reason(member));
        }
        Vitals vitals = vitals(member);
        boolean none = backups.getLastSuccessSeconds() == 0;
        Duration age = Duration.ofMillis(
                none ? vitals.getUptimeMillis() : vitals.getTimeMillis() - 1000 * backups.getLastSuccessSeconds());
        // Ignore the age soon after an election. The new writer may not have looked at its directory yet, or may be
        // writing its first backup.
        if (vitals.getElections() == 0 && isOverdue(age.toSeconds(), backups.getIntervalSeconds())) {
            evidence.add((none ? "there is no full backup after " : "the newest full backup has an age of ")
                    + late(age.toSeconds(), backups.getIntervalSeconds()));
        }
        if (isOverdue(backups.getUploadAgeSeconds(), backups.getUploadWindowSeconds())) {
            evidence.add("the newest upload has an age of "
                    + late(backups.getUploadAgeSeconds(), backups.getUploadWindowSeconds()));
        }
        return findingOf(FindingKind.STALE_BACKUPS, Severity.WARNING, "Backups are failing or stale", evidence);
    }

    /** Whether the member has had enough time to stand in for the leader. */
    private static boolean hasSettled(MemberOverview member) {
        Vitals vitals = vitals(member);
        return vitals.getUptimeMillis() > TAKE_OVER.toMillis() && vitals.getElections() == 0;
    }

    private static Optional<Finding.Builder> fork(MemberOverview member) {
        return findingOf(
                FindingKind.FORKED_BACKUPS,
                Severity.WARNING,
                "One place has the backups of two clusters, and none is chosen",
                asEvidence(backups(member).getFork()));
    }

    private static Optional<Finding.Builder> gap(MemberOverview member) {
        return findingOf(
                FindingKind.BACKUP_GAP,
                Severity.WARNING,
                "The archive of backups has a gap",
                asEvidence(backups(member).getGap()));
    }

    private static List<String> asEvidence(String text) {
        return text.isEmpty() ? List.of() : List.of(Texts.printable(text));
    }

    /** @param intervalSeconds 0 if there is no schedule */
    private static boolean isOverdue(long ageSeconds, long intervalSeconds) {
        return intervalSeconds > 0 && ageSeconds > 2 * intervalSeconds + GRACE.toSeconds();
    }

    private static String late(long ageSeconds, long intervalSeconds) {
        return Texts.duration(Duration.ofSeconds(ageSeconds)) + "; one is due every "
                + Texts.duration(Duration.ofSeconds(intervalSeconds));
    }
}
