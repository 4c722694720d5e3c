package dev.cairn.transport.http;

import dev.cairn.serving.ConnectionMemory;
import java.net.SocketAddress;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The connection of a request, as its handler sees it. Confined to the connection's event loop. */
public interface HttpConnection {
    /** Runs tasks for this connection, one after the other. */
    ScheduledExecutorService eventLoop();

    SocketAddress remoteAddress();

    SocketAddress localAddress();

    /** Null without TLS. */
    @Nullable
    SSLSession session();

    /** The part of the request body that is still arriving; null if the request was received completely. */
    default @Nullable StreamingBody body() {
        return null;
    }

    /** Counts what a handler keeps for the client, beyond the request itself. */
    default ConnectionMemory memory() {
        return ConnectionMemory.unlimited();
    }

    /** Whether the client is known to be gone. Any thread. */
    default boolean isLost() {
        return false;
    }

    /**
     * Sets the task that runs on the event loop if the connection ends, or has to end, while the request is in
     * progress. There is only one such task. It is dropped when the response has been sent completely.
     */
    void whenLost(Runnable task);

    /**
     * Declares that the request may wait without limit. A client of HTTP/1 that closes its sending side then counts as
     * gone, because the two cannot be told apart.
     */
    default void endWithInput() {}

    /**
     * Declares that the request may take long to compute. A client of HTTP/1 that closes its sending side then counts
     * as gone, unless its response begins soon.
     */
    default void endSoonAfterInput() {}
}
