package dev.cairn.v2.admin;

import dev.cairn.json.JsonWriter;
import dev.cairn.proto.EtcdError;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates responses in the format of the v2 API. Pure functions. */
final class Replies {
    private static final Logger LOG = LoggerFactory.getLogger(Replies.class);
    private static final String CLUSTER_ID = "X-Etcd-Cluster-Id";

    private Replies() {}

    /** A JSON value, followed by a newline as in etcd. */
    static HttpResponse value(int status, String json) {
        return HttpResponse.json(status, json + "\n");
    }

    /** An error response. */
    static HttpResponse refusal(int status, String message) {
        return HttpResponse.json(
                status,
                new JsonWriter()
                        .beginObject()
                        .field("message", message)
                        .endObject()
                        .toString());
    }

    /** An error response for a refused change of users or roles. */
    static HttpResponse refusal(AuthRefusal refusal) {
        return refusal(refusal.status(), refusal.message());
    }

    /** For errors that etcd does not describe to clients; the message is only logged. */
    static HttpResponse internalError(EtcdError error) {
        LOG.atWarn()
                .setMessage("v2 response error")
                .addKeyValue("internal-server-error", error.message())
                .log();
        return refusal(500, "Internal Server Error");
    }

    static HttpResponse noCredentials() {
        return refusal(401, "Insufficient credentials");
    }

    static HttpResponse methodNotAllowed(String... allowed) {
        return HttpResponse.plain(405, "Method Not Allowed\n").with("Allow", String.join(",", allowed));
    }

    /** Null when the method is allowed. */
    static @Nullable HttpResponse refuseMethod(HttpRequest request, String... allowed) {
        return List.of(allowed).contains(request.method()) ? null : methodNotAllowed(allowed);
    }

    static HttpResponse withCluster(HttpResponse response, long clusterId) {
        return response.with(CLUSTER_ID, Long.toHexString(clusterId));
    }

    /** The part of the path after the prefix and one slash. */
    static String below(String prefix, String path) {
        String rest = path.startsWith(prefix) ? path.substring(prefix.length()) : path;
        return rest.startsWith("/") ? rest.substring(1) : rest;
    }

    /** Null when the content type is JSON. */
    static @Nullable HttpResponse refuseContentType(HttpRequest request) {
        String given = request.header("content-type");
        String type = given == null ? "" : given;
        int semicolon = type.indexOf(';');
        if (semicolon >= 0) {
            type = type.substring(0, semicolon).toLowerCase(Locale.ROOT).trim();
        }
        return type.equals("application/json")
                ? null
                : refusal(415, "Bad Content-Type " + type + ", accept application/json");
    }

    static String body(HttpRequest request) {
        return new String(request.body(), StandardCharsets.UTF_8);
    }
}
