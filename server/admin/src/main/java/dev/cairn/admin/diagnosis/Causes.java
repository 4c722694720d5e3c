package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.FindingKind.DIFFERENT_DATA;
import static dev.cairn.admin.diagnosis.FindingKind.DIFFERENT_MEMBERSHIPS;
import static dev.cairn.admin.diagnosis.FindingKind.FAILING_DNS;
import static dev.cairn.admin.diagnosis.FindingKind.FAST_GROWTH;
import static dev.cairn.admin.diagnosis.FindingKind.FEW_DESCRIPTORS;
import static dev.cairn.admin.diagnosis.FindingKind.FREQUENT_LOGINS;
import static dev.cairn.admin.diagnosis.FindingKind.FULL_QUEUE;
import static dev.cairn.admin.diagnosis.FindingKind.LARGE_REQUESTS;
import static dev.cairn.admin.diagnosis.FindingKind.LOST_DIRECTORY;
import static dev.cairn.admin.diagnosis.FindingKind.LOW_SPACE;
import static dev.cairn.admin.diagnosis.FindingKind.MEMBER_CUT_OFF;
import static dev.cairn.admin.diagnosis.FindingKind.MEMBER_DAMAGED;
import static dev.cairn.admin.diagnosis.FindingKind.MEMBER_STARVED;
import static dev.cairn.admin.diagnosis.FindingKind.MEMBER_STUCK;
import static dev.cairn.admin.diagnosis.FindingKind.NETWORK_CUT;
import static dev.cairn.admin.diagnosis.FindingKind.NOSPACE;
import static dev.cairn.admin.diagnosis.FindingKind.NO_LEADER;
import static dev.cairn.admin.diagnosis.FindingKind.PACKET_LOSS;
import static dev.cairn.admin.diagnosis.FindingKind.REFUSED_CERTIFICATE;
import static dev.cairn.admin.diagnosis.FindingKind.SLOW_DISK;
import static dev.cairn.admin.diagnosis.FindingKind.SLOW_NETWORK;
import static dev.cairn.admin.diagnosis.FindingKind.SPLIT_CLUSTER;

import dev.cairn.proto.cairnpb.Finding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Relates the findings of all rules, so that one cause gives one finding, and comes first. A cause takes the evidence
 * and the severity of its effects. Stateless.
 */
final class Causes {
    /** The kinds that several members or rules can report. Such findings about the same members are joined. */
    private static final Set<FindingKind> JOINED =
            Set.of(FEW_DESCRIPTORS, MEMBER_DAMAGED, MEMBER_STUCK, LOST_DIRECTORY);

    /** These are about the cluster, whichever members report them. */
    private static final Set<FindingKind> JOINED_FOR_ALL = Set.of(FindingKind.STALE_BACKUPS, FindingKind.HISTORY_CUT);

    /** What keeps a cluster from having a leader, the most specific first. */
    private static final List<FindingKind> OF_NO_LEADER = List.of(
            DIFFERENT_DATA,
            SPLIT_CLUSTER,
            DIFFERENT_MEMBERSHIPS,
            FAILING_DNS,
            REFUSED_CERTIFICATE,
            NETWORK_CUT,
            SLOW_DISK,
            PACKET_LOSS,
            SLOW_NETWORK,
            MEMBER_STARVED);

    /** What makes requests fail or slow on any member. */
    private static final List<FindingKind> OF_FAILURES = List.of(
            NO_LEADER,
            NETWORK_CUT,
            SLOW_DISK,
            FREQUENT_LOGINS,
            LARGE_REQUESTS,
            PACKET_LOSS,
            SLOW_NETWORK,
            MEMBER_STARVED);

    /** The most severe first, and causes before their effects. */
    static final Comparator<Finding> ORDER = Comparator.comparing(Finding::getSeverity, Comparator.reverseOrder())
            .thenComparingInt(Causes::rank);

    private Causes() {}

    /** @param sorted the most severe first. They may have been related before, by the member that has found them. */
    static List<Finding> related(List<Finding> sorted) {
        if (sorted.stream().anyMatch(finding -> rank(finding) < 0)) {
            return sorted;
        }
        List<Finding.Builder> findings = joined(sorted);
        // Effects come after their causes in the enum, so this passes a chain of them on to its first cause.
        findings.sort(Comparator.comparing(FindingKind::of, Comparator.reverseOrder()));
        for (Iterator<Finding.Builder> effects = findings.iterator(); effects.hasNext(); ) {
            Finding.Builder effect = effects.next();
            if (FindingKind.of(effect) != NO_LEADER) {
                causesOf(effect, findings).findFirst().ifPresent(cause -> {
                    absorb(cause, effect);
                    effects.remove();
                });
            }
        }

        // A missing leader stays a finding of its own, because it has the state of the quorum.
        findings.stream()
                .filter(each -> FindingKind.of(each) == NO_LEADER)
                .forEach(effect -> causesOf(effect, findings).forEach(cause -> {
                    addOnce(effect, "likely cause: " + cause.getSummary());
                    cause.setSeverity(effect.getSeverity());
                }));
        return findings.stream().map(Finding.Builder::build).sorted(ORDER).toList();
    }

    /** A missing leader follows all that can cause it. A kind of a later release comes first. */
    private static int rank(Finding finding) {
        return Arrays.stream(FindingKind.values())
                .filter(kind -> kind.text().equals(finding.getKind()))
                .mapToInt(kind -> OF_NO_LEADER.contains(kind) && finding.getSeverity() == Finding.Severity.CRITICAL
                        ? Math.min(2 * kind.ordinal(), 2 * NO_LEADER.ordinal() - 1)
                        : 2 * kind.ordinal())
                .findAny()
                .orElse(-1);
    }

    private static List<Finding.Builder> joined(List<Finding> sorted) {
        List<Finding.Builder> joined = new ArrayList<>();
        for (Finding finding : sorted) {
            joined.stream()
                    .filter(earlier -> earlier.getKind().equals(finding.getKind()))
                    .filter(earlier -> JOINED_FOR_ALL.contains(FindingKind.of(finding))
                            || (JOINED.contains(FindingKind.of(finding))
                                    && earlier.getMembersList().equals(finding.getMembersList())))
                    .findAny()
                    .ifPresentOrElse(earlier -> join(earlier, finding), () -> joined.add(finding.toBuilder()));
        }
        return joined;
    }

    private static void join(Finding.Builder earlier, Finding later) {
        later.getEvidenceList().forEach(line -> addOnce(earlier, line));
        later.getMembersList().stream()
                .filter(id -> !earlier.getMembersList().contains(id))
                .forEach(earlier::addMembers);
    }

    private static void addOnce(Finding.Builder finding, String evidence) {
        if (!finding.getEvidenceList().contains(evidence)) {
            finding.addEvidence(evidence);
        }
    }

    /** The findings of the most specific kind that explains the effect. A notice explains only a missing leader. */
    private static Stream<Finding.Builder> causesOf(Finding.Builder effect, List<Finding.Builder> findings) {
        List<Finding.Builder> all = findings.stream()
                .filter(each -> each.getSeverity() != Finding.Severity.NOTICE)
                .toList();
        List<Finding.Builder> own = all.stream()
                .filter(each -> !Collections.disjoint(each.getMembersList(), effect.getMembersList()))
                .toList();
        return switch (FindingKind.of(effect)) {
            // The slowness of the members that run is not what keeps a majority from responding.
            case NO_LEADER ->
                ofKinds(
                        effect.getSummary().equals(MemberRules.QUORUM_LOST)
                                ? OF_NO_LEADER.subList(0, OF_NO_LEADER.indexOf(SLOW_DISK))
                                : OF_NO_LEADER,
                        findings);
            case FAILING_REQUESTS, SLOW_REQUESTS ->
                Stream.concat(
                        ofKinds(List.of(MEMBER_STUCK, MEMBER_CUT_OFF, FULL_QUEUE), own), ofKinds(OF_FAILURES, all));
            case MEMBER_DOWN -> ofKinds(List.of(LOST_DIRECTORY), own);
            case MEMBER_STUCK -> ofKinds(List.of(SLOW_DISK), own);
            case MEMBER_BEHIND -> ofKinds(List.of(NETWORK_CUT, SLOW_DISK, MEMBER_STUCK), own);
            case NETWORK_CUT ->
                Stream.concat(
                        ofKinds(List.of(DIFFERENT_DATA, FAILING_DNS, REFUSED_CERTIFICATE, LOST_DIRECTORY), own),
                        own.stream().filter(IncidentRules::isOfPeerHandshakes));
            case FAILING_TLS ->
                IncidentRules.isOfPeerHandshakes(effect) ? ofKinds(List.of(REFUSED_CERTIFICATE), all) : Stream.empty();
            case HISTORY_CUT -> ofKinds(List.of(NOSPACE), all);
            case MEMBER_CUT_OFF ->
                ofKinds(List.of(DIFFERENT_DATA, FAILING_DNS, REFUSED_CERTIFICATE, LOST_DIRECTORY, NETWORK_CUT), own);
            case NO_COMPACTION -> ofKinds(List.of(NOSPACE, LOW_SPACE, FAST_GROWTH), all);
            default -> Stream.empty();
        };
    }

    private static void absorb(Finding.Builder cause, Finding.Builder effect) {
        cause.setSeverity(Collections.max(List.of(cause.getSeverity(), effect.getSeverity())))
                .addEvidence("effect: " + effect.getSummary()
                        + (effect.getEvidenceCount() == 0 ? "" : ": " + effect.getEvidence(0)));
        effect.getEvidenceList().stream()
                .filter(line -> line.startsWith("effect: "))
                .forEach(cause::addEvidence);
    }

    /** The findings of the first kind in the list that has any. */
    private static Stream<Finding.Builder> ofKinds(List<FindingKind> kinds, List<Finding.Builder> all) {
        return kinds.stream()
                .map(kind -> all.stream()
                        .filter(each -> FindingKind.of(each) == kind)
                        .toList())
                .filter(found -> !found.isEmpty())
                .limit(1)
                .flatMap(List::stream);
    }
}
