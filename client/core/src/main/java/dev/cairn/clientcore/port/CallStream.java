package dev.cairn.clientcore.port;

import io.grpc.Status;

/** The caller's side of one call. Thread-safe; no method blocks. */
public interface CallStream<Q> {
    /** The description of the status of a call that no member has seen. */
    String NOT_SERVING = "the member does not serve clients";

    /** Receives the events of a call. It runs on the transport's threads, and must not block. */
    interface Listener<R> {
        /** The listener must read or discard the reply, also if it comes after {@link #onClose}. */
        void onReply(UndecodedResponse<R> reply);

        /** The call has ended. This is called once. */
        void onClose(Status status);
    }

    /** Sends another request. It is dropped if the member has not taken the earlier requests. */
    void offer(Q request);

    /** Lets the next response of a stream come. The first response needs no such call. */
    void next();

    /** Ends the call, unless it has ended. */
    void cancel();
}
