package dev.cairn.transport.http;

import dev.cairn.json.JsonEscapes;
import dev.cairn.json.JsonWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;

/** Read-only pages: version, metrics, variables. Thread-safe. */
public final class StatusHandlers {
    /** The values of {@code /version}. The last two change while a cluster forms. */
    public record Versions(String server, String cluster, String storage) {}

    private static final String METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

    private StatusHandlers() {}

    public static void addVersion(Router router, Supplier<Versions> versions) {
        router.get("/version", request -> {
            Versions now = versions.get();
            JsonWriter json = new JsonWriter().beginObject();
            json.field("etcdserver", now.server()).field("etcdcluster", now.cluster());
            json.field("storage", now.storage()).endObject();
            return CompletableFuture.completedFuture(HttpResponse.json(200, json.toString()));
        });
    }

    /**
     * Adds the metrics page.
     *
     * @param metrics renders the current metrics in Prometheus' text format; called for each scrape
     */
    public static void addMetrics(Router router, Supplier<CompletionStage<String>> metrics) {
        router.any(
                "/metrics",
                request -> metrics.get().thenApply(text -> {
                    byte[] body = text.getBytes(StandardCharsets.UTF_8);
                    return acceptsGzip(request)
                            ? HttpResponse.of(200, METRICS_TYPE, gzip(body)).with("Content-Encoding", "gzip")
                            : HttpResponse.of(200, METRICS_TYPE, body);
                }));
    }

    /**
     * Adds the variables page. The values are JSON texts, listed in alphabetical order.
     *
     * @param variables called for each request
     */
    public static void addVariables(Router router, Supplier<CompletionStage<Map<String, String>>> variables) {
        router.get("/debug/vars", request -> variables.get().thenApply(StatusHandlers::variables));
    }

    private static HttpResponse variables(Map<String, String> variables) {
        StringBuilder json = new StringBuilder("{\n");
        String divider = "";
        for (Map.Entry<String, String> variable : new java.util.TreeMap<>(variables).entrySet()) {
            json.append(divider)
                    .append(JsonEscapes.HTML_SAFE.quote(variable.getKey()))
                    .append(": ")
                    .append(variable.getValue());
            divider = ",\n";
        }
        byte[] body = json.append("\n}\n").toString().getBytes(StandardCharsets.UTF_8);
        return HttpResponse.of(200, "application/json; charset=utf-8", body);
    }

    private static boolean acceptsGzip(HttpRequest request) {
        List<String> accepted = request.headers().get("accept-encoding");
        if (accepted == null) {
            return false;
        }
        for (String header : accepted) {
            for (String coding : header.split(",")) {
                String[] parts = coding.trim().split(";");
                boolean refused = parts.length > 1 && parts[1].replace(" ", "").matches("q=0(\\.0*)?");
                if (parts[0].trim().equals("gzip") && !refused) {
                    return true;
                }
            }
        }
        return false;
    }

    private static byte[] gzip(byte[] body) {
        ByteArrayOutputStream packed = new ByteArrayOutputStream(body.length / 8);
        try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
            out.write(body);
        } catch (IOException e) {
            throw new UncheckedIOException("failed to compress the page", e);
        }
        return packed.toByteArray();
    }
}
