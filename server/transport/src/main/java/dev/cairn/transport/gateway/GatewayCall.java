package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.http2.ConnectionMemory;
import dev.cairn.http2.ResponsePermits;
import dev.cairn.transport.calls.CallAttributes;
import dev.cairn.transport.calls.Response;
import dev.cairn.transport.http.HttpConnection;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A call of a service for a client that uses JSON, without a transport in between. To the service it is a normal call:
 * it is notified when the client can read more, when the deadline has passed and when the client has disconnected, and
 * its messages are counted like gRPC's.
 *
 * <p>Confined to the event loop of the client's connection, except for the methods that the service calls: it may
 * respond from any thread, and its responses are submitted to the event loop in order. Requests are read one at a time,
 * and none while responses wait for the client, so a client that only sends cannot fill the memory.
 *
 * @param <Q> the request
 * @param <S> the response as the service sends it, which may be encoded already
 */
final class GatewayCall<Q, S> extends ServerCall<Q, S> {
    private static final Logger LOG = LoggerFactory.getLogger(GatewayCall.class);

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

    private final ServerMethodDefinition<Q, S> definition;
    private final MethodDescriptor<Q, ? extends Message> typedMethod;
    private final HttpConnection connection;
    private final ScheduledExecutorService eventLoop;
    private final ServerStreamTracer tracer;
    private final Requests<Q> requests;
    private final Output output;
    private final int messageBytesMax;
    private final Context.CancellableContext context;

    /** Ends when the call holds no response any more. A long one is still being written after the call has ended. */
    private final Context.CancellableContext sending = Context.ROOT.withCancellation();

    private final Attributes attributes;
    private final AtomicInteger unsent = new AtomicInteger();

    private ServerCall.@Nullable Listener<Q> service;
    private @Nullable Future<?> deadline;
    private int wanted;
    private int received;
    private int sent;
    private int openMessages;
    private boolean halfClosed;
    private boolean pumping;
    private boolean wasReady;

    /**
     * The call has ended, and further responses are ignored. Volatile because the service reads it from its own
     * threads.
     */
    private volatile boolean ended;

    private volatile boolean cancelled;

    /**
     * @param typedMethod the same method with the generated response class, which the output needs
     * @param messageBytesMax maximum length of a request in its binary form
     */
    GatewayCall(
            ServerMethodDefinition<Q, S> definition,
            MethodDescriptor<Q, ? extends Message> typedMethod,
            HttpConnection connection,
            ServerStreamTracer tracer,
            Requests<Q> requests,
            Output output,
            int messageBytesMax,
            boolean console) {
        this.definition = definition;
        this.typedMethod = typedMethod;
        this.connection = connection;
        this.eventLoop = connection.eventLoop();
        this.context = ResponsePermits.ofCall(connection.memory(), sending).withCancellation();
        this.tracer = tracer;
        this.requests = requests;
        this.output = output;
        this.messageBytesMax = messageBytesMax;
        // Without the TLS session: its certificate would authenticate the caller, and etcd's gateway does not pass it
        // on either.
        this.attributes = Attributes.newBuilder()
                .set(CallAttributes.EVENT_LOOP, eventLoop)
                .set(ConnectionMemory.KEY, connection.memory())
                .set(HttpOrigin.KEY, new HttpOrigin(console, connection.session()))
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, connection.remoteAddress())
                .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, connection.localAddress())
                .build();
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
        guarded(() -> {
            service = definition.getServerCallHandler().startCall(this, headers.metadata());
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
        sending.cancel(null);
        giveUp();
    }

    /** Ends the call and ignores further responses of the service. Earlier ones are still written. */
    void giveUp() {
        if (!ended) {
            end(Status.CANCELLED);
            cancelService(null);
        }
    }

    private void expire() {
        abort(Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded"));
    }

    /** Answers the client with an error before the service has closed the call. */
    private void abort(Status status) {
        if (!ended) {
            finish(status);
            // Only the cause tells interceptors why the call has ended.
            cancelService(status.asRuntimeException());
        }
    }

    private void cancelService(@Nullable Throwable cause) {
        cancelled = true;
        context.cancel(cause);
        Listener<Q> to = service;
        if (to != null) {
            context.run(to::onCancel);
        }
    }

    private void end(Status status) {
        ended = true;
        requests.close();
        endSendingIfDone();
        Future<?> timer = deadline;
        if (timer != null) {
            timer.cancel(false);
        }
        tracer.streamClosed(status);
    }

    /** Passes requests to the service, as long as it wants more and its responses are read. */
    private void pump() {
        Listener<Q> to = service;
        if (to == null || pumping) {
            return;
        }
        pumping = true;
        try {
            while (!ended && !halfClosed && unsent.get() == 0 && output.isReady()) {
                if (requests.isOver()) {
                    halfClosed = true;
                    guarded(to::onHalfClose);
                    return;
                }
                if (wanted == 0) {
                    return;
                }
                Q request = requests.next();
                if (request == null) {
                    if (requests.isOver()) {
                        continue;
                    }
                    return;
                }
                deliver(to, request);
            }
        } catch (StatusRuntimeException e) {
            abort(e.getStatus());
        } finally {
            pumping = false;
        }
    }

    private void deliver(Listener<Q> to, Q request) {
        int size = ((Message) request).getSerializedSize();
        if (size > messageBytesMax) {
            abort(tooLong(size, messageBytesMax));
            return;
        }
        wanted--;
        tracer.inboundMessage(received++);
        tracer.inboundUncompressedSize(size);
        guarded(() -> to.onMessage(request));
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
        Listener<Q> to = service;
        if (becameReady && to != null) {
            guarded(to::onReady);
        }
    }

    /** An exception from the service ends only this call. */
    private void guarded(Runnable event) {
        if (ended) {
            return;
        }
        try {
            context.run(event);
        } catch (RuntimeException e) {
            LOG.atError()
                    .setMessage("gateway call failed")
                    .addKeyValue("method", typedMethod.getFullMethodName())
                    .setCause(e)
                    .log();
            abort(Status.UNKNOWN.withDescription("Application error processing RPC"));
        }
    }

    private void finish(Status status) {
        end(status);
        output.close(status);
    }

    /** Returns false if the event loop has ended, and with it all connections. */
    private boolean onLoop(Runnable task) {
        try {
            eventLoop.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            cancelled = true;
            return false;
        }
    }

    @Override
    public void request(int count) {
        onLoop(() -> {
            wanted = (int) Math.min(Integer.MAX_VALUE, (long) wanted + count);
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
            if (ended) {
                Response.discard(definition.getMethodDescriptor(), message);
            }
            guarded(() -> {
                wasReady = false;
                forward(message);
            });
            unsent.decrementAndGet();
            notifyReady();
            pump();
        });
        if (!taken) {
            Response.discard(definition.getMethodDescriptor(), message);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        onLoop(() -> {
            if (ended) {
                return;
            }
            finish(status);
            Listener<Q> to = service;
            if (to != null) {
                context.run(to::onComplete);
            }
            context.cancel(null);
        });
    }

    /** Writes a response. If the service sends it as encoded bytes, these are decoded again. */
    private void forward(S message) {
        if (message instanceof Message known && known.getSerializedSize() <= WHOLE_BYTES_MAX) {
            count(known.getSerializedSize());
            output.message(known);
            return;
        }
        InputStream encoded = definition.getMethodDescriptor().streamResponse(message);
        try {
            int length = encoded.available();
            count(length);
            if (length > WHOLE_BYTES_MAX) {
                output.message(new LongMessage(type(), new OpenMessage(encoded), length, preview(message, encoded)));
                return;
            }
            try (encoded) {
                output.message(typedMethod.parseResponse(encoded));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void endSendingIfDone() {
        if (ended && openMessages == 0) {
            sending.cancel(null);
        }
    }

    /** A long response, which the output closes when it has written or abandoned it. */
    private final class OpenMessage extends FilterInputStream {
        OpenMessage(InputStream encoded) {
            super(encoded);
            openMessages++;
        }

        @Override
        public void close() throws IOException {
            InputStream encoded = in;
            if (encoded != null) {
                in = null;
                openMessages--;
                endSendingIfDone();
                encoded.close();
            }
        }
    }

    private @Nullable InputStream preview(S message, InputStream encoded) {
        if (encoded instanceof Previewable previewable) {
            return previewable.preview();
        }
        return message instanceof Message && !typedMethod.getType().serverSendsOneMessage()
                ? definition.getMethodDescriptor().streamResponse(message)
                : null;
    }

    private void count(int length) {
        tracer.outboundMessage(sent++);
        tracer.outboundUncompressedSize(length);
    }

    private Message type() {
        return (Message)
                ((MethodDescriptor.PrototypeMarshaller<?>) typedMethod.getResponseMarshaller()).getMessagePrototype();
    }

    @Override
    public boolean isReady() {
        return !ended && unsent.get() == 0 && output.isReady();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public MethodDescriptor<Q, S> getMethodDescriptor() {
        return definition.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }
}
