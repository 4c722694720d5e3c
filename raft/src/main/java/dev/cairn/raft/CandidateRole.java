package dev.cairn.raft;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;

/**
 * Requests votes in a new term, after voting for itself.
 *
 * <p>Becomes leader when a quorum has granted its votes <em>and</em> its own vote is durable, even if the other voters
 * are a quorum without it. The requests leave only after that write (see {@link Outbox}), so correct responses cannot
 * arrive earlier. The condition keeps it a local fact that a leader's term and log are durable, on which
 * {@link LeaderRole} relies.
 */
final class CandidateRole implements CampaigningRole {
    private final Ballot ballot = new Ballot();

    @Override
    public RaftRole kind() {
        return RaftRole.CANDIDATE;
    }

    @Override
    public Ballot ballot() {
        return ballot;
    }

    @Override
    public boolean counts(Message response, long term) {
        // A candidate can still receive late pre-vote responses. They are not votes in this term.
        return response.type() == MessageType.VOTE_RESP;
    }

    @Override
    public void won(RaftMachine machine) {
        if (ballot.isGrantedBy(machine.id())) {
            machine.becomeLeader().broadcastAppend();
        }
    }
}
