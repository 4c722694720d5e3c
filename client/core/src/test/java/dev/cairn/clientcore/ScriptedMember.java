package dev.cairn.clientcore;

import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.EndpointChooser;
import dev.cairn.clientcore.port.UndecodedResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;

/** A member whose responses a test gives one by one, and a client of it. One thread, and virtual time. */
public final class ScriptedMember implements EndpointChooser, Endpoint {
    private record Open(Object request, CallStream.Listener<Object> listener) {}

    private final Queue<Open> open = new ArrayDeque<>();
    private final Queue<Runnable> callbacks = new ArrayDeque<>();
    private long nanos;
    public boolean remote;

    /** Its reads may take 10,000 bytes. */
    public final Connection connection = new Connection(this, true, 40_000, () -> nanos, failure -> {}, callbacks::add);

    public final BlockingClient client = new BlockingClient(connection);

    public void advance(Duration time) {
        run();
        nanos += time.toNanos();
        run();
    }

    public void run() {
        for (SimulatedEngine.run(client); !callbacks.isEmpty(); SimulatedEngine.run(client)) {
            callbacks.remove().run();
        }
    }

    /** Answers the oldest open request with a message or a status, and returns that request. */
    public Object answer(Object response) {
        run();
        Open call = open.remove();
        if (response instanceof Status status) {
            call.listener.onClose(status);
        } else {
            call.listener.onReply(new Ready(response));
        }
        run();
        return call.request;
    }

    /** Sends a message on the oldest open stream, which stays open. */
    public void stream(Object response) {
        run();
        open.element().listener.onReply(new Ready(response));
        run();
    }

    /** Lets time pass while each callback hangs for good, and returns their number. */
    public int hangCallbacksFor(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            SimulatedEngine.run(client);
            nanos += Duration.ofSeconds(1).toNanos();
        }
        int hanging = callbacks.size();
        callbacks.clear();
        return hanging;
    }

    @Override
    public boolean isRemote() {
        return remote;
    }

    public boolean isIdle() {
        return open.isEmpty();
    }

    @Override
    @SuppressWarnings("unchecked") // The test gives responses of the right class.
    public <Q, R> CallStream<Q> start(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            boolean repeatable,
            CallStream.Listener<R> listener) {
        Open call = new Open(request, (CallStream.Listener<Object>) listener);
        open.add(call);
        return new CallStream<>() {
            @Override
            public void offer(Q more) {}

            @Override
            public void next() {}

            @Override
            public void cancel() {
                open.remove(call);
            }
        };
    }

    @Override
    public Optional<Endpoint> current() {
        return Optional.of(this);
    }

    @Override
    public void checkQuorum(Runnable onConfirmed) {
        onConfirmed.run();
    }

    @Override
    public Duration silenceMax() {
        return Duration.ofSeconds(1);
    }

    private record Ready(Object response) implements UndecodedResponse<Object> {
        @Override
        public boolean isLong() {
            return false;
        }

        @Override
        public Object read(long bytesMax) {
            return response;
        }

        @Override
        public void discard() {}
    }
}
