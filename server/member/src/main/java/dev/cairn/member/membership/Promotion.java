package dev.cairn.member.membership;

import dev.cairn.member.request.Completion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Promotes a learner for a client of a follower. Only the leader knows the progress of a learner, so the follower's
 * implementation asks that of the leader. Thread-safe; never blocks.
 */
public interface Promotion {
    /**
     * Completes with the members after the promotion. Fails with the leader's error; a follower also with NO_LEADER or
     * TIMEOUT.
     *
     * @param token the client's token; null when there is none. The caller has checked the client's permission
     */
    void promote(long memberId, @Nullable String token, Completion<List<Member>> completion);
}
