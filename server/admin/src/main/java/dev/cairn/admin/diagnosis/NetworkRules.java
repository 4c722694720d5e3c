package dev.cairn.admin.diagnosis;

import static dev.cairn.admin.diagnosis.ClusterReports.vitals;

import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.MemberOverview.Obstacle;
import dev.cairn.proto.cairnpb.PeerLink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Findings about the links between members, and about their clocks. Stateless. */
final class NetworkRules {
    private static final long SLOW_MICROS = 150_000;

    /** Such round trips are normal between regions, so they count only while calls fail or are slow. */
    private static final long NOTABLE_MICROS = 25_000;

    // A host counts as losing packets if its retransmissions reach both limits.
    private static final long RESENT_SEGMENTS_MIN = 20;
    private static final long RESENT_PERCENT_MIN = 2;

    /** The number of lost contacts in ten minutes that raises a finding. A restart causes one. */
    private static final long LOSSES_MIN = 3;

    /**
     * The clock difference that raises a finding. It must exceed the time between two members' reports. The members'
     * own probes find smaller differences, and log them.
     */
    private static final long CLOCK_MILLIS_MIN = 5000;

    private record Direction(MemberOverview from, PeerLink link) {}

    private NetworkRules() {}

    static List<Finding.Builder> findings(ClusterReports cluster, boolean clientsSuffer) {
        List<Finding.Builder> findings = new ArrayList<>();
        List<MemberOverview> members = cluster.members();
        for (int i = 0; i < members.size(); i++) {
            for (MemberOverview other : members.subList(i + 1, members.size())) {
                MemberOverview one = members.get(i);
                List<Direction> both = new ArrayList<>(directions(one, other));
                both.addAll(directions(other, one));
                String pair = Texts.name(one) + " and " + Texts.name(other);
                List<Finding.Builder> ofPair = new ArrayList<>();
                if (cluster.runs(one) && cluster.runs(other)) {
                    ofPair.add(FindingKind.NETWORK_CUT
                            .finding(Severity.WARNING, "The network between " + pair + " is cut")
                            .addAllEvidence(facts(
                                    both,
                                    link -> isCut(cluster, link),
                                    link -> (link.getActive() ? " cannot open new connections to " : " cannot reach ")
                                            + cluster.name(link.getMember()) + ", which runs"
                                            + (link.getError().isEmpty() ? "" : ": " + link.getError()))));
                }
                // The average of the probes includes their waits for name servers.
                boolean slowNames = NameRules.isSlow(one) || NameRules.isSlow(other);
                List<Direction> timed = both.stream()
                        .filter(each -> isPrompt(one) && isPrompt(other))
                        .filter(each -> !slowNames || each.link().getShortestTripMicros() > 0)
                        .toList();
                ofPair.add(FindingKind.SLOW_NETWORK
                        .finding(Severity.WARNING, "The network between " + pair + " is slow")
                        .addAllEvidence(slowness(timed, clientsSuffer)));
                ofPair.add(FindingKind.UNSTABLE_CONTACT
                        .finding(Severity.WARNING, "The contact between " + pair + " breaks again and again")
                        .addAllEvidence(facts(
                                both,
                                link -> link.getLosses() >= LOSSES_MIN,
                                link -> " has lost it " + link.getLosses() + " times in ten minutes"
                                        + lastStart(link.getMember() == one.getId() ? one : other))));
                ofPair.stream()
                        .filter(finding -> finding.getEvidenceCount() > 0)
                        .forEach(finding ->
                                findings.add(finding.addMembers(one.getId()).addMembers(other.getId())));
            }
        }
        // Retransmissions include those of other processes on the host, so report them only to explain other findings.
        if (clientsSuffer || !findings.isEmpty()) {
            cluster.membersThat(NetworkRules::losesPackets).forEach(member -> findings.add(packetLoss(member)));
        }
        findings.addAll(clocks(cluster));
        return findings;
    }

    /** Whether the link is broken, and no other finding has the reason. */
    private static boolean isCut(ClusterReports cluster, PeerLink link) {
        return ClusterReports.isBroken(link)
                && cluster.member(link.getMember())
                        .filter(to -> to.getObstacle() == Obstacle.NONE)
                        .filter(to -> cluster.linksTo(to).noneMatch(PeerLink::getMoved))
                        .isPresent();
    }

    /** A round trip includes the time that both members take to handle it, so only prompt ones measure the network. */
    private static boolean isPrompt(MemberOverview member) {
        return !member.getTimedOut() && !ResourceRules.isStarved(member);
    }

    /**
     * The evidence for a slow network. Both members measure the same route, so if either finds it fast, the network is
     * not at fault.
     */
    private static List<String> slowness(List<Direction> both, boolean clientsSuffer) {
        long slowMicros = clientsSuffer ? NOTABLE_MICROS : SLOW_MICROS;
        List<Direction> measured = both.stream()
                .filter(each -> each.link().getActive() && roundTripMicros(each.link()) > 0)
                .toList();
        return measured.stream().allMatch(each -> roundTripMicros(each.link()) >= slowMicros)
                ? facts(
                        measured,
                        link -> true,
                        link -> " measures round trips of " + roundTripMicros(link) / 1000 + " ms")
                : List.of();
    }

    /**
     * The round trip of a link; 0 if it is unknown. The average also includes waits for a CPU, even long after they have
     * ended, so it counts only if no trip has finished in time for the report.
     */
    private static long roundTripMicros(PeerLink link) {
        return link.getShortestTripMicros() > 0 ? link.getShortestTripMicros() : link.getRoundTripMicros();
    }

    private static String lastStart(MemberOverview member) {
        Duration uptime = Duration.ofMillis(vitals(member).getUptimeMillis());
        return uptime.isZero() || uptime.toSeconds() >= Windows.LONG_SECONDS
                ? ""
                : "; " + Texts.name(member) + " last started " + Texts.duration(uptime) + " ago";
    }

    private static boolean losesPackets(MemberOverview member) {
        long resent = vitals(member).getResentSegments();
        return resent >= RESENT_SEGMENTS_MIN
                && 100 * resent >= RESENT_PERCENT_MIN * vitals(member).getSentSegments();
    }

    private static Finding.Builder packetLoss(MemberOverview member) {
        return FindingKind.PACKET_LOSS
                .finding(Severity.WARNING, "The network of " + Texts.name(member) + " loses packets")
                .addMembers(member.getId())
                .addEvidence("in the last seconds, its host has retransmitted "
                        + vitals(member).getResentSegments() + " of "
                        + vitals(member).getSentSegments() + " TCP segments");
    }

    private static List<Direction> directions(MemberOverview from, MemberOverview to) {
        return vitals(from).getLinksList().stream()
                .filter(link -> link.getMember() == to.getId())
                .map(link -> new Direction(from, link))
                .toList();
    }

    private static List<String> facts(List<Direction> all, Predicate<PeerLink> bad, Function<PeerLink, String> text) {
        return all.stream()
                .filter(each -> bad.test(each.link()))
                .map(each -> Texts.name(each.from()) + text.apply(each.link()))
                .toList();
    }

    private static List<Finding.Builder> clocks(ClusterReports cluster) {
        List<MemberOverview> byTime = cluster.members().stream()
                .filter(member -> member.getReport().hasVitals())
                .sorted(Comparator.comparingLong(member -> vitals(member).getTimeMillis()))
                .toList();
        List<Finding.Builder> findings = new ArrayList<>();
        for (MemberOverview member : byTime) {
            MemberOverview median = byTime.get((byTime.size() - 1) / 2);
            long ahead = vitals(member).getTimeMillis() - vitals(median).getTimeMillis();
            if (Math.abs(ahead) >= CLOCK_MILLIS_MIN) {
                findings.add(FindingKind.CLOCK_DRIFT
                        .finding(Severity.WARNING, "The clock of " + Texts.name(member) + " differs")
                        .addMembers(member.getId())
                        .addEvidence("it is " + Texts.duration(Duration.ofMillis(Math.abs(ahead)))
                                + (ahead > 0 ? " ahead of" : " behind") + " that of " + Texts.name(median)));
            }
        }
        return findings;
    }
}
