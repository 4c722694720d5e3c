package dev.cairn.member.repair;

import dev.cairn.member.membership.MemberIdentity;
import java.util.List;

/**
 * A member's request for its own replacement. It may be repeated, and sent to any peer. Immutable.
 *
 * @param identity that of the files that are to be replaced; both IDs are 0 if the member does not know them
 * @param replica whether the successor is to stay a learner in any case
 * @param process the random token that the sender serves at its peer URLs; empty from builds that serve none
 */
public record ReplaceRequest(
        MemberIdentity identity, String name, List<String> peerUrls, boolean replica, Mode mode, String process) {
    /** In the order in which a member sends them. The first two are dry runs, during which it may still serve. */
    public enum Mode {
        /** The peer checks the rules and its own files, and dials the member. */
        CHECK,
        /** It also compares the voters' hashes. That would end a damaged voter, so all must have passed CHECK. */
        COMPARE,
        REPLACE
    }

    public ReplaceRequest {
        peerUrls = List.copyOf(peerUrls);
    }
}
