package dev.cairn.transport.http;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The state of the server that the health pages need. Thread-safe; no method blocks. */
public interface HealthSource {
    /** An alarm that is active for this or another member. */
    enum Alarm {
        NOSPACE,
        CORRUPT,
        /** An alarm type of a later release. */
        UNKNOWN
    }

    Set<Alarm> alarms();

    boolean hasLeader();

    boolean isLearner();

    /** Whether the member refuses calls while it cannot write its audit. */
    default boolean needsAudit() {
        return false;
    }

    /** Whether it does so now. */
    default boolean isAuditBlocked() {
        return false;
    }

    /** Whether the member has {@code --replica}, and so serves clients as a learner too. */
    default boolean isReplica() {
        return false;
    }

    /** The lag of a replica, if it has reached its bound. */
    default Optional<Duration> excessiveLag() {
        return Optional.empty();
    }

    /**
     * Reads one key without authentication. On failure, completes with an exception whose message is shown. The caller
     * sets the time limit.
     *
     * @param linearizable false for a read of this member's local data
     */
    CompletionStage<?> read(boolean linearizable);
}
