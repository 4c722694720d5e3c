package dev.cairn.telemetry.tracing;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The environment variables of OpenTelemetry, as etcd reads them. Immutable.
 *
 * @param headers sent to the collector, for example a token
 * @param attributes of the server, added to each span; the server's own options take precedence
 */
record TracingVariables(Map<String, String> headers, Map<String, String> attributes) {
    static TracingVariables of(Map<String, String> environment) {
        Map<String, String> headers = new LinkedHashMap<>(pairs(environment.get("OTEL_EXPORTER_OTLP_HEADERS")));
        headers.putAll(pairs(environment.get("OTEL_EXPORTER_OTLP_TRACES_HEADERS")));
        return new TracingVariables(headers, pairs(environment.get("OTEL_RESOURCE_ATTRIBUTES")));
    }

    /** Reads {@code name=value,name=value} with percent-encoded values. Parts that are not pairs are skipped. */
    private static Map<String, String> pairs(@Nullable String text) {
        Map<String, String> pairs = new LinkedHashMap<>();
        for (String pair : text == null ? new String[0] : text.split(",")) {
            int equals = pair.indexOf('=');
            String name = equals < 0 ? "" : pair.substring(0, equals).trim();
            if (!name.isEmpty()) {
                pairs.put(name, decoded(pair.substring(equals + 1).trim()));
            }
        }
        return pairs;
    }

    private static String decoded(String value) {
        try {
            return URLDecoder.decode(value.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return value;
        }
    }
}
