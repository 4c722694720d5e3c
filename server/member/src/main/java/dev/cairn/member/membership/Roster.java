package dev.cairn.member.membership;

import java.util.List;
import java.util.Set;

/**
 * The members of a cluster, and those of them that are under repair. Immutable.
 *
 * @param members the successor of a repaired member has its predecessor's name until it publishes its own
 * @param repairing the IDs of learners that a repair has added and will promote
 * @param vacancies members that a repair has removed, and whose successors it has yet to add
 */
public record Roster(List<Member> members, Set<Long> repairing, List<Member> vacancies) {
    public static Roster of(Cluster cluster) {
        Cluster.View view = cluster.view();
        Member learner = view.members().stream().anyMatch(Member::learner)
                ? RepairIds.awaitingPromotion(cluster.identity().clusterId(), view)
                : null;
        return new Roster(
                view.members().stream()
                        .map(member -> member.equals(learner) ? named(member, view) : member)
                        .toList(),
                learner == null ? Set.of() : Set.of(learner.id()),
                view.replaced().stream()
                        .filter(Replaced::vacant)
                        .map(Replaced::member)
                        .toList());
    }

    private static Member named(Member successor, Cluster.View view) {
        return view.replaced().stream()
                .map(Replaced::member)
                .filter(old -> !successor.started() && old.hasAnyOf(successor.peerUrls()))
                .findAny()
                .map(old -> successor.withAttributes(old.name(), List.of()))
                .orElse(successor);
    }
}
