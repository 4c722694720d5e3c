package dev.cairn.member.loop;

import dev.cairn.proto.EtcdError;
import java.util.concurrent.TimeUnit;

/** Chooses the error for a request that has timed out, from what happened while it was pending. Thread-safe. */
public final class TimeoutCause {
    /** The state of the connections to the other members. Thread-safe; never blocks. */
    public interface Connectivity {
        /**
         * Whether this member has been connected to the leader, or as the leader to a quorum, ever since the given
         * time.
         */
        boolean heldSince(long sinceNanos);
    }

    private final StatusBoard status;
    private final long failureWindowNanos;
    private final Connectivity connectivity;

    public TimeoutCause(StatusBoard status, long electionTimeoutMillis, Connectivity connectivity) {
        this.status = status;
        this.failureWindowNanos = 2 * TimeUnit.MILLISECONDS.toNanos(electionTimeoutMillis);
        this.connectivity = connectivity;
    }

    /** The error for a request that was proposed at the given time. */
    EtcdError of(long startNanos) {
        long untilElected = status.leaderSinceNanos() - startNanos;
        if (status.hasHadLeader() && untilElected > 0 && untilElected < failureWindowNanos) {
            return EtcdError.TIMEOUT_LEADER_FAILURE;
        }
        return status.hasLeader() && !connectivity.heldSince(startNanos)
                ? EtcdError.TIMEOUT_CONNECTION_LOST
                : EtcdError.TIMEOUT;
    }
}
