package dev.cairn.member.guard;

import dev.cairn.raft.message.Message;

/**
 * Gives no vote to a candidate that lacks entries which a voter knows to be committed. Thread-safe.
 *
 * <p>That changes nothing in a healthy cluster, where such a candidate cannot win. But if all volumes come from copies
 * of slightly different ages, it lets the newest copy lead, where two older ones would fork the log. For the same
 * reason a restarted member waits briefly for the other voters; see {@link ReportDuty}.
 */
final class ElectionFence {
    private final DivergenceGuard divergence;
    private volatile boolean withholdsVotes;

    ElectionFence(DivergenceGuard divergence) {
        this.divergence = divergence;
    }

    /** While this is set, the member helps to elect nobody, itself included. */
    void withholdVotes(boolean withholds) {
        withholdsVotes = withholds;
    }

    /** The request still carries its term, and Raft refuses it like that of any candidate with an outdated log. */
    Message review(Message request) {
        // A voter that is ahead would beat the candidate by Raft's own rule, so some voter can always win.
        return withholdsVotes || divergence.hasVoterAheadOf(request.logTerm(), request.index())
                ? request.toBuilder().log(0, 0).build()
                : request;
    }
}
