package dev.cairn.it.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSyntaxException;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Sends the same requests to our server and a real etcd, and compares the responses. Values that each server chooses
 * (member IDs, tokens, sizes, log positions) are masked. {@code ${name}} in a body is replaced by the value that
 * {@link #capture} has stored from a response of the same server. Confined to one thread.
 */
final class HttpDuel implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int SHOWN_MAX = 300;

    /** Headers that are significant for clients. */
    private static final Set<String> COMPARED = Set.of(
            "content-type",
            "grpc-metadata-content-type",
            "www-authenticate",
            "allow",
            "location",
            "x-content-type-options",
            "access-control-allow-methods",
            "access-control-allow-origin",
            "access-control-allow-headers",
            "sec-websocket-version");

    /** Fields whose values differ between servers. */
    private static final Set<String> MASKED = Set.of(
            "cluster_id",
            "member_id",
            "token",
            "dbSize",
            "dbSizeInUse",
            "raftIndex",
            "raftAppliedIndex",
            "memberID",
            "clientURLs",
            "peerURLs");

    final ServerProcess ours;
    final ServerProcess real;
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .connectTimeout(LIMIT)
            .build();
    private final Map<ServerProcess, Map<String, String>> kept = new HashMap<>();
    private final Set<String> paths = new TreeSet<>();
    private final List<String> differences = new ArrayList<>();

    /** A response in the form in which it is compared. */
    record Response(int status, Map<String, String> headers, String body) {}

    HttpDuel(Path directory, String... flags) {
        // This is etcd's default. A later flag replaces it.
        String[] open = Stream.concat(Stream.of("--cors=*"), Stream.of(flags)).toArray(String[]::new);
        ours = ServerProcess.start(Programs.ours(), directory.resolve("ours"), open);
        real = ServerProcess.start(Programs.real("etcd"), directory.resolve("real"), flags);
        for (ServerProcess server : List.of(ours, real)) {
            server.awaitStorageVersion();
        }
    }

    private Map<String, String> keptOf(ServerProcess server) {
        return kept.computeIfAbsent(server, s -> new HashMap<>());
    }

    /** The requested paths that exist. */
    Set<String> paths() {
        return paths;
    }

    /**
     * Sends the same call to both servers; returns the response of the real one. If ours differs, {@link #check} fails.
     */
    Response call(String path, String body, String... headers) {
        return request("POST", path, body, headers);
    }

    /**
     * Sends the same request to both servers; returns the response of the real one. If ours differs, {@link #check}
     * fails.
     */
    Response request(String method, String path, String body, String... headers) {
        Response expected = send(real, method, path, body, headers);
        Response actual = send(ours, method, path, body, headers);
        // The only field of this response is the header, which etcd sends from 3.8 on.
        boolean isDefragmented = path.endsWith("/defragment") && actual.status() == 200;
        Response comparable = isDefragmented || isSameSyntaxError(actual.body(), expected.body())
                ? new Response(actual.status(), actual.headers(), expected.body())
                : actual;
        note(method + " " + path + " " + shortened(body) + " " + List.of(headers), comparable, expected);
        if (expected.status() != 404 && expected.status() != 501) {
            paths.add(path);
        }
        return expected;
    }

    /** Whether both parsers refuse a body that is no JSON object. They describe that in different words. */
    private static boolean isSameSyntaxError(String ours, String real) {
        String error = "\\{\"code\":3,\"message\":\"(%s).*";
        return ours.matches(error.formatted("malformed JSON|unexpected EOF|exceeded max depth"))
                && real.matches(error.formatted("invalid character|unexpected EOF|proto: "));
    }

    /** Compares our response to HEAD with etcd's to GET, without the body: etcd refuses HEAD for most pages. */
    void head(String path) {
        Response get = send(real, "GET", path, "");
        note("HEAD " + path, send(ours, "HEAD", path, ""), new Response(get.status(), get.headers(), ""));
    }

    /** Records a difference, if there is one. */
    void note(String what, Object actual, Object expected) {
        if (!actual.equals(expected)) {
            differences.add(what + "\n  ours: " + actual + "\n  real: " + expected);
        }
    }

    /** Fails with a list of all differences. */
    void check() {
        assertThat(String.join("\n", differences)).as("differences").isEmpty();
    }

    private static String trouble(ServerProcess server) {
        return server.isRunning() ? "" : ", which has ended\n" + server.logTail();
    }

    private static String shortened(String text) {
        return text.length() <= SHOWN_MAX ? text : text.substring(0, SHOWN_MAX) + "...";
    }

    /**
     * Sends a call to both servers and stores a value of each response under a name.
     *
     * @param where the path to the value: field names and list indexes, separated by dots
     */
    void capture(String name, String path, String body, String where, String... headers) {
        for (ServerProcess server : List.of(real, ours)) {
            JsonElement at = JsonParser.parseString(
                    text(server, "POST", path, body, headers).body());
            for (String step : where.split("\\.")) {
                at = at.isJsonArray()
                        ? at.getAsJsonArray().get(Integer.parseInt(step))
                        : at.getAsJsonObject().get(step);
            }
            keptOf(server).put(name, at.getAsString());
        }
        paths.add(path);
    }

    /** The number of keys in a range on one server. */
    int count(ServerProcess server, String range) {
        JsonObject response = JsonParser.parseString(
                        text(server, "POST", "/v3/kv/range", range).body())
                .getAsJsonObject();
        return response.has("count") ? response.get("count").getAsInt() : 0;
    }

    private Response send(ServerProcess server, String method, String path, String body, String... headers) {
        HttpResponse<String> response = text(server, method, path, body, headers);
        return new Response(response.statusCode(), headers(response), masked(response.body()));
    }

    private HttpResponse<String> text(
            ServerProcess server, String method, String path, String body, String... headers) {
        try {
            // The client's own timeout only covers the response headers.
            return client.sendAsync(
                            build(server, method, path, body, headers),
                            HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8))
                    .get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError(
                    method + " " + path + " " + shortened(body) + " to " + server.clientUrl() + trouble(server), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private HttpRequest build(ServerProcess server, String method, String path, String body, String... headers) {
        String filled = fill(server, body);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.clientUrl() + path))
                .timeout(LIMIT)
                .method(
                        method,
                        filled.isEmpty()
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofByteArray(bytes(filled)));
        for (int i = 0; i < headers.length; i += 2) {
            request.header(headers[i], fill(server, headers[i + 1]));
        }
        return request.build();
    }

    /** Characters of the private use area stand for single bytes, so that a string can contain invalid UTF-8. */
    private static byte[] bytes(String text) {
        var out = new java.io.ByteArrayOutputStream();
        text.codePoints().forEach(c -> {
            if (c >= 0xe000 && c <= 0xe0ff) {
                out.write(c);
            } else {
                out.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
            }
        });
        return out.toByteArray();
    }

    /** Replaces placeholders by the values stored for this server. */
    String filled(ServerProcess server, String text) {
        return fill(server, text);
    }

    private String fill(ServerProcess server, String text) {
        String filled = text;
        for (Map.Entry<String, String> value : keptOf(server).entrySet()) {
            filled = filled.replace("${" + value.getKey() + "}", value.getValue());
        }
        return filled;
    }

    /** A stream from one server: status, headers, and lines as they arrive. */
    final class Lines implements AutoCloseable {
        private final InputStream body;
        private final BufferedReader lines;
        final int status;
        final Map<String, String> headers;

        private Lines(HttpResponse<InputStream> response) {
            body = response.body();
            lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
            status = response.statusCode();
            headers = headers(response);
        }

        /** The next line, masked; "end" after the last one. */
        String next() {
            try {
                String line = lines.readLine();
                return line == null ? "end" : masked(line);
            } catch (IOException e) {
                throw new AssertionError("the stream broke", e);
            }
        }

        /** The next line, unchanged. */
        String nextRaw() {
            try {
                return String.valueOf(lines.readLine());
            } catch (IOException e) {
                throw new AssertionError("the stream broke", e);
            }
        }

        @Override
        public void close() {
            try {
                body.close();
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
    }

    Lines open(ServerProcess server, String path, String body, String... headers) {
        paths.add(path);
        try {
            return new Lines(
                    client.send(build(server, "POST", path, body, headers), HttpResponse.BodyHandlers.ofInputStream()));
        } catch (IOException e) {
            throw new AssertionError(path + " " + body + " to " + server.clientUrl() + trouble(server), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static Map<String, String> headers(HttpResponse<?> response) {
        Map<String, String> headers = new TreeMap<>();
        response.headers().map().forEach((name, values) -> {
            if (COMPARED.contains(name.toLowerCase(java.util.Locale.ROOT))) {
                headers.put(name.toLowerCase(java.util.Locale.ROOT), String.join(" | ", values));
            }
        });
        return headers;
    }

    static String masked(String body) {
        // The library of the real etcd randomly uses one of two space characters here, depending on its build.
        String text = body.replace("proto:\u00a0", "proto: ");
        // etcd locates an invalid field by line and column, and our server by its path.
        text = text.replaceFirst("(proto: (?:syntax error )?)\\([^)]*\\)", "$1(place)");
        if (!text.startsWith("{")) {
            return text;
        }
        try {
            return mask("", JsonParser.parseString(text)).toString();
        } catch (JsonSyntaxException e) {
            return text;
        }
    }

    private static JsonElement mask(String name, JsonElement value) {
        if (MASKED.contains(name) || name.equals("leader") && value.isJsonPrimitive()) {
            return new JsonPrimitive("masked");
        }
        if (name.equals("message") && value.getAsString().matches("(?s)proto: .*(field \\w+:|token) \".*")) {
            // etcd repeats an invalid string with the client's escapes, and our server with its own.
            String message = value.getAsString();
            int quote = message.indexOf('"');
            return new JsonPrimitive(message.substring(0, quote) + JsonParser.parseString(message.substring(quote)));
        }
        if (value instanceof JsonObject object) {
            // Sorted by name, since neither the order nor white space is significant.
            JsonObject masked = new JsonObject();
            boolean member = object.has("peerURLs");
            // etcd sends the leader from 3.8 on.
            object.remove("leader_id");
            new TreeSet<>(object.keySet())
                    .forEach(key -> masked.add(
                            key,
                            member && key.equals("ID") ? new JsonPrimitive("masked") : mask(key, object.get(key))));
            return masked;
        }
        if (value instanceof JsonArray array) {
            List<JsonElement> elements = new ArrayList<>();
            array.forEach(element -> elements.add(mask("", element)));
            if (name.equals("members")) {
                // Members are sorted by their IDs, which each server chooses.
                elements.sort(Comparator.comparing(JsonElement::toString));
            }
            JsonArray masked = new JsonArray();
            elements.forEach(masked::add);
            return masked;
        }
        return value;
    }

    @Override
    public void close() {
        ours.close();
        real.close();
    }
}
