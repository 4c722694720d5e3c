package dev.cairn.supervisor.protocol;

import dev.cairn.member.membership.MemberIdentity;
import java.util.List;

/**
 * A member's request for its own replacement, or to join. It may be repeated, and sent to any peer. Immutable.
 *
 * @param identity the IDs under which the member has run so far; both are 0 if the member does not know them
 * @param replica whether the successor is to stay a learner in any case
 * @param joins whether the sender asks to be added if the cluster has no member at its URLs; its member ID is then 0
 * @param empty whether the sender has started with an empty data directory
 * @param process the random token that the sender serves at its peer URLs; empty if its build has no such token
 */
public record ReplaceRequest(
        MemberIdentity identity,
        String name,
        List<String> peerUrls,
        boolean replica,
        boolean joins,
        boolean empty,
        Mode mode,
        String process) {
    /**
     * The modes, in the order in which a member sends them. The first two are dry runs, during which the member may
     * still serve.
     */
    public enum Mode {
        /** The peer checks the rules and its own files, and dials the member. */
        CHECK,
        /**
         * The peer also compares the voters' hashes. Hashing a damaged store would stop that voter, so all voters must
         * have passed CHECK first.
         */
        COMPARE,
        REPLACE
    }

    public ReplaceRequest {
        peerUrls = List.copyOf(peerUrls);
    }
}
