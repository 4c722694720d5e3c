package dev.cairn.member.membership;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Derives the IDs of the members that repairs add. A voter that joins by itself counts as a repair. Stateless.
 *
 * <p>The n-th repair of a voter in a cluster always gets the same ID, and a peer proposes that ID only after the
 * learner of the previous repair has been promoted or removed. So at most one such learner exists, without any lock.
 *
 * <p>For example, peers A and B begin to repair two different voters at the same moment, after three earlier repairs.
 * Both propose a learner with the ID of the fourth repair. Every member, even one that runs etcd, applies the first
 * proposal and refuses the second, because the ID exists by then.
 */
public final class RepairIds {
    private RepairIds() {}

    /** Whether this member is a learner that a repair has added in place of a voter. */
    public static boolean awaitsPromotion(Cluster cluster, long memberId) {
        Member learner = awaitingPromotion(cluster.identity().clusterId(), cluster.view());
        return learner != null && learner.id() == memberId;
    }

    /** The learner that a repair has added in place of a voter; null if there is none. */
    public static @Nullable Member awaitingPromotion(long clusterId, Cluster.View view) {
        int repairs = repairs(clusterId, view);
        Member last = repairs == 0 ? null : view.member(id(clusterId, repairs - 1));
        return last != null && last.learner() ? last : null;
    }

    /** The ID of the next learner that replaces a voter. */
    public static long forVoter(long clusterId, Cluster.View view) {
        return id(clusterId, repairs(clusterId, view));
    }

    /** The ID of a replica that joins. It differs from that of every replica that was removed from these URLs. */
    public static long forReplica(List<String> peerUrls, Cluster.View view) {
        return MemberIdentity.memberId(
                peerUrls, "replica after " + view.removed().size() + " removals");
    }

    /** The ID of the successor of a member that stays a learner. */
    public static long forLearner(long predecessorId) {
        return MemberIdentity.memberId(List.of(), "successor of " + MemberIdentity.hex(predecessorId));
    }

    private static int repairs(long clusterId, Cluster.View view) {
        for (int count = 0; ; count++) {
            long id = id(clusterId, count);
            if (view.member(id) == null && !view.removed().contains(id)) {
                return count;
            }
        }
    }

    private static long id(long clusterId, int repair) {
        return MemberIdentity.memberId(List.of(), "repair " + repair + " of " + MemberIdentity.hex(clusterId));
    }
}
