package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.ResponseCharge;
import dev.cairn.serving.ServedCall;
import dev.cairn.serving.WireMessage;
import dev.cairn.transport.calls.CallAttributes;
import dev.cairn.transport.http.HttpConnection;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A call of a service for a client that uses JSON, without a transport in between. The service is notified when the
 * client can read more, and the call is cancelled when its deadline has passed or the client has disconnected.
 *
 * <p>Confined to the event loop of the client's connection, except for the methods that the service calls: it may
 * respond from any thread, and its responses are submitted to the event loop in order. Requests are read one at a time,
 * and none while responses wait for the client, so a client that only sends cannot fill the memory.
 *
 * @param <Q> the request
 * @param <S> the response as the service sends it, which may be encoded already
 */
final class GatewayCall<Q, S> extends ServedCall<Q, S> {
    /** Responses with a longer encoding are converted piece by piece. */
    static final int WHOLE_BYTES_MAX = 64 << 10;

    /** Receives the responses. Called on the event loop. */
    interface Output {
        /** Whether the client can read more. */
        boolean isReady();

        void message(Message message);

        /** Takes ownership of the message and its stream. It may be written after {@link #close} was called. */
        void message(LongMessage message);

        /** Called once, after the last message. */
        void close(Status status);

        /** The client has disconnected, possibly after {@link #close}. Nothing more is written. */
        void cancel();
    }

    /** Provides the requests. Called on the event loop. */
    interface Requests<Q> {
        /**
         * Returns the next request; null if none is available now.
         *
         * @throws StatusRuntimeException if there is no room for the request
         */
        @Nullable
        Q next();

        /** Whether there are no more requests. */
        boolean isOver();

        /** Sets the task that runs when a dense request has become available. */
        default void whenDecoded(Runnable task) {}

        /** The call has ended, and reads no more. */
        default void close() {}
    }

    /** The state of the loop that passes requests to the service. */
    private enum Pump {
        /** The service has not started. */
        UNSTARTED,
        IDLE,
        /** The loop is further up in the stack, and will see whatever has changed. */
        RUNNING,
        /** The service has been told that there are no more requests. */
        HALF_CLOSED
    }

    private final MethodDescriptor<Q, ? extends Message> typedMethod;
    private final HttpConnection connection;
    private final ScheduledExecutorService eventLoop;
    private final Requests<Q> requests;
    private final Output output;
    private final int messageBytesMax;

    /** The number of responses that the service has sent and the event loop has not taken yet. */
    private final AtomicInteger unsent = new AtomicInteger();

    private Pump pumpState = Pump.UNSTARTED;
    private @Nullable Future<?> deadline;
    private boolean wasReady;

    /**
     * @param typedMethod the same method with the generated response class, which the output needs
     * @param messageBytesMax maximum length of a request in its binary form
     */
    static <Q, S> GatewayCall<Q, S> create(
            ServerMethodDefinition<Q, S> definition,
            MethodDescriptor<Q, ? extends Message> typedMethod,
            HttpConnection connection,
            ServerStreamTracer tracer,
            Requests<Q> requests,
            Output output,
            int messageBytesMax,
            boolean console) {
        // Without the TLS session: its certificate would authenticate the caller, and etcd's gateway does not pass it
        // on either.
        Attributes attributes = Attributes.newBuilder()
                .set(CallAttributes.EVENT_LOOP, connection.eventLoop())
                .set(ConnectionMemory.KEY, connection.memory())
                .set(HttpOrigin.KEY, new HttpOrigin(console, connection.session()))
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, connection.remoteAddress())
                .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, connection.localAddress())
                .build();
        GatewayCall<Q, S> call =
                new GatewayCall<>(definition, typedMethod, connection, attributes, requests, output, messageBytesMax);
        call.traceWith(tracer);
        return call;
    }

    private GatewayCall(
            ServerMethodDefinition<Q, S> definition,
            MethodDescriptor<Q, ? extends Message> typedMethod,
            HttpConnection connection,
            Attributes attributes,
            Requests<Q> requests,
            Output output,
            int messageBytesMax) {
        super(definition, attributes, Context.ROOT.withCancellation());
        this.typedMethod = typedMethod;
        this.connection = connection;
        this.eventLoop = connection.eventLoop();
        this.requests = requests;
        this.output = output;
        this.messageBytesMax = messageBytesMax;
    }

    /** Starts the call. Must be called once, on the event loop. */
    void start(CallHeaders headers) {
        connection.whenLost(this::cancel);
        requests.whenDecoded(this::pump);
        Duration timeout = headers.timeout();
        if (timeout != null) {
            if (timeout.isNegative() || timeout.isZero()) {
                expire();
                return;
            }
            deadline = eventLoop.schedule(this::expire, timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
        whileOpen(() -> {
            startService(headers.metadata());
            pumpState = Pump.IDLE;
            notifyReady();
        });
        pump();
    }

    /** {@link Requests} may have a new request. */
    void onRequests() {
        pump();
    }

    /** The client may be able to read more. */
    void onWritable() {
        notifyReady();
        pump();
    }

    /** The client has disconnected. */
    void cancel() {
        output.cancel();
        giveUp();
    }

    /** Ends the call and ignores further responses of the service. Earlier ones are still written. */
    void giveUp() {
        if (markCancelled()) {
            end(Status.CANCELLED);
        }
    }

    private void expire() {
        abort(Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded"));
    }

    /** Answers the client with an error before the service has closed the call. */
    private void abort(Status status) {
        if (markCancelled()) {
            end(status);
            output.close(status);
        }
    }

    @Override
    protected void onFailure(Throwable failure) {
        logFailure(failure);
        abort(APPLICATION_ERROR);
    }

    /** This precedes the close of the output, so that the metrics count a call before its client has the answer. */
    private void end(Status status) {
        requests.close();
        if (deadline != null) {
            deadline.cancel(false);
        }
        reportEnd(status);
    }

    /** Passes requests to the service, as long as it wants more and its responses are read. */
    private void pump() {
        if (pumpState != Pump.IDLE) {
            return;
        }
        pumpState = Pump.RUNNING;
        Pump after = Pump.IDLE;
        try {
            while (isReady()) {
                Q request = hasDemand() && !requests.isOver() ? requests.next() : null;
                if (request == null) {
                    break;
                }
                deliver(request);
            }
            if (isReady() && requests.isOver()) {
                after = Pump.HALF_CLOSED;
                whileOpen(listener()::onHalfClose);
            }
        } catch (StatusRuntimeException e) {
            abort(e.getStatus());
        } finally {
            pumpState = after;
        }
    }

    private void deliver(Q request) {
        int size = ((Message) request).getSerializedSize();
        if (size > messageBytesMax) {
            refuse(size, messageBytesMax);
            return;
        }
        countRequest(size);
        whileOpen(() -> listener().onMessage(request));
    }

    /** Ends the call because the client has sent a request that is too long. */
    void refuse(int length, int most) {
        abort(tooLong(length, most));
    }

    static Status tooLong(int length, int most) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "grpc: received message larger than max (" + length + " vs. " + most + ")");
    }

    private void notifyReady() {
        boolean ready = isReady();
        boolean becameReady = ready && !wasReady;
        wasReady = ready;
        if (becameReady) {
            whileOpen(listener()::onReady);
        }
    }

    /** Returns false if the event loop has ended, and with it all connections. */
    private boolean onLoop(Runnable task) {
        try {
            eventLoop.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            // The service can stop its work, but no thread is left to report the end.
            markCancelled();
            return false;
        }
    }

    @Override
    public void request(int count) {
        onLoop(() -> {
            addDemand(count);
            pump();
        });
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // The services send no headers.
    }

    @Override
    public void sendMessage(S message) {
        unsent.incrementAndGet();
        boolean taken = onLoop(() -> {
            if (!isOpen()) {
                WireMessage.discard(message);
            }
            whileOpen(() -> {
                wasReady = false;
                forward(message);
            });
            unsent.decrementAndGet();
            notifyReady();
            pump();
        });
        if (!taken) {
            WireMessage.discard(message);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        onLoop(() -> {
            if (markCompleted()) {
                end(status);
                output.close(status);
            }
        });
    }

    /** Writes a response. If the service sends it as encoded bytes, these are decoded again. */
    private void forward(S message) {
        if (WireMessage.unwrap(message) instanceof Message known && known.getSerializedSize() <= WHOLE_BYTES_MAX) {
            WireMessage.discard(message);
            countResponse(known.getSerializedSize());
            output.message(known);
            return;
        }
        InputStream encoded = getMethodDescriptor().streamResponse(message);
        try {
            int length = encoded.available();
            countResponse(length);
            if (length > WHOLE_BYTES_MAX) {
                forwardLong(message, encoded, length);
                return;
            }
            try (encoded) {
                output.message(typedMethod.parseResponse(encoded));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void forwardLong(S message, InputStream encoded, int length) throws IOException {
        ResponseCharge charge = ResponseCharge.begin(encoded, length, connection.memory());
        if (connection.memory().holdResponse(charge.ownBytes(), isSingleResponse())) {
            output.message(
                    new LongMessage(type(), new OpenMessage(encoded, charge), length, preview(message, encoded)));
        } else {
            charge.end().run();
            encoded.close();
            abort(ConnectionMemory.RESPONSE_DROPPED);
        }
    }

    /** A long response, which is counted until the output has written or abandoned it. */
    private final class OpenMessage extends FilterInputStream {
        private final ResponseCharge charge;

        OpenMessage(InputStream encoded, ResponseCharge charge) {
            super(encoded);
            this.charge = charge;
        }

        @Override
        public void close() throws IOException {
            InputStream encoded = in;
            if (encoded != null) {
                in = null;
                charge.end().run();
                connection.memory().releaseResponse(charge.ownBytes(), isSingleResponse());
                encoded.close();
            }
        }
    }

    private boolean isSingleResponse() {
        return typedMethod.getType().serverSendsOneMessage();
    }

    private @Nullable InputStream preview(S message, InputStream encoded) {
        WireMessage.Sharing shared = encoded instanceof WireMessage wire ? wire.sharing() : null;
        if (shared != null) {
            return shared.preview();
        }
        return WireMessage.unwrap(message) instanceof Message generated && !isSingleResponse()
                ? WireMessage.of(generated, ResponseReservation.UNCOUNTED)
                : null;
    }

    private Message type() {
        return (Message)
                ((MethodDescriptor.PrototypeMarshaller<?>) typedMethod.getResponseMarshaller()).getMessagePrototype();
    }

    @Override
    public boolean isReady() {
        return isOpen() && unsent.get() == 0 && output.isReady();
    }
}
