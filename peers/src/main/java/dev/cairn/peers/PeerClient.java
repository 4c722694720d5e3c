package dev.cairn.peers;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to other members over their peer URLs without blocking. Thread-safe. The returned futures complete on
 * the network's executor for blocking work.
 *
 * <p>A connection carries one request at a time and is kept open for some seconds after it. If a reused connection
 * closes before the response arrives, the request is sent once more on a new one, so a member may receive it twice.
 *
 * <p>Bounds: more than {@link #IN_FLIGHT_MAX} concurrent requests are refused, and a response of more than
 * {@link #RESPONSE_BYTES_MAX} bytes is a failure.
 */
public final class PeerClient implements AutoCloseable {
    static final int IN_FLIGHT_MAX = 256;
    static final int RESPONSE_BYTES_MAX = 64 << 20;

    /** A member that joins asks only once, so this outlasts the default timeout for a silent name server. */
    private static final Duration LOOKUP_LIMIT = Duration.ofSeconds(10);

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    /** The response of a member. */
    public record Reply(int status, Map<String, String> headers, byte[] body) {
        /** The value of a header, given its name in lower case; null if it is missing. */
        public @Nullable String header(String name) {
            return headers.get(name);
        }
    }

    /** An idle connection, and the time since when it is idle. */
    private record Idle(PeerHttpConnection connection, long sinceNanos) {}

    private final PeerNetwork network;
    private final PeerConnector connector;

    /** Idle connections are ordered by their last use, the most recent last. */
    @GuardedBy("this")
    private final Map<PeerUrl, Deque<Idle>> idle = new HashMap<>();

    @GuardedBy("this")
    private final Set<PeerHttpConnection> busy = new HashSet<>();

    @GuardedBy("this")
    private boolean sweeping;

    @GuardedBy("this")
    private boolean closed;

    public PeerClient(PeerNetwork network) {
        this.network = network;
        this.connector = new PeerConnector(network, LOOKUP_LIMIT, CONNECT_LIMIT);
    }

    /** Like {@link #exchange}, for a GET request without headers and body. */
    public CompletableFuture<Reply> get(String url, String path, Duration limit) {
        return exchange("GET", url, path, Map.of(), new byte[0], limit);
    }

    /**
     * Sends a request. The future fails when there is no response within the limit; a response with any status
     * completes it normally. Cancelling it ends the request.
     *
     * @param url a URL of the member, as accepted by {@link PeerUrl#parse}
     */
    public CompletableFuture<Reply> exchange(
            String method, String url, String path, Map<String, String> headers, byte[] body, Duration limit) {
        PeerUrl address;
        try {
            address = PeerUrl.parse(url);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
        PeerHttpConnection connection = take(address);
        if (connection == null) {
            return CompletableFuture.failedFuture(
                    new IOException("too many requests to peers in flight, or client closed"));
        }
        HttpHeaders sent = new DefaultHttpHeaders();
        headers.forEach(sent::set);
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        AtomicBoolean ended = new AtomicBoolean();
        try {
            connection
                    .loop()
                    .execute(() -> connection.request(
                            address,
                            HttpMethod.valueOf(method),
                            path,
                            sent,
                            Unpooled.wrappedBuffer(body),
                            true,
                            limit,
                            result -> {
                                ended.set(true);
                                if (sent.containsValue("connection", "close", true)) {
                                    connection.close();
                                }
                                giveBack(address, connection);
                                finish(reply, result);
                            }));
        } catch (RejectedExecutionException e) {
            // The host has stopped its event loops.
            reply.completeExceptionally(e);
        }
        reply.whenComplete((response, failure) -> {
            if (reply.isCancelled()) {
                abort(connection, ended);
            }
        });
        return reply;
    }

    /** Whether requests to the URL have just failed because one side refuses the other's certificate. */
    public boolean failsOnCertificates(String url) {
        try {
            return connector.failsOnCertificates(PeerUrl.parse(url));
        } catch (IOException | IllegalArgumentException e) {
            // No connection to such a URL is opened at all.
            return false;
        }
    }

    /** Closes the connection of a request, unless that has ended and the connection may carry another one. */
    private static void abort(PeerHttpConnection connection, AtomicBoolean ended) {
        try {
            connection.loop().execute(() -> {
                if (!ended.get()) {
                    connection.close();
                }
            });
        } catch (RejectedExecutionException e) {
            // The event loop has stopped and has closed the connection.
        }
    }

    private void finish(CompletableFuture<Reply> reply, PeerHttpConnection.Result result) {
        Runnable completion = () -> {
            if (result instanceof PeerHttpConnection.Result.Response response) {
                Map<String, String> headers = new HashMap<>();
                response.headers()
                        .forEach(header ->
                                headers.putIfAbsent(header.getKey().toLowerCase(Locale.ROOT), header.getValue()));
                reply.complete(new Reply(response.status(), headers, response.bytes()));
            } else {
                reply.completeExceptionally(new IOException(((PeerHttpConnection.Result.Failure) result).reason()));
            }
        };
        try {
            network.blocking().execute(completion);
        } catch (RejectedExecutionException e) {
            // The host is stopping.
            completion.run();
        }
    }

    private synchronized @Nullable PeerHttpConnection take(PeerUrl address) {
        if (closed || busy.size() >= IN_FLIGHT_MAX) {
            return null;
        }
        Deque<Idle> kept = idle.get(address);
        Idle last = kept == null ? null : kept.pollLast();
        PeerHttpConnection connection = last == null
                ? new PeerHttpConnection(network.loops().next(), connector, RESPONSE_BYTES_MAX)
                : last.connection();
        busy.add(connection);
        return connection;
    }

    /** Called by the connection's event loop. */
    private void giveBack(PeerUrl address, PeerHttpConnection connection) {
        synchronized (this) {
            busy.remove(connection);
            if (!closed && connection.isOpen()) {
                idle.computeIfAbsent(address, unknown -> new ArrayDeque<>())
                        .addLast(new Idle(connection, System.nanoTime()));
                if (!sweeping) {
                    sweeping = true;
                    sweepLater(connection.loop());
                }
                return;
            }
        }
        connection.close();
    }

    @GuardedBy("this")
    private void sweepLater(EventLoop loop) {
        loop.schedule(() -> sweep(loop), IDLE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void sweep(EventLoop loop) {
        long now = System.nanoTime();
        List<PeerHttpConnection> old = new ArrayList<>();
        synchronized (this) {
            idle.values().removeIf(kept -> {
                while (!kept.isEmpty() && now - kept.getFirst().sinceNanos() >= IDLE_TIMEOUT.toNanos()) {
                    old.add(kept.removeFirst().connection());
                }
                return kept.isEmpty();
            });
            sweeping = !idle.isEmpty();
            if (sweeping) {
                sweepLater(loop);
            }
        }
        old.forEach(PeerClient::end);
    }

    private static void end(PeerHttpConnection connection) {
        try {
            connection.loop().execute(connection::close);
        } catch (RejectedExecutionException e) {
            // The event loop has stopped and has closed the connection.
        }
    }

    /** Closes all connections. Requests in flight fail, and so do later ones. */
    @Override
    public void close() {
        List<PeerHttpConnection> open;
        synchronized (this) {
            closed = true;
            open = new ArrayList<>(busy);
            idle.values().forEach(kept -> kept.forEach(one -> open.add(one.connection())));
            idle.clear();
        }
        open.forEach(PeerClient::end);
    }
}
