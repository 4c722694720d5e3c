package dev.cairn.raft;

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
    public MessageType responseType() {
        return MessageType.PRE_VOTE_RESP;
    }

    @Override
    public void won(RaftMachine machine) {
        machine.campaign(CampaignKind.ELECTION);
    }
}
