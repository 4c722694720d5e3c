package dev.cairn.simulation;

import dev.cairn.member.membership.MemberIdentity;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The models of the clusters of a run, by cluster ID. Most runs have one cluster. With {@code --auto-join}, members
 * whose list is outdated may write the first entries of another one, and an unrelated cluster runs nearby. Apart from
 * that unrelated one, only one cluster may ever serve.
 */
final class Clusters {
    private final LongSupplier now;
    private final KeyJournal journal;
    private final Map<Long, ClusterInvariants> invariants = new TreeMap<>();
    private final Map<Long, StateModel> models = new TreeMap<>();
    private final Set<Long> unrelated = new TreeSet<>();

    /** By member ID: the removals that this member has ever applied. */
    private final Map<Long, Set<Long>> removalsApplied = new TreeMap<>();

    private @Nullable Long serving;

    Clusters(LongSupplier now, KeyJournal journal) {
        this.now = now;
        this.journal = journal;
    }

    ClusterInvariants invariants(long clusterId) {
        return invariants.computeIfAbsent(clusterId, id -> new ClusterInvariants(now));
    }

    StateModel model(long clusterId) {
        return models.computeIfAbsent(clusterId, id -> new StateModel(journal));
    }

    /** The invariants of the cluster that serves the clients. They have seen nothing until one does. */
    ClusterInvariants serving() {
        return invariants(serving == null ? 0 : serving);
    }

    boolean hasServed() {
        return serving != null;
    }

    /** Whether a cluster other than this one has served. */
    boolean isSuperseded(long clusterId) {
        return serving != null && serving != clusterId;
    }

    /** The member has lost its disk. */
    void forgets(long member) {
        invariants.values().forEach(cluster -> cluster.forgets(member));
    }

    /** This cluster has one member, which no list names. */
    void addUnrelated(long clusterId) {
        unrelated.add(clusterId);
    }

    /** Called when a member of this cluster begins to serve, or when the flags leave no doubt which cluster will. */
    void serves(long clusterId) {
        if (unrelated.contains(clusterId)) {
            return;
        }
        if (serving != null && serving != clusterId) {
            throw new AssertionError(
                    "two clusters serve: " + MemberIdentity.hex(serving) + " and " + MemberIdentity.hex(clusterId));
        }
        serving = clusterId;
    }

    /** Whether another member has applied the removal of this voter, and the given member never has. */
    boolean isRemovedUnknownTo(long voter, long member) {
        return serving().isRemoved(voter)
                && !removalsApplied.getOrDefault(member, Set.of()).contains(voter);
    }

    /** Called when a member has applied an entry. */
    void applied(SimProcess process) {
        long clusterId = process.cluster.identity().clusterId();
        invariants(clusterId).sees(process.cluster.view());
        removalsApplied
                .computeIfAbsent(process.member().id(), id -> new TreeSet<>())
                .addAll(process.cluster.view().removed());
        if (unrelated.contains(clusterId) && process.cluster.view().members().size() > 1) {
            throw new AssertionError("the unrelated cluster has added a member: "
                    + process.cluster.view().members());
        }
    }
}
