package dev.cairn.transport.http;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Functions for pages that do not depend on the version of HTTP. Stateless. */
public final class HttpExchanges {
    private static final Logger LOG = LoggerFactory.getLogger(HttpExchanges.class);
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT);

    private HttpExchanges() {}

    /** The value of the Date header. */
    public static String date() {
        return DATE.format(ZonedDateTime.now(ZoneOffset.UTC));
    }

    /**
     * Passes the request to the handler.
     *
     * @param loop the event loop of the connection, on which {@code then} receives the response; called directly if the
     *     response is ready on that loop
     */
    public static void handle(
            HttpHandler handler, HttpRequest request, EventExecutor loop, Consumer<HttpResponse> then) {
        handler.handle(request).whenComplete((response, failure) -> {
            HttpResponse sent = response;
            if (failure != null || sent == null) {
                LOG.atError()
                        .setMessage("HTTP request failed")
                        .addKeyValue("path", request.path())
                        .setCause(failure)
                        .log();
                sent = HttpResponse.plain(500, "Internal Server Error\n");
            }
            HttpResponse complete = sent;
            if (loop.inEventLoop()) {
                then.accept(complete);
            } else {
                loop.execute(() -> then.accept(complete));
            }
        });
    }
}
