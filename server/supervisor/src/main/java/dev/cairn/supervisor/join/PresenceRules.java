package dev.cairn.supervisor.join;

import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.supervisor.join.PresenceRound.Outcome;
import dev.cairn.supervisor.join.PresenceRound.Verdict;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Presence.Kind;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Concludes from the answers of a {@link PresenceRound} whether a member bootstraps a cluster, joins one, or waits.
 * Immutable.
 *
 * <p>The first row that applies counts.
 *
 * <pre>
 * the peers                                                                   verdict
 * none runs; all listed ones are empty, and consent to this member's plan     BOOTSTRAP
 * none runs                                                                   WAIT
 * they run several clusters, and not exactly one of these has a leader        WAIT
 * their cluster has an unused ID for this member; it is the planned cluster   BOOTSTRAP
 * their cluster has an unused ID for this member                              JOIN
 * their cluster has a leader                                                  ASK
 * otherwise                                                                   WAIT
 * </pre>
 *
 * <p><b>No second cluster.</b> A member bootstraps only if no listed peer is silent, and a peer that has bootstrapped
 * never reports that it is empty again. So while one listed member keeps its data, nobody bootstraps another cluster.
 * Members that bootstrap at the same time have confirmed to each other that they have the same plan, so they write the
 * same log. A member that has consented and then restarts with a shorter list keeps asking the peers that may have
 * bootstrapped on its answer ({@link BootstrapPlan#after}).
 *
 * <p><b>No forgotten vote.</b> An ID is <i>unused</i> if every member of the cluster has answered, and none has seen it
 * publish or knows a directory for it. A member stores a peer's directory ID before it counts that peer's vote or
 * acknowledgement. So nobody relies on anything that an earlier process has promised under an unused ID. In any doubt
 * the member asks, and a quorum gives it a new ID.
 */
final class PresenceRules {
    private final BootstrapPlan plan;

    /** The answers by the URL that was asked, including those of members that do not have this URL. */
    private final Map<String, Presence> answers;

    private final List<Presence> running;

    PresenceRules(BootstrapPlan plan, Map<String, Presence> answers) {
        this.plan = plan;
        this.answers = new TreeMap<>(answers);
        running = this.answers.keySet().stream()
                .map(url -> Presence.at(url, answers))
                .filter(presence -> presence != null && presence.kind() == Kind.RUNS)
                .toList();
    }

    /** The URLs of the listed members, and of the members that running peers have reported. */
    List<String> peerUrls() {
        return peers(running).flatMap(peer -> peer.peerUrls().stream()).toList();
    }

    Outcome outcome() {
        if (running.isEmpty()) {
            Refusal refusal = refusalToBootstrap();
            return refusal == null ? bootstrap() : postpone(refusal);
        }
        List<Presence> led = running.stream().filter(Presence::hasLeader).toList();
        List<Presence> candidates = led.isEmpty() ? running : led;
        Presence reporter = candidates.stream()
                .filter(peer -> !peer.members().isEmpty())
                .findFirst()
                .orElse(candidates.getFirst());
        long clusterId = reporter.clusterId();
        if (candidates.stream().anyMatch(other -> other.clusterId() != clusterId)) {
            return postpone(Obstacle.SEVERAL_CLUSTERS.with());
        }
        Member unused = unusedId(reporter);
        if (unused != null) {
            boolean isPlanned =
                    clusterId == plan.clusterId() && unused.id() == plan.self().id();
            return isPlanned && plan.allowed()
                    ? bootstrap()
                    : outcome(Verdict.JOIN, new MemberIdentity(clusterId, unused.id()), reporter.members());
        }
        return reporter.hasLeader()
                ? outcome(Verdict.ASK, new MemberIdentity(clusterId, 0), reporter.members())
                : postpone(Obstacle.CLUSTER_WITHOUT_LEADER.with(MemberIdentity.hex(clusterId)));
    }

    private @Nullable Refusal refusalToBootstrap() {
        if (!plan.allowed()) {
            return Obstacle.BOOTSTRAPS_NO_CLUSTER.with();
        }
        return peers(List.of())
                .map(this::refusalToBootstrapWith)
                .filter(Objects::nonNull)
                .min(Comparator.comparingInt(PresenceRules::rank))
                .orElse(null);
    }

    /**
     * Different lists come first, because a peer that only one of them names may never answer. An undecided peer comes
     * last, so that this refusal means that all peers are empty.
     */
    private static int rank(Refusal refusal) {
        return switch (refusal.obstacle()) {
            case LISTS_DIFFER -> 0;
            case PEER_HAS_DATA -> 1;
            case PEER_IS_UNDECIDED -> 3;
            default -> 2;
        };
    }

    private @Nullable Refusal refusalToBootstrapWith(Member peer) {
        String label = peer.name() + " (" + String.join(",", peer.peerUrls()) + ")";
        Presence answer = answerOf(peer);
        if (answer == null && peer.learner()) {
            return null;
        }
        if (answer == null) {
            return peer.peerUrls().stream()
                    .map(answers::get)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .map(other -> Obstacle.ANSWERED_BY_OTHER.with(label, String.join(",", other.peerUrls())))
                    .orElse((plan.formerPeers().contains(peer)
                                    ? Obstacle.FORMER_PEER_IS_SILENT
                                    : Obstacle.PEER_IS_SILENT)
                            .with(label));
        }
        if (answer.hasData()) {
            return Obstacle.PEER_HAS_DATA.with(label);
        }
        if (plan.formerPeers().contains(peer)) {
            return null;
        }
        if (answer.clusterId() == 0) {
            return Obstacle.PEER_BOOTSTRAPS_NO_CLUSTER.with(label);
        }
        if (answer.clusterId() != plan.clusterId()) {
            return Obstacle.LISTS_DIFFER.with(label);
        }
        return answer.kind() == Kind.EMPTY ? null : Obstacle.PEER_IS_UNDECIDED.with(label);
    }

    /** The member at this member's URLs, if the answers prove that its ID is unused; otherwise null. */
    private @Nullable Member unusedId(Presence reporter) {
        Member own = reporter.members().stream()
                .filter(member -> member.hasAnyOf(plan.self().peerUrls()))
                .findFirst()
                .orElse(null);
        if (own == null) {
            return null;
        }
        List<Presence> cluster = running.stream()
                .filter(presence -> presence.clusterId() == reporter.clusterId())
                .toList();
        boolean allAnswer = peers(cluster)
                .map(this::answerOf)
                .allMatch(answer -> answer != null && !(answer.kind() == Kind.STOPPED && mayHaveMet(answer, own.id())));
        return allAnswer && cluster.stream().allMatch(presence -> awaits(presence, own.id())) ? own : null;
    }

    /** Whether the peer has never heard from this member, and expects it unless its own log is still empty. */
    private static boolean awaits(Presence peer, long memberId) {
        boolean expects = peer.members().stream().anyMatch(member -> member.id() == memberId);
        return !mayHaveMet(peer, memberId) && (expects || peer.members().isEmpty());
    }

    /** The members of a stopped peer may be outdated, so without directory IDs it may have met anybody. */
    private static boolean mayHaveMet(Presence peer, long memberId) {
        DirectoryIds known = DirectoryIds.parse(peer.directoryIds());
        return (known == null ? peer.kind() == Kind.STOPPED : known.knows(memberId))
                || peer.members().stream().anyMatch(member -> member.id() == memberId && member.published());
    }

    /** The listed members and those that these peers have reported, except for this member. */
    private Stream<Member> peers(List<Presence> reporters) {
        // Former peers are asked for a cluster. Once one is found, its own members tell what they know.
        Stream<Member> others = reporters.isEmpty()
                ? plan.formerPeers().stream()
                : reporters.stream().flatMap(peer -> peer.members().stream());
        return Stream.concat(plan.members().stream(), others)
                .filter(member -> !member.hasAnyOf(plan.self().peerUrls()));
    }

    private @Nullable Presence answerOf(Member peer) {
        return peer.peerUrls().stream()
                .map(url -> Presence.at(url, answers))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private Outcome bootstrap() {
        return outcome(
                Verdict.BOOTSTRAP,
                new MemberIdentity(plan.clusterId(), plan.self().id()),
                plan.members());
    }

    private Outcome outcome(Verdict verdict, MemberIdentity identity, List<Member> members) {
        return new Outcome(verdict, identity, members, Refusal.NONE, !running.isEmpty());
    }

    private Outcome postpone(Refusal refusal) {
        return new Outcome(Verdict.WAIT, RepairRecord.NONE.identity(), List.of(), refusal, !running.isEmpty());
    }
}
