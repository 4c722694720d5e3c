package dev.cairn.transport.http;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A response, either complete or with a streamed body. Content-Length, Date and the connection headers are added when
 * it is written. Immutable.
 *
 * @param headers sorted by name, in which order etcd sends them
 * @param body empty if it is streamed
 * @param stream sends the body in parts or, with status 101, handles the web socket; null for a complete response
 */
public record HttpResponse(
        int status,
        Map<String, String> headers,
        byte[] body,
        @Nullable HttpStream stream) {
    private static final int SWITCHING = 101;
    private static final String CONNECTION = "Connection";
    private static final String TEXT = "text/plain; charset=utf-8";

    public static HttpResponse of(int status, String contentType, byte[] body) {
        Map<String, String> headers = new TreeMap<>();
        headers.put("Content-Type", contentType);
        return new HttpResponse(status, headers, body, null);
    }

    public static HttpResponse text(int status, String body) {
        return of(status, TEXT, body.getBytes(StandardCharsets.UTF_8));
    }

    public static HttpResponse json(int status, String body) {
        return of(status, "application/json", body.getBytes(StandardCharsets.UTF_8));
    }

    public static HttpResponse empty(int status) {
        return new HttpResponse(status, Map.of(), new byte[0], null);
    }

    /** A response with a streamed body. */
    public static HttpResponse streamed(int status, HttpStream stream) {
        return new HttpResponse(status, Map.of(), new byte[0], stream);
    }

    /** A response that turns the connection into a web socket, as the client has requested. */
    public static HttpResponse webSocket(HttpStream stream) {
        return streamed(SWITCHING, stream);
    }

    public boolean isWebSocket() {
        return status == SWITCHING;
    }

    /** A short text that browsers must not interpret as another type. */
    public static HttpResponse plain(int status, String body) {
        return text(status, body).with("X-Content-Type-Options", "nosniff");
    }

    public static HttpResponse notFound() {
        return plain(404, "404 page not found\n");
    }

    /** The response of a read-only page to all methods except GET. */
    public static HttpResponse onlyGet() {
        return plain(405, "Method Not Allowed\n").with("Allow", "GET");
    }

    /** The same response, after which the connection is closed. */
    public HttpResponse asLast() {
        return with(CONNECTION, "close");
    }

    public boolean isLast() {
        return headers.containsKey(CONNECTION);
    }

    public HttpResponse with(String name, String value) {
        Map<String, String> more = new TreeMap<>(headers);
        more.put(name, value);
        return new HttpResponse(status, more, body, stream);
    }
}
