package dev.cairn.it.v2.admin;

import com.google.gson.JsonParser;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A request of the v2 API that is sent to two servers. Immutable.
 *
 * @param body in which PEER stands for the port of the server's peer URL
 * @param user {@code name:password} for Basic authentication; empty for none
 */
record Exchange(String method, String path, String body, String contentType, String user) {
    private static final HttpClient CLIENT = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .build();
    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** The response, with placeholders for values that differ between servers. */
    record Reply(int status, Map<String, List<String>> headers, String body) {}

    static Exchange of(String method, String path) {
        return new Exchange(method, path, "", "", "");
    }

    Exchange withBody(String text) {
        return new Exchange(method, path, text, contentType, user);
    }

    Exchange withJson(String text) {
        return new Exchange(method, path, text, "application/json", user);
    }

    Exchange withContentType(String type) {
        return new Exchange(method, path, body, type, user);
    }

    Exchange as(String nameAndPassword) {
        return new Exchange(method, path, body, contentType, nameAndPassword);
    }

    /** The response of a server with one member. */
    Reply askOf(ServerProcess server) {
        HttpResponse<String> response = send(server);
        Map<String, List<String>> headers = new TreeMap<>(response.headers().map());
        headers.keySet().removeIf(name -> name.equalsIgnoreCase("date") || name.equalsIgnoreCase("content-length"));
        headers.computeIfPresent("x-etcd-cluster-id", (name, values) -> List.of("CLUSTER"));
        return new Reply(
                response.statusCode(),
                headers,
                normal(server, response.body())
                        // The parsers describe a syntax error in different words.
                        .replaceFirst("(invalid character|malformed JSON) [^\"]*", "SYNTAX")
                        // etcd distinguishes lists that have never been written from empty ones; this comparison does
                        // not.
                        .replace(":null", ":[]"));
    }

    /** Replaces values that differ between servers by placeholders. */
    static String normal(ServerProcess server, String text) {
        return text.replace(memberId(server), "MEMBER")
                .replace(server.peerUrl(), "PEER-URL")
                .replace(server.clientUrl(), "CLIENT-URL");
    }

    /** The ID of the only member. The peer port tells it without a user. */
    static String memberId(ServerProcess server) {
        String members = Http.request(server, "GET", server.peerUrl() + "/members", "");
        return JsonParser.parseString(members.substring(members.indexOf('[')))
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject()
                .get("id")
                .getAsBigInteger()
                .toString(16);
    }

    HttpResponse<String> send(ServerProcess server) {
        String peer = server.peerUrl();
        String sent = body.replace("PEER", peer.substring(peer.lastIndexOf(':') + 1));
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.clientUrl() + path))
                .timeout(LIMIT)
                .method(
                        method,
                        sent.isEmpty()
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(sent));
        if (!contentType.isEmpty()) {
            request.header("Content-Type", contentType);
        }
        if (!user.isEmpty()) {
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8)));
        }
        try {
            return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(this + " of " + server.clientUrl(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted while waiting for " + this, e);
        }
    }
}
