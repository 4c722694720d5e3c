package dev.cairn.raft;

import dev.cairn.raft.message.Message;

/**
 * A role that requests votes: the common part of pre-candidates and candidates. They differ in what happens when they
 * win.
 */
sealed interface CampaigningRole extends Role permits PreCandidateRole, CandidateRole {
    /** The votes received so far. */
    Ballot ballot();

    /** Whether this response to a vote or pre-vote request can belong to the campaign of a node in this term. */
    boolean counts(Message response, long term);

    /** Called when a quorum has granted its votes, and again for each later response while that quorum holds. */
    void won(RaftMachine machine);

    @Override
    default void tick(RaftMachine machine) {
        machine.tickElection();
    }

    @Override
    default StepOutcome step(RaftMachine machine, Message message) {
        return switch (message.type()) {
            case PROP -> {
                machine.eventLog().noLeaderForProposal(machine.term());
                yield StepOutcome.PROPOSAL_DROPPED;
            }
            case APP, HEARTBEAT, SNAP -> {
                // The message is of the current term, so its sender is the leader of this term.
                yield machine.becomeFollower(message.term(), message.from()).step(machine, message);
            }
            case VOTE_RESP, PRE_VOTE_RESP -> {
                if (counts(message, machine.term())) {
                    count(machine, message);
                }
                yield StepOutcome.ACCEPTED;
            }
            case TIMEOUT_NOW -> {
                machine.eventLog().timeoutNowIgnored(machine.term(), kind(), message.from());
                yield StepOutcome.ACCEPTED;
            }
            case HUP,
                    BEAT,
                    APP_RESP,
                    VOTE,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    TRANSFER_LEADER,
                    READ_INDEX,
                    READ_INDEX_RESP,
                    PRE_VOTE,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP,
                    FORGET_LEADER -> StepOutcome.ACCEPTED;
        };
    }

    private void count(RaftMachine machine, Message response) {
        machine.eventLog().votePolled(response.type(), response.from(), !response.reject(), machine.term());
        ballot().record(response.from(), !response.reject());
        machine.eventLog()
                .votesCounted(
                        response.type(),
                        ballot().grantedCount(machine.configuration()),
                        ballot().rejectedCount(machine.configuration()));
        switch (ballot().result(machine.configuration())) {
            case WON -> won(machine);
            // Keep the term: a voter that rejected may know its leader, or a more up-to-date log that can still win it.
            case LOST -> machine.becomeFollower(machine.term(), Message.NONE);
            case PENDING -> {}
        }
    }
}
