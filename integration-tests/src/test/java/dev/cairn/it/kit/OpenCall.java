package dev.cairn.it.kit;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A call of any kind whose responses are read one at a time. It requests a response only when the test asks for one, so
 * a test that does not read is a slow client. Confined to one thread.
 */
public final class OpenCall<Q, R> implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final ClientCall<Q, R> call;
    /** An empty item marks the end of the call. */
    private final BlockingQueue<Optional<R>> received = new LinkedBlockingQueue<>();

    private volatile Status status = Status.UNKNOWN;

    /** Starts the call, and sends its first request. */
    public OpenCall(Channel channel, MethodDescriptor<Q, R> method, Q first) {
        call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R response) {
                        received.add(Optional.of(response));
                    }

                    @Override
                    public void onClose(Status end, Metadata trailers) {
                        status = end;
                        received.add(Optional.empty());
                    }
                },
                new Metadata());
        call.sendMessage(first);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
    }

    public OpenCall<Q, R> send(Q request) {
        call.sendMessage(request);
        return this;
    }

    /** Tells the server that no further request follows. */
    public void halfClose() {
        call.halfClose();
    }

    /**
     * Waits for the next response.
     *
     * @throws StatusRuntimeException if the call has ended instead, even with the status OK
     */
    public R next() {
        return poll().orElseThrow(() -> new AssertionError("neither a response nor the end of the call in " + LIMIT));
    }

    /** Like {@link #next}, but the result is empty if the server stays silent. */
    public Optional<R> poll() {
        call.request(1);
        try {
            return Optional.ofNullable(received.poll(LIMIT.toMillis(), TimeUnit.MILLISECONDS))
                    .map(item -> item.orElseThrow(() -> status.asRuntimeException()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted while waiting for a response", e);
        }
    }

    @Override
    public void close() {
        call.cancel("the test has closed the call", null);
    }
}
