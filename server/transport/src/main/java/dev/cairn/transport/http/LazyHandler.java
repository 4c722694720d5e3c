package dev.cairn.transport.http;

import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Creates the pages when the first request arrives, which is when the port serves. Thread-safe.
 *
 * @param handler returns the same handler each time
 */
public record LazyHandler(Supplier<HttpHandler> handler) implements HttpHandler {
    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        return handler.get().handle(request);
    }

    @Override
    public boolean respondsEarly(HttpRequest head) {
        return handler.get().respondsEarly(head);
    }
}
