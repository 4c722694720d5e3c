package dev.cairn.transport.inprocess;

import dev.cairn.transport.calls.SentResponse;
import io.grpc.Status;

/** The caller's side of a call in the process. Thread-safe; no method blocks. */
public interface ClientStream<Q> {
    /** The description of the status of a call that no service has seen. */
    String NOT_SERVING = "the member does not serve clients";

    /** Runs on the member's threads, and must not block. */
    interface Listener<R> {
        /** The listener must read or discard the response, also if it comes after {@link #onClose}. */
        void onResponse(SentResponse<R> response);

        /** Called once. */
        void onClose(Status status);
    }

    /** Sends another request. It is dropped if the service has not taken the one before. */
    void offer(Q request);

    /** Lets a streaming service send its next response. The first one needs no such call. */
    void next();

    /** Ends the call, unless it has ended. */
    void cancel();
}
