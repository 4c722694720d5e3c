package dev.cairn.admin.diagnosis;

import dev.cairn.incident.Incident;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.CertificateExpiry;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.NameLookup;
import dev.cairn.proto.cairnpb.PeerLink;
import dev.cairn.proto.cairnpb.ReportRequest;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.proto.cairnpb.Vitals;
import dev.cairn.proto.cairnpb.Window;
import java.util.List;
import java.util.stream.Stream;

/** Turns the reports of all members into a diagnosis. A pure function: even the time comes from the reports. */
public final class Doctor {
    /** What each member is asked for. */
    public static final ReportRequest REQUEST = ReportRequest.newBuilder()
            .setVitals(true)
            .setClients(ClientRules.NAMED_MAX)
            .build();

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
        // Remove what the caller must not see before the rules run, so that no finding can reveal it. Settings stay in
        // the reports, so the rules that show them take the detail as an argument.
        ClusterReports cluster = new ClusterReports(
                asker, rows.stream().map(row -> visible(row, detail)).toList());
        boolean clientsSuffer = SymptomRules.clientsSuffer(cluster);
        boolean isOverloaded =
                cluster.highest(Vitals::getFullQueuesCount) + cluster.highest(Vitals::getSlowWatchers) > 0;
        List<Finding> findings = Stream.of(
                        SymptomRules.findings(cluster),
                        NetworkRules.findings(cluster, clientsSuffer),
                        ResourceRules.findings(cluster, clientsSuffer),
                        IncidentRules.findings(cluster),
                        NameRules.findings(cluster),
                        MembershipRules.findings(cluster, detail),
                        DataRules.findings(cluster, detail),
                        SettingRules.findings(cluster, detail),
                        BoundRules.findings(cluster, detail),
                        MemberRules.findings(cluster),
                        SpaceRules.findings(
                                cluster, detail == Detail.ROOT ? usage : UsageResponse.getDefaultInstance()),
                        UpkeepRules.findings(cluster),
                        clientsSuffer || isOverloaded ? ClientRules.findings(cluster) : List.<Finding.Builder>of())
                .flatMap(List::stream)
                .map(Finding.Builder::build)
                .toList();
        Diagnosis.Builder diagnosis = Diagnosis.newBuilder()
                .setTimeMillis(cluster.member(asker)
                        .map(member -> ClusterReports.vitals(member).getTimeMillis())
                        .orElse(0L))
                .setMember(asker)
                .setLeader(cluster.leader())
                .setTerm(cluster.highest(Vitals::getTerm))
                .setDetail(detail)
                .addAllFindings(Causes.related(sorted(findings)))
                .addAllAlarms(ClusterReports.vitals(cluster.newest()).getAlarmsList());
        for (MemberOverview member : cluster.members()) {
            MemberOverview.Builder shown = member.toBuilder().clearConfirmedMembership();
            if (member.getReport().hasVitals()) {
                shown.getReportBuilder()
                        .getVitalsBuilder()
                        .clearSettings()
                        .clearMembership()
                        .clearData()
                        .clearCompactionHashes();
            }
            diagnosis.addMembers(detail == Detail.PUBLIC ? shown.clearReport() : shown);
        }
        return diagnosis.build();
    }

    /**
     * Sorts the findings, the most severe first. Also escapes their texts, parts of which come from members and
     * clients.
     */
    public static List<Finding> sorted(List<Finding> findings) {
        return findings.stream()
                .map(finding -> finding.toBuilder()
                        .setSummary(Texts.printable(finding.getSummary()))
                        .clearEvidence()
                        .addAllEvidence(finding.getEvidenceList().stream()
                                .map(Texts::printable)
                                .toList())
                        .build())
                .distinct()
                .sorted(Causes.ORDER)
                .toList();
    }

    private static void hideDetails(Vitals.Builder vitals, Detail detail) {
        vitals.getIncidentsBuilderList().stream()
                // That detail is the ID of a member, which every caller sees.
                .filter(incident -> !incident.getText().equals(Incident.PEER_DIRECTORY_DIFFERS.name()))
                .forEach(Tally.Builder::clearDetail);
        for (Window.Builder window : vitals.getWindowsBuilderList()) {
            window.getFailuresBuilderList().forEach(Tally.Builder::clearDetail);
            window.getRejectionsBuilderList().forEach(Tally.Builder::clearDetail);
            window.getCostlyCallsBuilderList().forEach(Tally.Builder::clearDetail);
        }
        vitals.getFailingClientsBuilderList()
                .forEach(client -> client.clearClient().getFailuresBuilder().clearDetail());
        vitals.getBusiestHostBuilder().clearDetail();
        vitals.getResourcesBuilderList()
                .forEach(resource -> resource.getHoldersBuilderList().forEach(Tally.Builder::clearDetail));
        vitals.getFutureWatchesBuilder().clearDetail();
        // Log messages, such as those of libraries, may contain anything.
        vitals.clearWarnings();
        if (detail == Detail.PUBLIC) {
            vitals.getCertificatesBuilderList().forEach(CertificateExpiry.Builder::clearSubject);
            vitals.getLinksBuilderList().forEach(PeerLink.Builder::clearError);
            vitals.getLookupsBuilderList().forEach(NameLookup.Builder::clearName);
        }
    }

    private static MemberOverview visible(MemberOverview row, Detail detail) {
        MemberOverview.Builder visible = row.toBuilder();
        if (detail != Detail.ROOT && row.hasReport()) {
            visible.getReportBuilder().clearClients();
            if (row.getReport().hasVitals()) {
                hideDetails(visible.getReportBuilder().getVitalsBuilder(), detail);
            }
        }
        if (detail == Detail.PUBLIC) {
            visible.setName(MemberIdentity.hex(row.getId())).clearClientUrls().clearError();
        }
        return visible.build();
    }
}
