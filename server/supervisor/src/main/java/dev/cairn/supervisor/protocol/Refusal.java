package dev.cairn.supervisor.protocol;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;

/**
 * An obstacle with its details. Decisions use the obstacle, never the text. Immutable.
 *
 * @param text the sentence for the operator
 */
public record Refusal(Obstacle obstacle, String text) {
    /** The placeholder in responses that refuse nothing. */
    public static final Refusal NONE = Obstacle.OTHER.with("");

    /** Whether the peers may need the requesting member to form a quorum. */
    public boolean lacksQuorum() {
        return obstacle == Obstacle.NO_QUORUM || obstacle == Obstacle.NO_PEER;
    }

    /** Returns the same obstacle, with a text that names the voter that has reported it. */
    public Refusal by(Member voter) {
        return new Refusal(obstacle, "member " + label(voter) + ": " + text);
    }

    /** How refusals name a member. */
    public static String label(Member member) {
        return MemberIdentity.hex(member.id()) + " (" + String.join(",", member.peerUrls()) + ")";
    }

    @Override
    public String toString() {
        return text;
    }
}
