package dev.cairn.admin.diagnosis;

import dev.cairn.incident.Incident;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.FindingOrBuilder;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Tally;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Findings from the incidents that members have had in the last minute. Stateless. */
final class IncidentRules {
    /**
     * How an incident leads to a finding.
     *
     * @param least the number in a minute that raises the finding. Fewer can occur in a healthy cluster.
     * @param summary the summary of the finding, with {@code %s} for the member
     */
    private record Rule(long least, FindingKind kind, Severity severity, String summary) {}

    private static final String PEER_HANDSHAKES = "TLS of peers fails at ";

    private IncidentRules() {}

    static boolean isOfPeerHandshakes(FindingOrBuilder finding) {
        return finding.getSummary().startsWith(PEER_HANDSHAKES);
    }

    private static Rule ruleOf(Incident incident) {
        return switch (incident) {
            case OUT_OF_DESCRIPTORS ->
                critical(FindingKind.FEW_DESCRIPTORS, "Member %s refuses connections: it has no file descriptors left");
            case CLIENT_HANDSHAKE_FAILED -> warning(3, FindingKind.FAILING_TLS, "TLS of clients fails at %s");
            case PEER_HANDSHAKE_FAILED -> warning(3, FindingKind.FAILING_TLS, PEER_HANDSHAKES + "%s");
            case TLS_RELOAD_FAILED -> warning(1, FindingKind.FAILING_TLS, "Member %s cannot load its TLS files");
            case PEER_CLOCK_DIFFERS -> warning(3, FindingKind.CLOCK_DRIFT, "A peer's clock differs from %s's");
            case RESPONSES_DROPPED -> warning(1, FindingKind.FULL_QUEUE, "Member %s drops responses");
            case REQUEST_REFUSED -> warning(1, FindingKind.RUNNING_OUT, "Member %s lacks memory for requests");
            case CONNECTION_EVICTED ->
                warning(1, FindingKind.RUNNING_OUT, "Member %s closes connections for lack of memory");
            case LEADER_STALLED -> warning(1, FindingKind.MEMBER_STUCK, "Member %s stalled as the leader");
            case REPLICA_LAGGED -> warning(1, FindingKind.MEMBER_BEHIND, "Replica %s has lagged");
            case SNAPSHOT_NOT_SENT -> warning(2, FindingKind.MEMBER_BEHIND, "Snapshots from %s fail");
            case SNAPSHOT_NOT_RECEIVED -> warning(2, FindingKind.MEMBER_BEHIND, "Snapshots for %s fail");
            case DEFRAGMENTATION_FAILED -> warning(1, FindingKind.FULL_DISK, "A defragmentation of %s has failed");
            case BACKGROUND_READ_FAILED ->
                warning(1, FindingKind.MEMBER_DAMAGED, "Member %s cannot read a part of its store");
            case CALL_FROM_REMOVED_MEMBER -> warning(3, FindingKind.FOREIGN_PEER, "A removed member calls %s");
            case CALL_FOR_OTHER_MEMBER -> warning(3, FindingKind.FOREIGN_PEER, "A peer mistakes %s for another");
            case CALL_FROM_OTHER_CLUSTER ->
                warning(3, FindingKind.FOREIGN_PEER, "Another cluster calls %s and takes it for its own member");
            case PEER_DIRECTORY_DIFFERS -> warning(1, FindingKind.LOST_DIRECTORY, "Member %s has lost its data");
            case OWN_DIRECTORY_DIFFERS ->
                critical(
                        FindingKind.OTHER_FOUNDING,
                        "A peer knows %s by another data directory, so one of them has lost its data");
            case PEER_OF_OTHER_FOUNDING ->
                critical(FindingKind.OTHER_FOUNDING, "A peer of %s has the data of another bootstrap of this cluster");
            case SOFT_QUOTA_EXCEEDED -> warning(1, FindingKind.LOW_SPACE, "A prefix on %s is above its quota");
        };
    }

    private static Rule warning(long least, FindingKind kind, String summary) {
        return new Rule(least, kind, Severity.WARNING, summary);
    }

    private static Rule critical(FindingKind kind, String summary) {
        return new Rule(1, kind, Severity.CRITICAL, summary);
    }

    static List<Finding.Builder> findings(ClusterReports cluster) {
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : cluster.members()) {
            for (Tally seen : ClusterReports.vitals(member).getIncidentsList()) {
                Stream.of(Incident.values())
                        .filter(incident -> incident.name().equals(seen.getText()))
                        .map(IncidentRules::ruleOf)
                        .filter(rule -> seen.getCount() >= rule.least() && !isOfRepair(rule, member))
                        .flatMap(rule -> rule.kind() == FindingKind.LOST_DIRECTORY
                                ? aboutCaller(cluster, rule, member, seen)
                                : Stream.of(finding(rule, member, seen)))
                        .forEach(findings::add);
            }
        }
        return findings;
    }

    /** The finding ends when the caller has been replaced, or has returned with its data. */
    private static Stream<Finding.Builder> aboutCaller(
            ClusterReports cluster, Rule rule, MemberOverview witness, Tally seen) {
        return cluster.members().stream()
                .filter(caller -> seen.getDetail().equals("peer " + MemberIdentity.hex(caller.getId())))
                .filter(caller -> ClusterReports.vitals(caller).getLeader() == 0 && !caller.getRepairing())
                .map(caller -> rule.kind()
                        .finding(rule.severity(), rule.summary().replace("%s", Texts.name(caller)))
                        .addMembers(caller.getId())
                        .addEvidence(
                                Texts.name(witness) + " refuses it, because its data directory is new or restored"));
    }

    /** During a repair, messages from and to the removed member ID are expected. */
    private static boolean isOfRepair(Rule rule, MemberOverview member) {
        return rule.kind() == FindingKind.FOREIGN_PEER
                && ClusterReports.vitals(member).getRecentRepair();
    }

    private static Finding.Builder finding(Rule rule, MemberOverview member, Tally seen) {
        String words = seen.getText().toLowerCase(Locale.ROOT).replace('_', ' ');
        return rule.kind()
                .finding(rule.severity(), rule.summary().replace("%s", Texts.name(member)))
                .addMembers(member.getId())
                .addEvidence("in the last minute, it has noted "
                        + Texts.tally(seen.toBuilder().setText(words).build()));
    }
}
