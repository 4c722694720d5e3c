package dev.cairn.member.repair;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.util.List;

/**
 * A peer's response to a {@link ReplaceRequest}. Immutable.
 *
 * @param reason for WAIT and REMOVED: a text for the operator
 * @param identity for IDENTIFIED and JOIN: the IDs of the member that has asked
 * @param members for IDENTIFIED and JOIN: that member and all others. For READY: the other connected voters
 * @param directoryIds what the peer knows of data directories; may be empty
 */
public record ReplaceResponse(
        Kind kind, String reason, MemberIdentity identity, List<Member> members, String directoryIds) {
    public static final ReplaceResponse UNKNOWN = of(Kind.UNKNOWN, "");

    /** Begins a reason. Members of other builds send and recognize this text, so it must not change. */
    static final String NO_QUORUM = "no quorum without this member: ";

    static final String NO_PEER = "no peer that can replace a member responds";

    /** Of the responses in one round, the first kind counts. */
    public enum Kind {
        /** The cluster knows the member by this ID. It must record the ID and ask again with it. */
        IDENTIFIED,
        /** The old ID is removed, and this one waits for an empty data directory. */
        JOIN,
        /** To a check: the peer would grant the request, and has verified its store. */
        READY,
        /** Not now. */
        WAIT,
        /** The member does not belong to the cluster, and no repair has removed it as far as this peer knows. */
        REMOVED,
        /** The peer does not know this kind of request: it is etcd or an earlier release. */
        UNKNOWN
    }

    public ReplaceResponse {
        members = List.copyOf(members);
    }

    /** Whether the peers may need the member that has asked for their quorum. */
    boolean lacksQuorum() {
        return reason.startsWith(NO_QUORUM) || reason.equals(NO_PEER);
    }

    static ReplaceResponse of(Kind kind, String reason) {
        return new ReplaceResponse(kind, reason, RepairRecord.NONE.identity(), List.of(), "");
    }
}
