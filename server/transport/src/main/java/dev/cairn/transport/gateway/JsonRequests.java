package dev.cairn.transport.gateway;

import com.google.protobuf.Message;
import dev.cairn.http2.ConnectionMemory;
import dev.cairn.http2.Holding;
import dev.cairn.http2.OffloadedTask;
import dev.cairn.http2.OffloadedTask.CheckedSupplier;
import dev.cairn.http2.PortMemory;
import dev.cairn.http2.Reservation;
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
    private JsonFramer framer;
    private final ConnectionMemory memory;
    private final MessageReader reader;
    private final Holding held;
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

    /** The memory of the dense request that is next, or was the only one. */
    private @Nullable Reservation dense;

    /** The text of that request, unless it is counted as a body. */
    private final Holding denseText;

    /** The dense request that is next; null if there is none. */
    private @Nullable OffloadedTask<?, ?> decoding;

    /** The outcome of {@link #decoding}, once the pool has finished it. */
    private @Nullable CheckedSupplier<Message, JsonFormatException> decoded;

    JsonRequests(
            MessageReader reader, MethodDescriptor<Q, ?> method, HttpConnection connection, FairExecutor decoders) {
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
        held.resize(over || one ? 0 : PortMemory.countOfBody(framer.capacity()));
    }

    @Override
    public void close() {
        over = true;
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
        if (request == null && (isDecoding() || !complete)) {
            return false;
        }
        only = typed(request == null ? prototype : request);
        one = true;
        framer = newFramer();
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
                releaseDense();
                whenTaken.run();
                return typed(request);
            }
            over = complete && !isDecoding();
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
        if (isDecoding()) {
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

    private boolean isDecoding() {
        return decoding != null || (dense != null && dense.isWaiting());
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
        return over;
    }

    @SuppressWarnings("unchecked") // The prototype has the request type of the method.
    private Q typed(Message message) {
        return (Q) message;
    }
}
