package dev.cairn.supervisor.join;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One round in which a member that belongs to no cluster asks its peers for their {@link Presence}. It asks the listed
 * peers, all at once, and then the other members of the clusters that they report. {@link PresenceRules} draws the
 * conclusion. Changes nothing, here or on a peer. Confined to one thread.
 */
public final class PresenceRound {
    /** Sends the question. */
    public interface Transport {
        /**
         * Never blocks.
         *
         * @param reply called once, within a time limit, on any thread; receives null if the peer does not respond
         */
        void presenceAt(String url, Consumer<@Nullable Presence> reply);
    }

    /** What the member may do. */
    public enum Verdict {
        /** Write the first entries of the planned cluster. */
        BOOTSTRAP,
        /** Start under an ID that the cluster has added for this member, and that has never been used. */
        JOIN,
        /** Ask the cluster to add this member. */
        ASK,
        /** Ask again later. */
        WAIT
    }

    /**
     * The conclusion of a round.
     *
     * @param identity the IDs under which to bootstrap or enter; for ASK, only the cluster ID
     * @param members the members of that cluster
     * @param refusal for WAIT, the reason
     * @param peerRuns whether any peer runs a cluster
     */
    public record Outcome(
            Verdict verdict, MemberIdentity identity, List<Member> members, Refusal refusal, boolean peerRuns) {}

    private final BootstrapPlan plan;
    private final Poll poll;

    public PresenceRound(BootstrapPlan plan, Transport transport) {
        this.plan = plan;
        poll = new Poll(transport, plan.self().peerUrls());
    }

    /** Sends the questions that are due, and returns the outcome; null until there is one. */
    public @Nullable Outcome advance() {
        while (poll.isComplete()) {
            PresenceRules rules = new PresenceRules(plan, poll.answers());
            if (!poll.ask(rules.peerUrls())) {
                return rules.outcome();
            }
        }
        return null;
    }
}
