package dev.cairn.transport.http;

import java.util.concurrent.CompletionStage;

/**
 * Answers requests. Called on an event loop, so it must not block; if it has to wait, it completes the response later
 * from any thread.
 */
@FunctionalInterface
public interface HttpHandler {
    CompletionStage<HttpResponse> handle(HttpRequest request);

    /**
     * Whether the request is answered while its body is still arriving. It is then passed on without a body, which must
     * be read from its {@link HttpConnection#body connection}.
     */
    default boolean respondsEarly(HttpRequest head) {
        return false;
    }
}
