package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.transport.inprocess.ClientStream;
import dev.cairn.transport.inprocess.InProcessPort;
import dev.cairn.transport.inprocess.Response;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The events of a range, revision by revision. When its stream ends, it opens another one after the last revision that
 * it has received. It holds the events of one response, and asks for the next when they are taken.
 */
final class EventStream implements ItemSource<List<Event>> {
    /** An idle watch has to learn of new revisions, or it could not resume after a compaction. */
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final WatchRequest PROGRESS = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private final Caller caller;
    private final Connection connection;
    private final WatchCreateRequest.Builder request;
    private final Deque<List<Event>> received = new ArrayDeque<>();
    private final Runnable atEnd;
    private long revision;
    private @Nullable Attempt attempt;
    private @Nullable CompletableFuture<List<Event>> reader;
    private @Nullable EtcdException failure;
    private Future<?> timer = CompletableFuture.completedFuture(null);

    /** Opens the stream on the client thread. */
    EventStream(Caller caller, KeyRange keys, long afterRevision, boolean previousValues) {
        this.caller = caller;
        this.connection = caller.connection();
        this.revision = afterRevision;
        this.request = WatchCreateRequest.newBuilder()
                .setKey(Messages.wrap(keys.start()))
                .setRangeEnd(Messages.wrap(keys.end()))
                .setPrevKv(previousValues);
        this.atEnd = () -> connection.execute(this::close);
        connection.execute(this::open);
        connection.atEnd(atEnd);
    }

    @Override
    public CompletableFuture<List<Event>> next() {
        CompletableFuture<List<Event>> item = new CompletableFuture<>();
        reader = item;
        serve();
        return item;
    }

    @Override
    public void close() {
        received.clear();
        fail(ItemSource.closedError());
    }

    private void serve() {
        CompletableFuture<List<Event>> waiting = reader;
        if (waiting != null && (!received.isEmpty() || failure != null)) {
            reader = null;
            if (received.isEmpty()) {
                waiting.completeExceptionally(failure);
            } else {
                waiting.complete(Collections.unmodifiableList(received.remove()));
            }
        }
        if (received.isEmpty() && attempt != null) {
            attempt.stream.next();
        }
    }

    private void open() {
        if (failure != null) {
            return;
        }
        String token = caller.login().token();
        if (token == null) {
            caller.login()
                    .renew(caller)
                    .whenComplete((done, cause) ->
                            connection.execute(cause == null ? this::open : () -> fail(Errors.of(cause))));
            return;
        }
        Optional<InProcessPort> port = connection.port();
        if (port.isEmpty()) {
            timer = connection.schedule(Connection.RETRY_NANOS, this::open);
            return;
        }
        attempt = new Attempt(port.get(), token);
        timer = connection.schedule(PROGRESS_NANOS, this::requestProgress);
    }

    private void requestProgress() {
        if (attempt != null && received.isEmpty()) {
            attempt.stream.offer(PROGRESS);
        }
        timer = connection.schedule(PROGRESS_NANOS, this::requestProgress);
    }

    private void receive(Attempt from, WatchResponse response) {
        if (response.getCanceled()) {
            ended(from, Errors.ofWatch(response));
            return;
        }
        for (dev.cairn.proto.mvccpb.Event each : response.getEventsList()) {
            Event event = Messages.event(each);
            if (event.revision() != revision) {
                revision = event.revision();
                received.add(new ArrayList<>());
            }
            received.getLast().add(event);
        }
        // The header of any other response may be ahead of the events.
        if (response.getEventsCount() == 0 && !response.getCreated()) {
            revision = Math.max(revision, response.getHeader().getRevision());
        }
        serve();
    }

    private void ended(Attempt from, Status status) {
        if (from != attempt) {
            return;
        }
        EtcdException.Reason reason = Errors.reasonOfRead(status);
        if (reason == EtcdException.Reason.UNAVAILABLE
                || (Errors.needsLogin(status) && caller.login().forget(from.token))) {
            disconnect();
            timer = connection.schedule(Connection.RETRY_NANOS, this::open);
        } else {
            fail(new EtcdException(reason, Errors.textOf(status)));
        }
    }

    private void fail(EtcdException cause) {
        failure = failure == null ? cause : failure;
        connection.forget(atEnd);
        disconnect();
        serve();
    }

    private void disconnect() {
        timer.cancel(false);
        Attempt last = attempt;
        attempt = null;
        if (last != null) {
            last.stream.cancel();
        }
    }

    /** One stream. Moves its events from the member's threads to the client thread. */
    private final class Attempt implements ClientStream.Listener<WatchResponse> {
        private final String token;
        private final ClientStream<WatchRequest> stream;

        Attempt(InProcessPort port, String token) {
            this.token = token;
            WatchRequest create = WatchRequest.newBuilder()
                    .setCreateRequest(request.setStartRevision(revision + 1))
                    .build();
            // Leaving a member that has lost its leader is of use only if there is another one.
            stream =
                    port.start(WatchGrpc.getWatchMethod(), Caller.headers(token, connection.failsOver()), create, this);
        }

        @Override
        public void onResponse(Response<WatchResponse> response) {
            connection.execute(() -> {
                if (attempt != this) {
                    response.discard();
                    return;
                }
                try {
                    receive(this, response.read(connection.responseBytesMax()));
                } catch (StatusRuntimeException e) {
                    ended(this, e.getStatus());
                }
            });
        }

        @Override
        public void onClose(Status status) {
            connection.execute(() -> ended(this, status));
        }
    }
}
