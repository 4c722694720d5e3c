package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;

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

    /**
     * How long before its expiry a certificate is reported. A quarter of its lifetime applies if that is less, so that
     * short-lived certificates are not always reported.
     */
    private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(30);

    private UpkeepRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster) {
        List<Finding.Builder> findings = new ArrayList<>(BackupRules.findings(cluster));
        for (MemberOverview member : cluster.members()) {
            Stream.of(certificates(member), audit(member))
                    .flatMap(Optional::stream)
                    .forEach(finding -> findings.add(finding.addMembers(member.getId())));
        }
        return findings;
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
            evidence.add(
                    "its file cannot be written; recorded calls are refused once its buffer is full, and at once with --audit-sync");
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

    /** Returns a finding if there is any evidence for it. */
    static Optional<Finding.Builder> findingOf(
            FindingKind kind, Severity severity, String summary, List<String> evidence) {
        return evidence.isEmpty()
                ? Optional.empty()
                : Optional.of(kind.finding(severity, summary).addAllEvidence(evidence));
    }
}
