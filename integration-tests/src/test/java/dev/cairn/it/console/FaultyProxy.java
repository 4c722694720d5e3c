package dev.cairn.it.console;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** An HTTP proxy between the page and a member, which injects faults into chosen requests. Thread-safe. */
final class FaultyProxy implements AutoCloseable {
    enum Fault {
        /** The connection is closed, and the member gets nothing. */
        LOSE_REQUEST,
        /** The member executes the request, and the page gets status 502. */
        LOSE_RESPONSE,
        /** The member executes the request, and the response waits until the fault ends. */
        HOLD_RESPONSE
    }

    private record Rule(Fault fault, String text, AtomicInteger spared, CountDownLatch ended) {}

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<InputStream> responses = ConcurrentHashMap.newKeySet();
    private final HttpServer server;
    private final String member;

    private volatile Rule rule = none();

    FaultyProxy(String member) throws IOException {
        this.member = member;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", this::forward);
        server.start();
    }

    private static Rule none() {
        return new Rule(Fault.LOSE_REQUEST, "", new AtomicInteger(Integer.MAX_VALUE), new CountDownLatch(1));
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Hits the requests that have the text in their path or body, except the first {@code spared} of them. */
    void inject(Fault fault, String text, int spared) {
        heal();
        rule = new Rule(fault, text, new AtomicInteger(spared), new CountDownLatch(1));
    }

    /** Loses all requests, and ends the responses that are under way, such as those of watches. */
    void disconnect() throws IOException {
        inject(Fault.LOSE_REQUEST, "", 0);
        for (InputStream response : responses) {
            response.close();
        }
    }

    void heal() {
        Rule ended = rule;
        rule = none();
        ended.ended().countDown();
    }

    private void forward(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            Rule current = rule;
            String text = exchange.getRequestURI() + new String(body, StandardCharsets.UTF_8);
            Fault fault =
                    text.contains(current.text()) && current.spared().getAndDecrement() <= 0 ? current.fault() : null;
            if (fault == Fault.LOSE_REQUEST) {
                throw new IOException("injected");
            }
            HttpResponse<InputStream> response =
                    client.send(requestOf(exchange, body), HttpResponse.BodyHandlers.ofInputStream());
            if (fault == Fault.HOLD_RESPONSE) {
                current.ended().await();
            }
            if (fault == Fault.LOSE_RESPONSE) {
                response.body().close();
                exchange.getResponseHeaders().add("content-type", "text/html");
                exchange.sendResponseHeaders(502, -1);
            } else {
                copy(response, exchange);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private HttpRequest requestOf(HttpExchange exchange, byte[] body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(member + exchange.getRequestURI()))
                .header("origin", member)
                .method(exchange.getRequestMethod(), HttpRequest.BodyPublishers.ofByteArray(body));
        for (String name : List.of("authorization", "grpc-metadata-hasleader")) {
            exchange.getRequestHeaders().getOrDefault(name, List.of()).forEach(value -> request.header(name, value));
        }
        return request.build();
    }

    private void copy(HttpResponse<InputStream> response, HttpExchange exchange) throws IOException {
        for (String name : List.of("content-type", "content-security-policy", "cache-control")) {
            exchange.getResponseHeaders().put(name, response.headers().allValues(name));
        }
        exchange.sendResponseHeaders(response.statusCode(), 0);
        OutputStream to = exchange.getResponseBody();
        responses.add(response.body());
        try (InputStream from = response.body()) {
            byte[] buffer = new byte[1 << 16];
            for (int length = from.read(buffer); length >= 0; length = from.read(buffer)) {
                to.write(buffer, 0, length);
                to.flush();
            }
        } finally {
            responses.remove(response.body());
        }
    }

    @Override
    public void close() {
        heal();
        server.stop(0);
        threads.shutdownNow();
    }
}
