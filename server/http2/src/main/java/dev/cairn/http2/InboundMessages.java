package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.DenseRequests;
import dev.cairn.serving.Holding;
import dev.cairn.serving.OffloadedTask;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.RequestReservation;
import dev.cairn.serving.ServedCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.InputStream;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one call, from the data of its stream to its service. Confined to the connection's event loop.
 *
 * <p>A message may wait three times: for the memory of its announced length, for room among the connection's responses,
 * and for the memory that decoding adds. Meanwhile, and while the service requests nothing, data is buffered and the
 * stream's window is not reopened. The only request of a call counts until the call ends, and one of a stream until the
 * service has received it.
 */
final class InboundMessages implements WaitingResponses.DelayedCall {
    /** A request of this length decodes to a few KiB at most, so the fields of an ordinary get are not counted. */
    private static final int UNCOUNTED_BYTES_MAX = 128;

    private enum State {
        READING,
        AWAITING_MEMORY,
        /** A pool decodes a message, or other connections have their turn. */
        DEFERRED,
        /** The service has been told of the end, or the call has ended. Further data is discarded. */
        ENDED
    }

    private final GrpcStream stream;
    private final ServedCall<Object, ?> call;
    private final MethodDescriptor<Object, ?> method;
    private final MessageDeframer reader;
    private final ByteBufAllocator allocator;
    private final ConnectionMemory memory;
    private final Turns turns;
    private final ReceiveWindows windows;
    private final WaitingResponses responses;

    /** Whether the client sends only one message. */
    private final boolean single;

    private State state = State.READING;

    /** Whether a delivery runs. The service may request more messages from within it. */
    private boolean delivering;

    /** Whether the service has been given a message. */
    private boolean established;

    private @Nullable ByteBuf buffer;
    private @Nullable Holding buffered;

    // The current message. A short one needs none of these.
    private @Nullable RequestReservation receiving;
    private @Nullable RequestReservation decoding;
    private @Nullable OffloadedTask<?, ?> offloaded;

    /** The message if it is complete and waits, as it was on the wire. */
    private @Nullable InputStream parked;

    InboundMessages(
            StreamEnvironment environment,
            GrpcStream stream,
            ServedCall<Object, ?> call,
            @Nullable Compression compression) {
        this.stream = stream;
        this.allocator = environment.channel().alloc();
        this.memory = environment.memory();
        this.turns = environment.turns();
        this.windows = environment.windows();
        this.responses = environment.responses();
        this.call = call;
        this.method = call.getMethodDescriptor();
        this.single = method.getType().clientSendsOneMessage();
        this.reader = new MessageDeframer(
                environment.settings().messageBytesMax(), compression == null ? null : compression.decompressor());
    }

    boolean awaitsMemory() {
        return state == State.AWAITING_MEMORY;
    }

    /** The data is valid only during the call. */
    void receive(ByteBuf data) {
        if (buffer == null) {
            deliver(data);
        }
        if (data.isReadable() && state != State.ENDED) {
            keep(data);
        }
        deliverEnd();
        updateWindow();
    }

    private void keep(ByteBuf data) {
        if (buffer == null) {
            buffer = allocator.heapBuffer(data.readableBytes());
        }
        if (buffered == null) {
            buffered = memory.buffered();
        }
        if (!buffered.tryResize(buffer.writeBytes(data).capacity())) {
            stream.fail(PortMemory.NO_ROOM);
        }
    }

    /** The service accepts this many more messages. */
    void request(int count) {
        call.addDemand(count);
        if (!delivering && buffer != null) {
            deliverBuffered();
        }
    }

    /** Ends a wait. */
    @Override
    public void resume() {
        if (state != State.ENDED) {
            state = State.READING;
            deliverBuffered();
        }
    }

    private void onGranted() {
        turns.run(this::resume);
    }

    private void deliverBuffered() {
        deliver(buffer == null ? Unpooled.EMPTY_BUFFER : buffer);
        if (buffer != null && buffer.isReadable()) {
            buffer.discardSomeReadBytes();
        } else {
            releaseBuffer();
        }
        deliverEnd();
        updateWindow();
    }

    private void deliver(ByteBuf data) {
        delivering = true;
        try {
            while (call.hasDemand() && state == State.READING) {
                InputStream wire = parked == null ? read(data) : parked;
                parked = null;
                if (wire == null) {
                    return;
                }
                if (!tryDecode(wire)) {
                    parked = MessageDeframer.detach(wire);
                    awaitMemory();
                } else if (state == State.READING && reader.isCompressed() && data.isReadable() && turns.isOver()) {
                    // A window of compressed messages can inflate a thousandfold.
                    state = State.DEFERRED;
                    turns.runLater(this::resume);
                }
            }
        } catch (StatusRuntimeException e) {
            stream.fail(e.getStatus());
        } finally {
            delivering = false;
        }
    }

    /** Returns the next message; null if it is incomplete or has no room yet. */
    private @Nullable InputStream read(ByteBuf data) {
        if (!reader.hasLength()) {
            if (!reader.readPrefix(data)) {
                return null;
            }
            releaseMessage();
            if (reader.length() > PortMemory.STREAM_BYTES) {
                receiving = memory.toReceive();
                if (!receiving.request(reader.length(), this::onGranted)) {
                    awaitMemory();
                    return null;
                }
            }
        }
        InputStream wire = reader.readBody(data);
        if (wire != null && receiving != null) {
            receiving.arrived(reader.length());
        }
        return wire;
    }

    private void awaitMemory() {
        state = State.AWAITING_MEMORY;
        windows.narrow();
    }

    /** Returns false if the message has to wait. A compressed message waits as it came, and is inflated again later. */
    private boolean tryDecode(InputStream wire) {
        if (single && responses.delays(this)) {
            return false;
        }
        InputStream message = reader.inflate(wire);
        int bytes = MessageStreams.length(message);
        long objects = countObjects(message, bytes);
        boolean dense = objects > DenseRequests.INLINE_FIELDS_MAX;
        long addedBytes = (reader.isCompressed() ? bytes : 0) + objects * DenseRequests.COUNTED_OBJECT_BYTES;
        if ((single || dense) && addedBytes > PortMemory.STREAM_BYTES && decoding == null) {
            if (!memory.fitsAlone(addedBytes)) {
                throw PortMemory.NO_ROOM.asRuntimeException();
            }
            decoding = memory.toDecode();
            if (!decoding.request(addedBytes, this::onGranted)) {
                return false;
            }
        }
        call.countRequest(bytes);
        established = true;
        if (dense && method.getRequestMarshaller() instanceof DenseRequests marshaller) {
            decodeInPool(marshaller.decoder(memory), MessageDeframer.detach(message));
        } else {
            call.whileOpen(() -> pass(method.parseRequest(message)));
        }
        return true;
    }

    /** Returns 0 if the number does not matter. */
    private long countObjects(InputStream message, int bytes) {
        boolean mayBeDense = bytes > DenseRequests.INLINE_FIELDS_MAX * DenseRequests.FIELD_BYTES_MIN;
        // The service keeps a single request while it waits for a quorum, or for the end of the client's stream.
        boolean kept = single && (bytes > UNCOUNTED_BYTES_MAX || !stream.clientEnded);
        return (mayBeDense || kept) && method.getRequestMarshaller() instanceof DenseRequests marshaller
                ? marshaller.countObjects(message)
                : 0;
    }

    /** Later messages and the end of the input wait for this message. */
    private void decodeInPool(Executor pool, InputStream message) {
        try {
            offloaded = OffloadedTask.start(pool, () -> method.parseRequest(message), turns::submit, decoded -> {
                call.whileOpen(() -> pass(decoded.get()));
                resume();
            });
        } catch (RejectedExecutionException e) {
            throw PortMemory.NO_ROOM.withCause(e).asRuntimeException();
        }
        state = State.DEFERRED;
    }

    private void pass(Object request) {
        call.listener().onMessage(request);
        if (!single) {
            releaseMessage();
        }
    }

    /** Tells the service of the end of the client's data, once it has received all of it. */
    void deliverEnd() {
        if (!stream.clientEnded || state != State.READING || delivering || buffer != null) {
            return;
        }
        state = State.ENDED;
        if (reader.hasPartialMessage()) {
            stream.fail(Status.INTERNAL.withDescription("unexpected EOF"));
        } else {
            call.whileOpen(call.listener()::onHalfClose);
        }
    }

    void updateWindow() {
        if (state != State.AWAITING_MEMORY && buffer == null) {
            stream.openReceiveWindow(reader.missingBytes(), !single && established);
        }
    }

    /** The service receives nothing more. Idempotent. */
    void stop() {
        if (state == State.AWAITING_MEMORY) {
            responses.forget(this);
        }
        if (state == State.AWAITING_MEMORY || reader.hasPartialMessage()) {
            releaseMessage();
        }
        state = State.ENDED;
        parked = null;
        reader.discard();
        if (offloaded != null) {
            offloaded.cancel();
        }
        releaseBuffer();
    }

    /** The stream has ended, and its service keeps no request any more. */
    void close() {
        stop();
        releaseMessage();
    }

    private void releaseMessage() {
        if (receiving != null) {
            receiving.release();
            receiving = null;
        }
        if (decoding != null) {
            decoding.release();
            decoding = null;
        }
    }

    private void releaseBuffer() {
        if (buffer != null) {
            buffer.release();
            buffer = null;
        }
        if (buffered != null) {
            buffered.release();
        }
    }
}
