package dev.cairn.simulation;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.range.StoreResponse;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stands for {@code etcdutl member trim --if-running}: declares the intended members, and removes the others, one at a
 * time. Learners go first, and then the voters that are down. A voter goes only while all that stay serve, and are a
 * quorum.
 */
final class SimTrim {
    private final Simulation simulation;
    private final World world;
    private final List<String> keptUrls;

    /** The process whose response to a removal is awaited; null if there is none. */
    private @Nullable SimProcess asked;

    private boolean hasDeclared;

    SimTrim(Simulation simulation, World world, List<String> keptUrls) {
        this.simulation = simulation;
        this.world = world;
        this.keptUrls = keptUrls;
    }

    /** Takes one step, unless the last one still awaits its response. Returns true if nothing is left to do. */
    boolean step() {
        if (asked != null && asked.isAlive()) {
            return false;
        }
        SimProcess leader = simulation.anyLeader();
        if (leader == null || !leader.member().serves() || !hasQuorum(leader, voters(leader))) {
            return !world.clusters().hasServed();
        }
        if (!hasDeclared) {
            declare(leader);
            return false;
        }
        Member leaving = leader.cluster.view().members().stream()
                .filter(member -> !member.hasAnyOf(keptUrls))
                .min(Comparator.comparing((Member member) -> !member.learner())
                        .thenComparing(member -> serves(leader, member)))
                .orElse(null);
        if (leaving == null) {
            // The real command reads the members linearizably.
            return leader.apply.appliedIndex() >= world.clusters().serving().committedIndex();
        }
        if (leaving.learner()) {
            remove(leader, leaving);
        } else if (mayLeave(leader, leaving)) {
            if (keptUrls.contains(leader.member().url())) {
                remove(leader, leaving);
            } else {
                leader.transferLeadership(kept(leader).get(0).id());
            }
        }
        return false;
    }

    private void declare(SimProcess leader) {
        if (kept(leader).isEmpty()) {
            return;
        }
        world.scheduler().note("trim declares " + keptUrls);
        asked = leader;
        Completion<StoreResponse> then = Completion.of(
                result -> {
                    asked = null;
                    hasDeclared = true;
                },
                error -> asked = null);
        leader.core.replication().internalProposer().propose(new IntendedMembers(keptUrls).proposal(), then);
    }

    private boolean mayLeave(SimProcess leader, Member voter) {
        List<Member> kept = kept(leader);
        List<Member> left =
                voters(leader).stream().filter(other -> !other.equals(voter)).toList();
        return kept.size() == keptUrls.size()
                && kept.stream().allMatch(member -> serves(leader, member))
                && hasQuorum(leader, left);
    }

    private List<Member> kept(SimProcess leader) {
        return voters(leader).stream()
                .filter(member -> member.hasAnyOf(keptUrls))
                .toList();
    }

    private static List<Member> voters(SimProcess leader) {
        return leader.cluster.view().voters();
    }

    private boolean hasQuorum(SimProcess leader, List<Member> voters) {
        return voters.stream().filter(voter -> serves(leader, voter)).count() > voters.size() / 2;
    }

    private boolean serves(SimProcess leader, Member member) {
        SimMember machine = simulation.machineOf(member.id());
        SimProcess process = machine == null ? null : machine.process();
        return process != null
                && process.member().serves()
                && process.isAwake()
                && process.status.term() == leader.status.term()
                && world.network().isConnected(leader.member().id(), member.id());
    }

    private void remove(SimProcess leader, Member member) {
        world.scheduler().note("trim removes " + member.peerUrls());
        asked = leader;
        Consumer<Cluster.View> removed = members -> {
            asked = null;
            world.clusters().acknowledgesRemoval(member.id());
        };
        // The strict check reads the real clock, so it is off. The rules above are stricter.
        PeerActivity peers = leader.core.replication().peers();
        Clock clock = Clock.fixed(Instant.EPOCH, ZoneOffset.UTC);
        new Reconfiguration(leader.cluster, leader.control, leader.reads, 1, false, peers, clock, error -> {})
                .remove(member.id(), Completion.of(removed, error -> asked = null));
    }
}
