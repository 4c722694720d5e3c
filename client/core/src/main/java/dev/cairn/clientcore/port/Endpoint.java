package dev.cairn.clientcore.port;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.time.Duration;

/** A member that serves clients. Thread-safe; no method blocks. */
public interface Endpoint {
    /**
     * Starts a call with its first request. The transport never repeats it.
     *
     * @param repeatable whether the caller would repeat it, so that the transport may end it when it leaves the member
     */
    <Q, R> CallStream<Q> start(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            boolean repeatable,
            CallStream.Listener<R> listener);

    /** Runs the action if a quorum confirms that the member is up to date. A later check may replace this one. */
    void checkQuorum(Runnable onConfirmed);

    /** Returns how long the member may go without such a confirmation before it counts as cut off. */
    Duration silenceMax();

    /** Returns the message for the application, given the problem of a call to this member. */
    default String describe(String problem) {
        return problem;
    }
}
