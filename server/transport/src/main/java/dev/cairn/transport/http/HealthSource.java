package dev.cairn.transport.http;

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

    /**
     * Reads one key without authentication. On failure, completes with an exception whose message is shown. The caller
     * sets the time limit.
     *
     * @param linearizable false for a read of this member's local data
     */
    CompletionStage<?> read(boolean linearizable);
}
