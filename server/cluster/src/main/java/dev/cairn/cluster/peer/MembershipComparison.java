package dev.cairn.cluster.peer;

import dev.cairn.proto.cairnpb.ListedMember;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds out whether members list different members although they are up to date. It uses only requests that etcd
 * serves too. Thread-safe.
 *
 * <p>If the lists differ, each member is asked twice more, each time after a linearizable read. A member's last list is
 * then at least as new as any list of the round before. So if two members both repeat their lists, neither lag nor a
 * change of the membership explains a difference between them.
 */
final class MembershipComparison {
    /**
     * Provides the lists. A call ends in bounded time, and its result is empty if the member does not tell its list.
     */
    interface Source {
        /** @param upToDate whether the member must first apply all that is committed */
        Optional<List<ListedMember>> listOf(long member, boolean upToDate);
    }

    private final Source source;

    MembershipComparison(Source source) {
        this.source = source;
    }

    /** The repeated lists by the IDs of those who tell them; empty unless they differ. */
    Map<Long, List<ListedMember>> differences(Collection<Long> members) {
        Map<Long, List<ListedMember>> glance = round(members, false);
        Map<Long, List<ListedMember>> first = round(glance.keySet(), true);
        Map<Long, List<ListedMember>> repeated = new HashMap<>(round(first.keySet(), true));
        repeated.entrySet().retainAll(first.entrySet());
        return ifDifferent(repeated);
    }

    private Map<Long, List<ListedMember>> round(Collection<Long> members, boolean upToDate) {
        return ifDifferent(
                Concurrently.map(
                                members,
                                member -> source.listOf(member, upToDate).map(list -> Map.entry(member, list)))
                        .stream()
                        .flatMap(Optional::stream)
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    private static Map<Long, List<ListedMember>> ifDifferent(Map<Long, List<ListedMember>> lists) {
        return Set.copyOf(lists.values()).size() > 1 ? lists : Map.of();
    }
}
