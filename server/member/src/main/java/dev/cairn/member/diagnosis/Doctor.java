package dev.cairn.member.diagnosis;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.CertificateExpiry;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.proto.cairnpb.Vitals;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Turns the reports of all members into a diagnosis. A pure function: even the time comes from the reports. */
public final class Doctor {
    /** What each member is asked for. */
    public static final ReportRequest REQUEST = ReportRequest.newBuilder()
            .setVitals(true)
            .setClients(ClientRules.NAMED_MAX)
            .build();

    private static final List<String> KINDS =
            Arrays.stream(FindingKind.values()).map(FindingKind::text).toList();

    private Doctor() {}

    /** Whether a diagnosis of these reports would say which prefixes take the space. */
    public static boolean needsUsage(List<MemberOverview> rows) {
        return rows.stream().anyMatch(SpaceRules::runsOut);
    }

    /**
     * @param asker the member that has collected the reports
     * @param usage the largest prefixes; empty if they are not known
     */
    public static Diagnosis diagnose(long asker, List<MemberOverview> rows, UsageResponse usage, Detail detail) {
        // The rules never see what the caller must not, so no text of theirs can reveal it.
        Examination cluster = new Examination(
                asker, rows.stream().map(row -> visible(row, detail)).toList());
        List<Finding> findings = Stream.of(
                        MemberRules.findings(cluster),
                        SpaceRules.findings(
                                cluster, detail == Detail.ROOT ? usage : UsageResponse.getDefaultInstance()),
                        UpkeepRules.findings(cluster),
                        ClientRules.findings(cluster))
                .flatMap(List::stream)
                .map(Finding.Builder::build)
                .sorted(Comparator.comparing(Finding::getSeverity, Comparator.reverseOrder())
                        .thenComparing(finding -> KINDS.indexOf(finding.getKind())))
                .toList();
        Diagnosis.Builder diagnosis = Diagnosis.newBuilder()
                .setTimeMillis(cluster.member(asker)
                        .map(member -> Examination.vitals(member).getTimeMillis())
                        .orElse(0L))
                .setMember(asker)
                .setLeader(cluster.leader())
                .setTerm(cluster.highest(Vitals::getTerm))
                .setDetail(detail)
                .addAllFindings(findings)
                .addAllAlarms(Examination.vitals(cluster.newest()).getAlarmsList());
        for (MemberOverview member : cluster.members()) {
            diagnosis.addMembers(detail == Detail.PUBLIC ? member.toBuilder().clearReport() : member.toBuilder());
        }
        return diagnosis.build();
    }

    private static MemberOverview visible(MemberOverview row, Detail detail) {
        MemberOverview.Builder visible = row.toBuilder();
        if (detail != Detail.ROOT && row.hasReport()) {
            visible.getReportBuilder().clearClients();
        }
        if (detail == Detail.PUBLIC) {
            visible.setName(MemberIdentity.hex(row.getId())).clearClientUrls().clearError();
            if (row.getReport().hasVitals()) {
                visible.getReportBuilder()
                        .getVitalsBuilder()
                        .getCertificatesBuilderList()
                        .forEach(CertificateExpiry.Builder::clearSubject);
            }
        }
        return visible.build();
    }
}
