package dev.cairn.member.membership;

import com.google.protobuf.ByteString;
import dev.cairn.member.entry.EntryFields;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.raft.message.ConfChangeType;

/**
 * The settings of a member on which the effect of an entry depends. They may differ between members, so the member that
 * proposes an entry writes its own into it, in places that etcd ignores. Immutable.
 *
 * <pre>
 * addition of a learner   the JSON of the context has the key "maxLearners"
 * grant of a lease        the TTL is raised to the minimum, and the empty field 30004 of the request says so
 * </pre>
 *
 * <p>The entries of etcd and of earlier builds lack these marks. Their proposers expect each member to use its own
 * settings, so a member does that for them.
 *
 * @param learnersMax the most learners that the cluster may have
 * @param leaseTtlSecondsMin the shortest TTL that is granted
 */
public record EntrySettings(int learnersMax, long leaseTtlSecondsMin) {
    /** Writes the settings that concern a request into it. */
    public void writeInto(InternalRaftRequest.Builder request) {
        if (request.hasLeaseGrant()) {
            LeaseGrantRequest grant = request.getLeaseGrant();
            if (grant.getTTL() < leaseTtlSecondsMin) {
                request.setLeaseGrant(grant.toBuilder().setTTL(leaseTtlSecondsMin));
            }
            EntryFields.mark(request, EntryFields.FINAL_TTL);
        }
    }

    /** Returns the context of a configuration change, with the settings that concern it. */
    public ByteString writeInto(ConfChangeType type, ByteString context) {
        return type == ConfChangeType.ADD_LEARNER_NODE ? MemberFormat.withLearnersMax(context, learnersMax) : context;
    }

    /** Whether the proposer of a grant has raised its TTL to the minimum. */
    public static boolean hasFinalTtl(InternalRaftRequest request) {
        return request.getUnknownFields().hasField(EntryFields.FINAL_TTL);
    }
}
