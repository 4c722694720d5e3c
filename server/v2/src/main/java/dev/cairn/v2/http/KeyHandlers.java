package dev.cairn.v2.http;

import dev.cairn.memory.MemoryQueue;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.HttpStream;
import dev.cairn.transport.http.Router;
import dev.cairn.v2.Clocks;
import dev.cairn.v2.ErrorCode;
import dev.cairn.v2.EventStream;
import dev.cairn.v2.KeyRequest;
import dev.cairn.v2.KeysApi;
import dev.cairn.v2.Reply;
import dev.cairn.v2.V2Error;
import dev.cairn.v2.V3Store;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP handler for {@code /v2/keys} and all paths below. Thread-safe; a request is handled on the event loop of its
 * connection.
 */
public final class KeyHandlers {
    /** A write holds its body, its value and its proposal until it has its outcome, even if its client has left. */
    private static final int BODY_COPIES = 3;

    private static final String ROOT = "/v2/keys";
    private static final Set<String> METHODS = Set.of("HEAD", "GET", "PUT", "POST", "DELETE");
    private static final String JSON = "application/json";

    private final KeysApi keys;
    private final String clusterId;
    private final KeyAccess access;
    private final KeyOperations operations;
    private final BiFunction<HttpConnection, BooleanSupplier, V3Store> store;

    /**
     * @param store creates the store for one request, whose results are delivered on the connection's event loop, and
     *     whose watches end when the request is no longer permitted
     */
    public KeyHandlers(
            String clusterId,
            KeyAccess access,
            KeyOperations operations,
            BiFunction<HttpConnection, BooleanSupplier, V3Store> store,
            Clocks clocks) {
        this.keys = new KeysApi(clocks);
        this.operations = operations;
        this.clusterId = clusterId;
        this.access = access;
        this.store = store;
    }

    public void addTo(Router router) {
        router.any(ROOT, this::handle);
        router.under(ROOT + "/", this::handle);
    }

    private CompletionStage<HttpResponse> handle(HttpRequest request) {
        HttpConnection connection = request.connection();
        if (connection == null) {
            throw new IllegalArgumentException("the request has no connection");
        }
        if (!METHODS.contains(request.method())) {
            return CompletableFuture.completedFuture(
                    HttpResponse.plain(405, "Method Not Allowed\n").with("Allow", "HEAD,GET,PUT,POST,DELETE"));
        }
        KeysApi.Parsed parsed = KeysApi.parse(
                request.method(),
                request.path().substring(ROOT.length()),
                request.query(),
                request.header("content-type"),
                request.body());
        KeyRequest asked = parsed.request();
        if (asked == null) {
            V2Error error = parsed.error() == null ? new V2Error(ErrorCode.INVALID_FORM, "", 0) : parsed.error();
            return CompletableFuture.completedFuture(whole(KeysApi.refused(error)));
        }
        // A connection reports its loss only to a task that it has by then, and a reply holds a watcher or memory.
        CompletableFuture<@Nullable Void> lost = new CompletableFuture<>();
        connection.whenLost(() -> lost.complete(null));
        CompletionStage<HttpResponse> response = access.permits(request, asked)
                .thenComposeAsync(
                        permitted -> permitted.getAsBoolean()
                                ? serve(asked, permitted, connection, lost)
                                : CompletableFuture.completedFuture(whole(KeysApi.refused(
                                        new V2Error(ErrorCode.UNAUTHORIZED, "Insufficient credentials", 0)))),
                        connection.eventLoop());
        long heldBytes = (long) BODY_COPIES * request.body().length;
        if (heldBytes > MemoryQueue.SHORT_BYTES) {
            Runnable endCount = connection.memory().countHeld(heldBytes);
            response.whenComplete((reply, failure) -> endCount.run());
        }
        return response;
    }

    private CompletionStage<HttpResponse> serve(
            KeyRequest asked, BooleanSupplier permitted, HttpConnection connection, CompletionStage<?> lost) {
        V3Store v3 = store.apply(connection, permitted);
        lost.thenRun(v3::abandon);
        return keys.serve(asked, v3).handle((reply, failure) -> {
            if (failure != null) {
                v3.release();
                throw new CompletionException(failure);
            }
            if (reply instanceof Reply.Waiting waiting) {
                EventStream events = waiting.events();
                lost.thenRun(events::cancel);
                connection.endWithInput();
                return withRaft(
                        withIndex(
                                HttpResponse.streamed(200, new Body(events)).with("Content-Type", JSON),
                                waiting.index()),
                        v3);
            }
            if (reply instanceof Reply.Listed listed) {
                operations.done(asked.intent(), true);
                lost.thenRun(v3::release);
                return withRaft(
                        withIndex(
                                HttpResponse.streamed(200, new Listing(listed.parts(), v3::release, connection))
                                        .with("Content-Type", JSON),
                                listed.index()),
                        v3);
            }
            v3.release();
            Reply.Complete complete = (Reply.Complete) reply;
            operations.done(asked.intent(), complete.raft());
            return complete.raft() ? withRaft(whole(complete), v3) : whole(complete);
        });
    }

    private HttpResponse whole(Reply.Complete reply) {
        return withIndex(
                HttpResponse.of(reply.status(), JSON, reply.body().getBytes(StandardCharsets.UTF_8)), reply.index());
    }

    private HttpResponse withIndex(HttpResponse response, long index) {
        return response.with("X-Etcd-Cluster-Id", clusterId).with("X-Etcd-Index", Long.toString(index));
    }

    private static HttpResponse withRaft(HttpResponse response, V3Store v3) {
        V3Store.RaftPosition position = v3.position();
        return response.with("X-Raft-Index", Long.toString(position.index()))
                .with("X-Raft-Term", Long.toString(position.term()));
    }

    /** A long response, generated while the connection accepts data. */
    private static final class Listing implements HttpStream {
        /** The number of parts that are written before other tasks of the event loop get a turn. */
        private static final int ROUND_PARTS = 4;

        private final Iterator<String> parts;
        private final Runnable release;
        private final HttpConnection connection;
        private @Nullable Sink sink;
        private boolean resuming;

        Listing(Iterator<String> parts, Runnable release, HttpConnection connection) {
            this.parts = parts;
            this.release = release;
            this.connection = connection;
        }

        @Override
        public void begin(Sink opened) {
            sink = opened;
            onWritable();
        }

        @Override
        public void onWritable() {
            Sink to = sink;
            if (to == null || resuming) {
                return;
            }
            for (int i = 0; parts.hasNext(); i++) {
                if (!to.isWritable()) {
                    return;
                }
                if (i == ROUND_PARTS) {
                    resuming = true;
                    connection.eventLoop().execute(this::resume);
                    return;
                }
                to.write(parts.next().getBytes(StandardCharsets.UTF_8));
            }
            sink = null;
            release.run();
            to.end();
        }

        private void resume() {
            resuming = false;
            onWritable();
        }
    }

    /** Sends events as parts of the response. */
    private static final class Body implements HttpStream {
        private final EventStream events;

        Body(EventStream events) {
            this.events = events;
        }

        @Override
        public void begin(Sink sink) {
            events.begin(new EventStream.Sink() {
                @Override
                public boolean isWritable() {
                    return sink.isWritable();
                }

                @Override
                public void write(String event) {
                    sink.write(event.getBytes(StandardCharsets.UTF_8));
                }

                @Override
                public void end() {
                    sink.end();
                }
            });
        }

        @Override
        public void onWritable() {
            events.onWritable();
        }
    }
}
