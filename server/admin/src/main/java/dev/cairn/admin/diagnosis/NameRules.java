package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.NameLookup;
import dev.cairn.proto.cairnpb.Vitals;
import java.time.Duration;
import java.util.List;

/** Findings about name servers. Stateless. */
final class NameRules {
    /** Replaces the advice for a member that is late because of a lookup. */
    static final String DNS_FIRST = "Mend DNS first. The member itself may be healthy.";

    private static final int SHOWN_MAX = 3;

    private NameRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster) {
        return cluster.membersThat(member -> ClusterReports.vitals(member).getLookupsCount() > 0).stream()
                .map(member -> finding(cluster, member))
                .toList();
    }

    static boolean isSlow(MemberOverview member) {
        return ClusterReports.vitals(member).getLookupsList().stream().anyMatch(NameLookup::getSlow);
    }

    /** Whether another member is slow to look up the host of this one. */
    static boolean delaysContact(ClusterReports cluster, MemberOverview member) {
        return cluster.members().stream()
                .flatMap(other -> ClusterReports.vitals(other).getLookupsList().stream())
                .anyMatch(lookup -> lookup.getSlow() && lookup.getMember() == member.getId());
    }

    private static Finding.Builder finding(ClusterReports cluster, MemberOverview member) {
        Vitals vitals = ClusterReports.vitals(member);
        boolean slow = isSlow(member);
        boolean connected = cluster.leader() != 0
                && vitals.getLinksList().stream().allMatch(link -> link.getReached() && link.getActive());
        return FindingKind.FAILING_DNS
                .finding(
                        connected ? Severity.NOTICE : Severity.WARNING,
                        "DNS lookups " + (slow ? "are slow" : "fail") + " on " + Texts.name(member))
                .addMembers(member.getId())
                .addAllEvidence(vitals.getLookupsList().stream()
                        .limit(SHOWN_MAX)
                        .map(lookup -> text(cluster, lookup))
                        .toList());
    }

    private static String text(ClusterReports cluster, NameLookup lookup) {
        String role =
                lookup.getMember() == 0 ? "for a peer's certificate" : "to reach " + cluster.name(lookup.getMember());
        return (lookup.getName().isEmpty() ? "a lookup " : "the lookup of " + lookup.getName() + " ")
                + role
                + (lookup.getSlow()
                        ? " has taken " + Texts.duration(Duration.ofMillis(lookup.getMillis()))
                        : " has failed")
                + (lookup.getError().isEmpty() ? "" : ": " + lookup.getError());
    }
}
