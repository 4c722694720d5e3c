package dev.cairn.server;

import dev.cairn.config.ServerConfig;
import dev.cairn.json.JsonWriter;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;
import dev.cairn.transport.net.ClientPort;
import dev.cairn.transport.net.EventLoops;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The metrics URLs of a member that waits for its repair: it is alive, because a restart would not help, and not ready.
 * The client and peer URLs stay closed, so that clients and peers turn to other members at once. Opened and closed by
 * one thread.
 */
final class RepairPages implements AutoCloseable {
    private final ClientPort port;

    private RepairPages(ClientPort port) {
        this.port = port;
    }

    static RepairPages serve(ServerConfig config, EventLoops loops, Metrics metrics, Supplier<String> waitingFor)
            throws IOException {
        Router router = Router.plain();
        Executor loader = loops.threads().newPool("etcd-profile", 1);
        StatusHandlers.addMetrics(router, () -> metrics.scrape(loader));
        router.get("/livez", page(() -> HttpResponse.plain(200, "ok\n")));
        router.get("/readyz", page(() -> HttpResponse.plain(503, "[-]repair failed: " + waitingFor.get() + "\n\n")));
        router.get(
                "/health",
                request -> CompletableFuture.completedFuture(
                        // Older manifests use this form as their liveness probe.
                        request.parameters()
                                        .getOrDefault("serializable", List.of())
                                        .contains("true")
                                ? HttpResponse.text(200, health(true, ""))
                                : HttpResponse.plain(503, health(false, "REPAIR: " + waitingFor.get()) + "\n")));
        ClientPort port = ClientPort.bindMetrics(config, loops, router);
        port.serveMetrics();
        return new RepairPages(port);
    }

    private static HttpHandler page(Supplier<HttpResponse> response) {
        return request -> CompletableFuture.completedFuture(response.get());
    }

    private static String health(boolean healthy, String reason) {
        return new JsonWriter()
                .beginObject()
                .field("health", Boolean.toString(healthy))
                .field("reason", reason)
                .endObject()
                .toString();
    }

    @Override
    public void close() {
        port.stop(Duration.ZERO);
    }
}
