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

    /** The members whose removal was acknowledged to an operator. */
    private final Set<Long> acknowledged = new TreeSet<>();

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

    void acknowledgesRemoval(long member) {
        acknowledged.add(member);
    }

    /** Whether a member has applied the removal of this one, but none has acknowledged it. */
    boolean isHalfRemoved(long member) {
        return serving().isRemoved(member) && !acknowledged.contains(member);
    }

    /** Called when a member has applied an entry. */
    void applied(SimProcess process, long index) {
        long clusterId = process.cluster.identity().clusterId();
        invariants(clusterId).sees(index, process.cluster.view());
        if (unrelated.contains(clusterId) && process.cluster.view().members().size() > 1) {
            throw new AssertionError("the unrelated cluster has added a member: "
                    + process.cluster.view().members());
        }
    }
}
