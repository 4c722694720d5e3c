package dev.cairn.raft;

import dev.cairn.raft.message.MessageType;

/**
 * Requests votes in a new term, after voting for itself.
 *
 * <p>Becomes leader when a quorum has granted its votes <em>and</em> its own vote is durable, even if the other voters
 * are a quorum without it. Vote requests are sent while term and vote are still being written, so the responses can
 * arrive before that write is complete. A node that became leader before the write, and then lost it in a crash, would
 * restart in the previous term. Its voters would vote for it again, and it would lead the same term a second time, with
 * different entries at the same indexes.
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
    public MessageType responseType() {
        return MessageType.VOTE_RESP;
    }

    @Override
    public void won(RaftMachine machine) {
        if (ballot.isGrantedBy(machine.id())) {
            machine.becomeLeader().broadcastAppend();
        }
    }
}
