package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.Holding;
import dev.cairn.serving.OffloadedTask;
import dev.cairn.serving.OffloadedTask.CheckedSupplier;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.RequestReservation;
import dev.cairn.threads.FairExecutor;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.calls.RequestLimits;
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
    private enum State {
        /** The data that has arrived may hold a whole request. */
        READING,
        /** The next request has not arrived completely. */
        AWAITING_DATA,
        /** The next request is dense. The state lasts from its wait for memory until its outcome is taken. */
        DECODING,
        /** The only request has been read, and the call has not taken it. Further data is discarded. */
        HOLDING_ONLY,
        /** There are no more requests. Further data is discarded. */
        ENDED
    }

    /** How much of the client's data has arrived. */
    private enum Input {
        ARRIVING,
        COMPLETE,
        /** All data came as the body of an HTTP request, and is counted with that. */
        WHOLE_BODY
    }

    private final ConnectionMemory memory;
    private final JsonMessageReader reader;
    private final Holding held;
    private final Executor decoder;
    private final Executor eventLoop;
    private final Message prototype;
    private State state = State.READING;
    private Input input = Input.ARRIVING;
    private JsonFramer framer;
    private @Nullable Q only;
    private Runnable whenTaken = () -> {};
    private Runnable whenDecoded = () -> {};

    /** The memory of the dense request that is next, or was the only one. */
    private @Nullable RequestReservation dense;

    /** The text of that request, unless it is counted as a body. */
    private final Holding denseText;

    /** The pool's work on that request. */
    private @Nullable OffloadedTask<?, ?> decoding;

    /** The outcome of that request, once it is decoded or refused. */
    private @Nullable CheckedSupplier<Message, JsonFormatException> decoded;

    JsonRequests(
            JsonMessageReader reader, MethodDescriptor<Q, ?> method, HttpConnection connection, FairExecutor decoders) {
        this.memory = connection.memory();
        this.framer = newFramer();
        this.denseText = memory.buffered();
        this.held = memory.arriving();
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
        add(json);
        input = Input.WHOLE_BODY;
    }

    /** Adds more JSON. Data after the last request is discarded. */
    void add(byte[] json) {
        if (state == State.AWAITING_DATA) {
            state = State.READING;
        }
        if (takesData()) {
            framer.add(json);
        }
    }

    private boolean takesData() {
        return state != State.HOLDING_ONLY && state != State.ENDED;
    }

    /**
     * Counts the data that waits for more data, or for the call. Data that came with the request is counted with it.
     */
    void count() {
        held.resize(takesData() ? PortMemory.countOfBody(framer.capacity()) : 0);
    }

    @Override
    public void close() {
        state = State.ENDED;
        framer = newFramer();
        held.release();
        releaseDense();
        decoded = null;
        if (decoding != null) {
            decoding.cancel();
        }
    }

    /** No more data will be added. */
    void complete() {
        input = Input.COMPLETE;
    }

    /** Whether the call is waiting for a request of which only a part has arrived. */
    boolean awaitsData() {
        return state == State.AWAITING_DATA;
    }

    /** Number of bytes that have arrived and have not been read. */
    int held() {
        return takesData() ? framer.held() : 0;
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
        if (request == null && !isExhausted()) {
            return false;
        }
        only = typed(request == null ? prototype : request);
        state = State.HOLDING_ONLY;
        framer = newFramer();
        return true;
    }

    @Override
    public @Nullable Q next() {
        if (state == State.HOLDING_ONLY) {
            Q request = only;
            only = null;
            state = State.ENDED;
            return request;
        }
        try {
            Message request = read();
            if (request != null) {
                releaseDense();
                whenTaken.run();
                return typed(request);
            }
            if (isExhausted()) {
                state = State.ENDED;
            } else if (awaitsData() && held() > 0) {
                // Reading may be paused. It resumes in a task, because it may add data at once.
                eventLoop.execute(whenTaken);
            }
        } catch (JsonFormatException e) {
            close();
        }
        return null;
    }

    /** Whether the next request lacks data that will never come. */
    private boolean isExhausted() {
        return awaitsData() && input != Input.ARRIVING;
    }

    /** Returns null if no request is available now. The state then gives the reason. */
    private @Nullable Message read() throws JsonFormatException {
        return switch (state) {
            case READING, AWAITING_DATA -> readFromData();
            case DECODING -> takeDecoded();
            case HOLDING_ONLY, ENDED -> null;
        };
    }

    private @Nullable Message takeDecoded() throws JsonFormatException {
        CheckedSupplier<Message, JsonFormatException> outcome = decoded;
        if (outcome == null) {
            return null;
        }
        state = State.READING;
        decoded = null;
        decoding = null;
        return outcome.get();
    }

    private @Nullable Message readFromData() throws JsonFormatException {
        byte[] json = framer.next(input != Input.ARRIVING);
        if (json == null) {
            state = State.AWAITING_DATA;
            return null;
        }
        state = State.READING;
        if (framer.decodedBytes() == 0) {
            return reader.read(json, prototype);
        }
        decodeInPool(json, framer.decodedBytes());
        return null;
    }

    private void decodeInPool(byte[] json, long decodedBytes) {
        state = State.DECODING;
        boolean wholeBody = input == Input.WHOLE_BODY;
        if (!wholeBody) {
            // These bytes are no longer arriving, so their wait must not be taken for a stall of the client.
            count();
        }
        if (!memory.fitsAlone(decodedBytes)) {
            throw PortMemory.NO_ROOM.asRuntimeException();
        }
        denseText.resize(wholeBody ? 0 : json.length);
        dense = memory.toDecode();
        if (dense.request(decodedBytes, () -> offloadAfterWait(json))) {
            offload(json);
        }
    }

    private void offloadAfterWait(byte[] json) {
        try {
            offload(json);
        } catch (StatusRuntimeException e) {
            decoded = () -> {
                throw e;
            };
            whenDecoded.run();
        }
    }

    private void releaseDense() {
        denseText.release();
        if (dense != null) {
            dense.release();
            dense = null;
        }
    }

    private JsonFramer newFramer() {
        return new JsonFramer(RequestLimits.objectsMax(memory.port()));
    }

    private void offload(byte[] json) {
        CheckedSupplier<Message, JsonFormatException> work = () -> decode(json);
        try {
            decoding = OffloadedTask.start(decoder, work, eventLoop, outcome -> {
                decoded = outcome;
                whenDecoded.run();
            });
        } catch (RejectedExecutionException e) {
            throw PortMemory.NO_ROOM.withCause(e).asRuntimeException();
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
        return state == State.ENDED;
    }

    @SuppressWarnings("unchecked") // The prototype has the request type of the method.
    private Q typed(Message message) {
        return (Q) message;
    }
}
