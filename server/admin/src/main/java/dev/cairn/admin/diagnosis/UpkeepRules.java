package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.Examination.vitals;

import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.CertificateExpiry;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Vitals;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Findings about backups, certificates and the audit. Stateless. */
final class UpkeepRules {
    /** A backup is stale after twice its interval plus this time. */
    private static final Duration BACKUP_GRACE = Duration.ofMinutes(5);

    /** Or a quarter of its lifetime if that is less, so that short-lived certificates are not always reported. */
    private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(30);

    private UpkeepRules() {}

    static List<Finding.Builder> findings(Examination cluster) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            Stream.of(backups(cluster, member), certificates(member), audit(member))
                    .flatMap(Optional::stream)
                    .forEach(finding -> findings.add(finding.addMembers(member.getId())));
        }
        return findings;
    }

    /** Only the leader takes backups, but each member checks that it could. */
    private static Optional<Finding.Builder> backups(Examination cluster, MemberOverview member) {
        String name = Texts.name(member);
        List<String> evidence = new ArrayList<>();
        BackupStatus backups = member.getReport().getBackups();
        if (member.getId() != cluster.leader()) {
            if (backups.getUploadFailing()) {
                evidence.add(name + " cannot use the bucket; uploads stop if it becomes the leader");
            }
            return findingOf(FindingKind.STALE_BACKUPS, Severity.WARNING, "Backups would fail on " + name, evidence);
        }
        // A leader that does not respond, or runs etcd, tells nothing about its flags.
        if (member.hasReport() && !member.getReport().hasBackups()) {
            cluster.membersThat(other -> other.getReport().hasBackups())
                    .forEach(other ->
                            evidence.add(Texts.name(other) + " has --backup-dir, but the leader " + name + " has not"));
        }
        if (backups.getFailing()) {
            evidence.add("the last attempt of " + name + " has failed");
        }
        Vitals vitals = vitals(member);
        boolean none = backups.getLastSuccessSeconds() == 0;
        Duration age = Duration.ofMillis(
                none ? vitals.getUptimeMillis() : vitals.getTimeMillis() - 1000 * backups.getLastSuccessSeconds());
        // A new leader has not looked at its directory yet, and may be writing its first backup.
        boolean settled = vitals.getElections() == 0;
        if (settled && isOverdue(age.toSeconds(), backups.getIntervalSeconds())) {
            evidence.add((none ? "there is no full backup after " : "the newest full backup has an age of ")
                    + late(age.toSeconds(), backups.getIntervalSeconds()));
        }
        if (isOverdue(backups.getUploadAgeSeconds(), backups.getUploadWindowSeconds())) {
            evidence.add("the newest upload has an age of "
                    + late(backups.getUploadAgeSeconds(), backups.getUploadWindowSeconds()));
        }
        return findingOf(FindingKind.STALE_BACKUPS, Severity.WARNING, "Backups are failing or stale", evidence);
    }

    /** @param intervalSeconds 0 if there is no schedule */
    private static boolean isOverdue(long ageSeconds, long intervalSeconds) {
        return intervalSeconds > 0 && ageSeconds > 2 * intervalSeconds + BACKUP_GRACE.toSeconds();
    }

    private static String late(long ageSeconds, long intervalSeconds) {
        return Texts.duration(Duration.ofSeconds(ageSeconds)) + "; one is due every "
                + Texts.duration(Duration.ofSeconds(intervalSeconds));
    }

    private static Optional<Finding.Builder> certificates(MemberOverview member) {
        long nowSeconds = vitals(member).getTimeMillis() / 1000;
        List<String> evidence = new ArrayList<>();
        boolean expired = false;
        for (CertificateExpiry certificate : vitals(member).getCertificatesList()) {
            long left = certificate.getNotAfterSeconds() - nowSeconds;
            long lifetime = certificate.getNotAfterSeconds() - certificate.getNotBeforeSeconds();
            if (left < Math.min(CERTIFICATE_NOTICE.toSeconds(), lifetime / 4)) {
                expired |= left < 0;
                evidence.add("--" + certificate.getFlag()
                        + (certificate.getSubject().isEmpty() ? "" : " (" + certificate.getSubject() + ")")
                        + (left < 0 ? " expired" : " expires in " + Texts.duration(Duration.ofSeconds(left)) + ",")
                        + " at " + Instant.ofEpochSecond(certificate.getNotAfterSeconds()));
            }
        }
        return findingOf(
                FindingKind.EXPIRING_CERTIFICATE,
                expired ? Severity.CRITICAL : Severity.WARNING,
                "A certificate of " + Texts.name(member) + (expired ? " has expired" : " expires soon"),
                evidence);
    }

    private static Optional<Finding.Builder> audit(MemberOverview member) {
        Vitals vitals = vitals(member);
        List<String> evidence = new ArrayList<>();
        if (vitals.getAuditFailing()) {
            evidence.add("its file cannot be written; with --audit-sync, recorded calls are refused");
        }
        if (vitals.getAuditDropped() > 0) {
            evidence.add("records dropped in the last ten minutes: " + vitals.getAuditDropped());
        }
        return findingOf(
                FindingKind.FAILING_AUDIT,
                vitals.getAuditFailing() ? Severity.CRITICAL : Severity.WARNING,
                "The audit of " + Texts.name(member) + " is failing",
                evidence);
    }

    /** No evidence, no finding. */
    private static Optional<Finding.Builder> findingOf(
            FindingKind kind, Severity severity, String summary, List<String> evidence) {
        return evidence.isEmpty()
                ? Optional.empty()
                : Optional.of(kind.finding(severity, summary).addAllEvidence(evidence));
    }
}
