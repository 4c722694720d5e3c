package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.http2.OffloadedTask;
import dev.cairn.http2.OffloadedTask.CheckedSupplier;
import dev.cairn.http2.RequestMemory;
import dev.cairn.threads.FairExecutor;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.http.HttpConnection;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one call, read from JSON on demand. A malformed request ends the stream, and everything after it is
 * ignored. A dense request is decoded in a pool, and later ones wait for it. Confined to the event loop of the call.
 */
final class JsonRequests<Q> implements GatewayCall.Requests<Q> {
    private JsonFramer framer = new JsonFramer();
    private final MessageReader reader;
    private final RequestMemory.Holding held;
    private final RequestMemory.Holding dense;
    private final Executor decoder;
    private final Executor eventLoop;
    private final Message prototype;
    private @Nullable Q only;
    private boolean wholeBody;
    private boolean complete;
    private boolean one;
    private boolean over;
    private boolean starved;
    private Runnable whenTaken = () -> {};
    private Runnable whenDecoded = () -> {};

    /** The dense request that is next; null if there is none. */
    private @Nullable OffloadedTask<?, ?> decoding;

    /** The outcome of {@link #decoding}, once the pool has finished it. */
    private @Nullable CheckedSupplier<Message, JsonFormatException> decoded;

    JsonRequests(
            MessageReader reader, MethodDescriptor<Q, ?> method, HttpConnection connection, FairExecutor decoders) {
        this.held = connection.memory().arriving();
        this.dense = connection.memory().standing();
        this.decoder = decoders.of(connection.remoteAddress());
        this.eventLoop = connection.eventLoop();
        this.reader = reader;
        if (!(method.getRequestMarshaller() instanceof PrototypeMarshaller<Q> known)
                || !(known.getMessagePrototype() instanceof Message message)) {
            throw new IllegalArgumentException("unknown request type of method " + method.getFullMethodName());
        }
        this.prototype = message;
    }

    /** Sets the task that runs after each request that is read, and when the next one turns out to be incomplete. */
    void whenTaken(Runnable task) {
        whenTaken = task;
    }

    @Override
    public void whenDecoded(Runnable task) {
        whenDecoded = task;
    }

    /** Adds all JSON at once. It is the body of an HTTP request, and is counted with that. */
    void addWholeBody(byte[] json) {
        wholeBody = true;
        add(json);
        complete();
    }

    /** Adds more JSON. Data after the last request is discarded. */
    void add(byte[] json) {
        starved = false;
        if (!over && !one) {
            framer.add(json);
        }
    }

    /**
     * Counts the data that waits for more data, or for the call. Data that came with the request is counted with it.
     */
    void count() {
        held.resize(over || one ? 0 : RequestMemory.countOfBody(framer.capacity()));
    }

    @Override
    public void close() {
        over = true;
        framer = new JsonFramer();
        held.release();
        dense.release();
        decoded = null;
        if (decoding != null) {
            decoding.cancel();
        }
    }

    /** No more data will be added. */
    void complete() {
        complete = true;
    }

    /** Whether the call is waiting for a request of which only a part has arrived. */
    boolean isStarved() {
        return starved;
    }

    /** Number of bytes that have arrived and have not been read. */
    int held() {
        return over || one ? 0 : framer.held();
    }

    /**
     * Reads the first value as the only request. If the data is complete and has no value, the request is an empty
     * message.
     *
     * @return whether the request is available
     * @throws StatusRuntimeException if there is no room for the request
     */
    boolean takeOnly() throws JsonFormatException {
        Message request = read();
        if (request == null && (decoding != null || !complete)) {
            return false;
        }
        only = typed(request == null ? prototype : request);
        one = true;
        framer = new JsonFramer();
        return true;
    }

    @Override
    public @Nullable Q next() {
        if (over) {
            return null;
        }
        if (one) {
            Q request = only;
            only = null;
            over = true;
            return request;
        }
        try {
            Message request = read();
            if (request != null) {
                dense.release();
                whenTaken.run();
                return typed(request);
            }
            over = complete && decoding == null;
            if (starved && held() > 0) {
                // Reading may be paused. It resumes in a task, because it may add data at once.
                eventLoop.execute(whenTaken);
            }
        } catch (JsonFormatException e) {
            close();
        }
        return null;
    }

    /** Returns null if the next request has not arrived completely, or is being decoded. */
    private @Nullable Message read() throws JsonFormatException {
        CheckedSupplier<Message, JsonFormatException> outcome = decoded;
        if (outcome != null) {
            decoded = null;
            decoding = null;
            return outcome.get();
        }
        if (decoding != null) {
            return null;
        }
        byte[] json = framer.next(complete);
        if (json == null) {
            starved = true;
            return null;
        }
        if (framer.decodedBytes() == 0) {
            return reader.read(json, prototype);
        }
        decodeInPool(json, framer.decodedBytes());
        return null;
    }

    private void decodeInPool(byte[] json, long decodedBytes) {
        if (!wholeBody) {
            // These bytes are no longer arriving, so their wait must not be taken for a stall of the client.
            count();
        }
        if (!dense.tryResize(decodedBytes + (wholeBody ? 0 : json.length))) {
            throw RequestMemory.NO_ROOM.asRuntimeException();
        }
        CheckedSupplier<Message, JsonFormatException> work = () -> decode(json);
        try {
            decoding = OffloadedTask.start(decoder, work, eventLoop, outcome -> {
                decoded = outcome;
                whenDecoded.run();
            });
        } catch (RejectedExecutionException e) {
            throw RequestMemory.NO_ROOM.withCause(e).asRuntimeException();
        }
    }

    /** Runs in the pool. */
    private Message decode(byte[] json) throws JsonFormatException {
        try {
            return reader.read(json, prototype);
        } catch (RuntimeException | OutOfMemoryError e) {
            OutOfMemory.check(e);
            throw Status.INTERNAL.withDescription(e.toString()).withCause(e).asRuntimeException();
        }
    }

    @Override
    public boolean isOver() {
        return over;
    }

    @SuppressWarnings("unchecked") // The prototype has the request type of the method.
    private Q typed(Message message) {
        return (Q) message;
    }
}
