package dev.cairn.admin.diagnosis;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.Diagnosis.Detail;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.ListedMember;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Vitals;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The finding about members that disagree on who belongs to the cluster. Stateless. */
final class MembershipRules {
    private MembershipRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster, Detail detail) {
        List<Map<List<ListedMember>, List<MemberOverview>>> comparisons = new ArrayList<>();
        comparisons.add(byList(cluster.members(), MemberOverview::getConfirmedMembershipList));
        // Without a leader no list is confirmed, but members that have applied the same entries must agree.
        cluster.membersThat(MembershipRules::standsStill).stream()
                .collect(Collectors.groupingBy(member -> member.getReport().getAppliedIndex()))
                .values()
                .forEach(level -> comparisons.add(
                        byList(level, member -> ClusterReports.vitals(member).getMembershipList())));
        return comparisons.stream()
                .filter(sides -> sides.size() > 1)
                .limit(1)
                .map(sides -> finding(sides, detail))
                .toList();
    }

    /** A member reads its list and its index one after the other, so they fit only while it has nothing to apply. */
    private static boolean standsStill(MemberOverview member) {
        Vitals vitals = ClusterReports.vitals(member);
        long applied = member.getReport().getAppliedIndex();
        return vitals.getLeader() == 0
                && applied > 0
                && vitals.getCommittedIndex() == applied
                && vitals.getEarlierCommittedIndex() == applied;
    }

    private static Map<List<ListedMember>, List<MemberOverview>> byList(
            List<MemberOverview> members, Function<MemberOverview, List<ListedMember>> list) {
        return members.stream()
                .filter(member -> !list.apply(member).isEmpty())
                .collect(Collectors.groupingBy(list, LinkedHashMap::new, Collectors.toList()));
    }

    private static Finding.Builder finding(Map<List<ListedMember>, List<MemberOverview>> sides, Detail detail) {
        Finding.Builder finding = FindingKind.DIFFERENT_MEMBERSHIPS.finding(
                Severity.CRITICAL, "The members disagree on who belongs to the cluster");
        sides.forEach((list, holders) -> {
            holders.forEach(holder -> finding.addMembers(holder.getId()));
            String who = "the list of " + holders.stream().map(Texts::name).collect(Collectors.joining(", "));
            // The list does not give the quorum: etcd 3.6 may list former members, which do not vote.
            finding.addEvidence(who + " has " + list.size() + " members");
            list.stream()
                    .filter(listed -> !sides.keySet().stream().allMatch(other -> other.contains(listed)))
                    .forEach(listed -> finding.addEvidence(who + " has " + text(listed, detail)));
        });
        return finding;
    }

    private static String text(ListedMember listed, Detail detail) {
        return (listed.getLearner() ? "learner " : "voter ")
                + MemberIdentity.hex(listed.getId())
                + (detail == Detail.PUBLIC ? "" : " at " + String.join(",", listed.getPeerUrlsList()));
    }
}
