package dev.cairn.supervisor.protocol;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.util.List;

/**
 * A peer's response to a {@link ReplaceRequest}. Immutable.
 *
 * @param refusal for WAIT and REMOVED, the reason
 * @param identity for IDENTIFIED and JOIN, the IDs that the requesting member is to use
 * @param members for IDENTIFIED and JOIN, all members including the requesting one; for READY, the connected voters
 *     without the requesting member
 * @param directoryIds the directory IDs that the peer knows; may be empty
 * @param idIsRemoved for WAIT, whether the peer has applied the removal of the ID in the request
 */
public record ReplaceResponse(
        Kind kind,
        Refusal refusal,
        MemberIdentity identity,
        List<Member> members,
        String directoryIds,
        boolean idIsRemoved) {
    public static final ReplaceResponse UNKNOWN = of(Kind.UNKNOWN, Refusal.NONE);

    /** The kinds of response. If peers respond differently in one round, the kind that is listed first counts. */
    public enum Kind {
        /** The cluster knows the member by this ID. It must record the ID and ask again with it. */
        IDENTIFIED,
        /** Any old ID is removed. The member is to join under the ID in the response, with an empty data directory. */
        JOIN,
        /** The dry run has passed: the peer would grant the request, and has verified its store. */
        READY,
        /** The peer cannot grant the request now. */
        WAIT,
        /** The member does not belong to the cluster, and no repair has removed it as far as this peer knows. */
        REMOVED,
        /** The peer does not know this kind of request: it is etcd. */
        UNKNOWN
    }

    public ReplaceResponse {
        members = List.copyOf(members);
    }

    /** Returns this response, marked to say that the old ID is removed, and with these directory IDs. */
    public ReplaceResponse afterRemoval(String knownDirectories) {
        return new ReplaceResponse(kind, refusal, identity, members, knownDirectories, true);
    }

    public static ReplaceResponse of(Kind kind, Refusal refusal) {
        return new ReplaceResponse(kind, refusal, RepairRecord.NONE.identity(), List.of(), "", false);
    }
}
