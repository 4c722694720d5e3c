package dev.cairn.failpoint;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.cairn.threads.ThreadPools;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Controls the fail points over HTTP, with etcd's paths, codes and texts: {@code GET /} lists them, {@code GET /name}
 * returns the terms of one and {@code GET /name/count} how often they were executed, {@code PUT /name} sets one,
 * {@code PUT /failpoints} sets several, {@code DELETE /name} disables one.
 *
 * <p>Meant for tests: there is no authentication. Runs on the JDK's HTTP server with {@value #THREADS} threads of its
 * own.
 *
 * <p><b>Bounds.</b> At most {@value #WAITING_MAX} requests wait, further connections are closed. A request must arrive
 * within {@value #REQUEST_SECONDS} seconds, and its body may have {@value #BODY_BYTES_MAX} bytes.
 */
final class ControlServer {
    private static final int THREADS = 2;
    private static final int WAITING_MAX = 16;
    private static final int REQUEST_SECONDS = 10;
    static final int BODY_BYTES_MAX = 64 << 10;
    private static final String LIST = "failpoints";
    private static final String COUNT = "/count";

    /** A response; without a body if that is null. */
    private record Reply(int code, @Nullable String body) {
        static final Reply DONE = new Reply(204, null);

        static Reply error(int code, String text) {
            return new Reply(code, text + "\n");
        }
    }

    private final HttpServer server;
    private final ExecutorService threads = ThreadPools.create("etcd-failpoint", THREADS, WAITING_MAX);

    private ControlServer(HttpServer server) {
        this.server = server;
    }

    /** Serves on {@code host:port}; on all addresses if there is no host. */
    static ControlServer start(String address) throws IOException {
        // The JDK's server has no other way to set this. Nothing else in this process uses that server.
        System.setProperty("sun.net.httpserver.maxReqTime", Integer.toString(REQUEST_SECONDS));
        ControlServer control = new ControlServer(HttpServer.create(parse(address), WAITING_MAX));
        control.server.createContext("/", control::serve);
        control.server.setExecutor(control.threads);
        control.server.start();
        return control;
    }

    private static InetSocketAddress parse(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        if (colon < 0) {
            throw new IOException("missing port in address");
        }
        String host = address.substring(0, colon).replaceAll("^\\[(.*)]$", "$1");
        int port;
        try {
            port = Integer.parseInt(address.substring(colon + 1));
            InetSocketAddress parsed = host.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(host, port);
            if (parsed.isUnresolved()) {
                throw new IOException("no such host");
            }
            return parsed;
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid port", e);
        }
    }

    int port() {
        return server.getAddress().getPort();
    }

    void stop() {
        server.stop(0);
        threads.shutdownNow();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            // Read the whole body first: if the process ends while unread data remains, the system discards the
            // response.
            byte[] body = read(exchange.getRequestBody());
            FailPoints.answering(() -> {
                send(exchange, reply(exchange, body));
                exchange.close();
            });
        }
    }

    private static byte @Nullable [] read(InputStream in) throws IOException {
        byte[] body = in.readNBytes(BODY_BYTES_MAX + 1);
        return body.length > BODY_BYTES_MAX ? null : body;
    }

    private static void send(HttpExchange exchange, Reply reply) throws IOException {
        if (reply.body() == null) {
            exchange.sendResponseHeaders(reply.code(), -1);
            return;
        }
        byte[] bytes = reply.body().getBytes(UTF_8);
        exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
        if (reply.code() >= 400) {
            exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
        }
        exchange.sendResponseHeaders(reply.code(), bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
    }

    private static Reply reply(HttpExchange exchange, byte @Nullable [] body) {
        // Browsers send an origin with every request that could change a fail point.
        if (exchange.getRequestHeaders().containsKey("Origin")) {
            return Reply.error(403, "web pages may not control fail points");
        }
        String path = exchange.getRequestURI().toString();
        if (!path.startsWith("/")) {
            return Reply.error(400, "malformed request URI");
        }
        String name = path.substring(1);
        return switch (exchange.getRequestMethod()) {
            case "PUT" -> body == null ? Reply.error(400, "failed ReadAll in PUT") : put(name, new String(body, UTF_8));
            case "GET" -> get(name);
            case "DELETE" -> delete(name);
            default -> {
                exchange.getResponseHeaders().set("Allow", "PUT");
                yield Reply.error(405, "Method not allowed");
            }
        };
    }

    private static Reply put(String name, String text) {
        Map<String, String> all = new LinkedHashMap<>();
        if (name.equalsIgnoreCase(LIST)) {
            String wrong = FailPoints.split(text, all);
            if (wrong != null) {
                return Reply.error(400, "fail to parse failpoint: " + wrong);
            }
        } else {
            all.put(name, text);
        }
        for (Map.Entry<String, String> each : all.entrySet()) {
            String refusal = FailPoints.enable(each.getKey(), each.getValue());
            if (refusal != null) {
                return Reply.error(400, "fail to set failpoint: " + refusal);
            }
        }
        return Reply.DONE;
    }

    private static Reply get(String name) {
        if (name.isEmpty()) {
            StringBuilder lines = new StringBuilder();
            for (FailPoint point : FailPoint.inOrder()) {
                Terms terms = point.terms();
                lines.append(point.etcdName())
                        .append('=')
                        .append(terms == null ? "" : terms.text())
                        .append('\n');
            }
            return new Reply(200, lines.toString());
        }
        boolean counts = name.endsWith(COUNT);
        FailPoint point = FailPoint.named(counts ? name.substring(0, name.length() - COUNT.length()) : name);
        Terms terms = point == null ? null : point.terms();
        if (terms != null) {
            return new Reply(200, counts ? Long.toString(terms.passes()) : terms.text() + "\n");
        }
        String reason = "failed to GET: " + why(point);
        if (counts) {
            return Reply.error(point == null ? 404 : 500, reason);
        }
        // etcd writes an empty line after the error, in place of the terms.
        return Reply.error(404, reason + "\n");
    }

    private static Reply delete(String name) {
        FailPoint point = FailPoint.named(name);
        if (point == null || point.terms() == null) {
            return Reply.error(400, "failed to delete failpoint " + why(point));
        }
        point.set(null);
        return Reply.DONE;
    }

    private static String why(@Nullable FailPoint point) {
        return point == null ? "failpoint: failpoint does not exist" : "failpoint: failpoint is disabled";
    }
}
