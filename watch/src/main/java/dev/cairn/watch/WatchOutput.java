package dev.cairn.watch;

import dev.cairn.mvcc.KeyRange;

/**
 * The output to one client, implemented by the server on its transport. {@link #isReady}, {@link #send} and
 * {@link #fail} are called on the stream's executor only; {@link #execute} is called by any thread.
 */
public interface WatchOutput {
    /** Why the stream ends. The server's error table maps each reason to a status code and text. */
    enum Failure {
        /** The hub was closed because the member stops. */
        STOPPED,
        /** The events of one revision do not fit in one message, and the watcher did not request fragments. */
        RESPONSE_TOO_LARGE,
        /** The client continued to send requests although {@link WatchStream#acceptsRequests} returned false. */
        TOO_MANY_REQUESTS,
        /** The stream's work has thrown an exception, for example because a previous value is damaged. */
        INTERNAL,
    }

    /**
     * Whether the transport takes another response without buffering more than its own small limit. After this has
     * returned false, the transport calls {@link WatchStream#onReady} on the stream's executor as soon as it is ready.
     */
    boolean isReady();

    /**
     * Whether the client may be sent the events of these keys. Asked after the events have been taken for a response.
     * If not, they stay pending, and the server must call {@link WatchStream#revoke} later.
     */
    default boolean permits(KeyRange range) {
        return true;
    }

    /** Sends a response. The transport may keep it for any length of time, since it is immutable. */
    void send(EncodedResponse response);

    /**
     * Runs the task on the stream's executor, after previously submitted tasks and never inside this call. Must not
     * block. Drops the task if the executor has ended.
     */
    void execute(Runnable task);

    /** Ends the stream from the server's side; nothing is sent afterwards. */
    void fail(Failure failure);
}
