package dev.cairn.raft;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;

/**
 * Requests pre-votes, to find out whether an election would succeed (section 9.6 of the Raft dissertation). Term and
 * vote do not change.
 */
final class PreCandidateRole implements CampaigningRole {
    private final Ballot ballot = new Ballot();

    @Override
    public RaftRole kind() {
        return RaftRole.PRE_CANDIDATE;
    }

    @Override
    public Ballot ballot() {
        return ballot;
    }

    @Override
    public boolean counts(Message response, long term) {
        // A granted pre-vote carries the term that was asked for. One for another term is from an earlier campaign, and
        // would let this node depose a leader that its sender now follows.
        return response.type() == MessageType.PRE_VOTE_RESP && (response.reject() || response.term() == term + 1);
    }

    @Override
    public void won(RaftMachine machine) {
        machine.campaign(CampaignKind.ELECTION);
    }
}
