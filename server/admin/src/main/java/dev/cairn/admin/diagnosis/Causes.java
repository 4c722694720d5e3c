package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Finding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Relates the findings of all rules: it joins duplicates, and names the likely causes of symptoms. Stateless. */
final class Causes {
    private static final int NAMED_MAX = 2;

    /** The kinds that both a measurement and an incident can report. Two such findings for one member are joined. */
    private static final Set<FindingKind> JOINED =
            Set.of(FindingKind.FEW_DESCRIPTORS, FindingKind.MEMBER_DAMAGED, FindingKind.MEMBER_STUCK);

    /** What keeps a cluster from having a leader, the most specific first. */
    private static final List<FindingKind> OF_NO_LEADER = List.of(
            FindingKind.DIFFERENT_DATA,
            FindingKind.SPLIT_CLUSTER,
            FindingKind.DIFFERENT_MEMBERSHIPS,
            FindingKind.FAILING_DNS,
            FindingKind.REFUSED_CERTIFICATE,
            FindingKind.NETWORK_CUT,
            FindingKind.SLOW_DISK,
            FindingKind.PACKET_LOSS,
            FindingKind.SLOW_NETWORK,
            FindingKind.MEMBER_STARVED);

    private static final List<FindingKind> OF_FAILURES = List.of(
            FindingKind.CORRUPT,
            FindingKind.NOSPACE,
            FindingKind.NO_LEADER,
            FindingKind.NETWORK_CUT,
            FindingKind.SLOW_DISK,
            FindingKind.FREQUENT_LOGINS,
            FindingKind.LARGE_REQUESTS,
            FindingKind.PACKET_LOSS,
            FindingKind.SLOW_NETWORK,
            FindingKind.MEMBER_STARVED);

    /** The causes that explain failing requests only on the same member. */
    private static final List<FindingKind> OF_OWN_FAILURES =
            List.of(FindingKind.MEMBER_STUCK, FindingKind.MEMBER_CUT_OFF, FindingKind.FULL_QUEUE);

    private Causes() {}

    /** @param sorted the most severe first */
    static List<Finding> related(List<Finding> sorted) {
        List<Finding> findings = joined(sorted);
        return findings.stream().map(finding -> explained(finding, findings)).toList();
    }

    private static List<Finding> joined(List<Finding> sorted) {
        List<Finding.Builder> joined = new ArrayList<>();
        for (Finding finding : sorted) {
            joined.stream()
                    .filter(earlier -> JOINED.contains(kind(finding))
                            && earlier.getKind().equals(finding.getKind())
                            && earlier.getMembersList().equals(finding.getMembersList()))
                    .findAny()
                    .ifPresentOrElse(
                            earlier -> earlier.addAllEvidence(finding.getEvidenceList()),
                            () -> joined.add(finding.toBuilder()));
        }
        return joined.stream().map(Finding.Builder::build).toList();
    }

    /**
     * Adds the likely causes to a symptom. A critical symptom is listed before its less severe causes, so it must point
     * to them.
     */
    private static Finding explained(Finding finding, List<Finding> all) {
        List<Finding> own = all.stream()
                .filter(each -> each.getMembersList().equals(finding.getMembersList()))
                .toList();
        Stream<Finding> causes = switch (kind(finding)) {
            case NO_LEADER -> ofKinds(OF_NO_LEADER, all);
            case FAILING_REQUESTS -> Stream.concat(ofKinds(OF_FAILURES, all), ofKinds(OF_OWN_FAILURES, own));
            case MEMBER_STUCK -> ofKinds(List.of(FindingKind.SLOW_DISK), own);
            case NETWORK_CUT, MEMBER_CUT_OFF ->
                ofKinds(List.of(FindingKind.DIFFERENT_DATA, FindingKind.FAILING_DNS), all)
                        .filter(cause -> finding.getMembersList().containsAll(cause.getMembersList()));
            default -> Stream.empty();
        };
        Finding.Builder explained = finding.toBuilder();
        causes.limit(NAMED_MAX).forEach(cause -> explained.addEvidence("likely cause: " + cause.getSummary()));
        return explained.build();
    }

    /** The findings of the first kind in the list that has any. */
    private static Stream<Finding> ofKinds(List<FindingKind> kinds, List<Finding> all) {
        return kinds.stream()
                .map(kind -> all.stream().filter(each -> kind(each) == kind).toList())
                .filter(found -> !found.isEmpty())
                .limit(1)
                .flatMap(List::stream);
    }

    private static FindingKind kind(Finding finding) {
        return Arrays.stream(FindingKind.values())
                .filter(kind -> kind.text().equals(finding.getKind()))
                .findAny()
                .orElseThrow();
    }
}
