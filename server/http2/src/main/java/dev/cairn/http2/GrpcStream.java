package dev.cairn.http2;

import dev.cairn.serving.Holding;
import dev.cairn.serving.ServedCall;
import dev.cairn.serving.WireMessage;
import io.grpc.Context;
import io.grpc.Drainable;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stream of one call, between its connection and its service. Confined to the connection's event loop, except
 * {@link #onLoop}.
 *
 * <p>Each of the two directions ends once. Requests pass through {@link InboundMessages}. Responses that the client's
 * window does not allow yet are queued here; a service that checks {@code isReady} adds no more. The stream is removed
 * from its connection with the last byte of the response, with a reset from either side, or with the end of the
 * connection. {@link ServedCall} has the states, and tells the service of the end.
 */
final class GrpcStream extends ConnectionStream {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcStream.class);

    private final StreamCall<Object, ?> call;

    /** Tasks from other threads that the event loop has not run yet. */
    private final AtomicInteger pendingTasks = new AtomicInteger();

    private final InboundMessages inbound;

    // Outbound state.
    private final Deque<PendingMessage> outboundMessages = new ArrayDeque<>();
    private final AtomicBoolean awaitsRoom = new AtomicBoolean();
    private boolean headersSent;

    // The end of the response, which is known once the call is draining.
    private @Nullable Status outcome;
    private @Nullable Metadata trailers;

    /** @param compression of the call's messages; null for none */
    @SuppressWarnings("unchecked") // The method's parser and the listener of its call have the same message type.
    GrpcStream(
            StreamEnvironment environment,
            int id,
            RequestHead head,
            ServerMethodDefinition<?, ?> method,
            ServerStreamTracer tracer,
            Context.CancellableContext context,
            @Nullable Compression compression,
            Holding held) {
        super(environment, id, head.contentLength(), held);
        this.call = new StreamCall<>(
                this,
                (ServerMethodDefinition<Object, ?>) method,
                environment.attributes(),
                context,
                head.authority(),
                compression);
        this.inbound = new InboundMessages(environment, this, call, compression);
        call.traceWith(tracer);
    }

    /** Passes the call to its service, unless its deadline has ended it already. */
    void start(Metadata metadata) {
        call.whileOpen(() -> {
            call.startService(metadata);
            call.listener().onReady();
        });
    }

    /**
     * Runs the task on the connection's event loop: at once if the caller is on it and no earlier task of this stream
     * is pending, otherwise after the pending ones. Thread-safe.
     */
    void onLoop(Runnable work) {
        if (turns.isOnLoop() && pendingTasks.get() == 0) {
            turns.run(work);
            return;
        }
        pendingTasks.incrementAndGet();
        turns.submit(() -> {
            pendingTasks.decrementAndGet();
            work.run();
        });
    }

    /** Ends the call without a response. */
    void fail(Status status) {
        respond(null, null, status, new Metadata());
    }

    @Override
    public boolean isClosed() {
        return call.hasEnded();
    }

    // Inbound

    @Override
    void receive(ByteBuf data, boolean endsStream) throws Http2ProtocolException {
        clientEnded = endsStream;
        checkContentLength();
        inbound.receive(data);
    }

    /** The service accepts this many more messages. */
    void request(int count) {
        inbound.request(count);
    }

    @Override
    void deliverEnd() {
        inbound.deliverEnd();
    }

    @Override
    public boolean awaitsMemory() {
        return inbound.awaitsMemory();
    }

    @Override
    public void updateReceiveWindow() {
        inbound.updateWindow();
    }

    // Outbound

    /** Sends the headers, which precede all messages. */
    void sendHeaders(Metadata headers) {
        if (headersSent || !call.isOpen()) {
            return;
        }
        headersSent = true;
        out.writeHeaders(id, headers);
    }

    /** Sends one message of a streaming response. */
    void sendMessage(InputStream message) {
        if (!call.isOpen()) {
            MessageStreams.discard(message);
            return;
        }
        write(message);
    }

    /**
     * Ends the call and sends what has not been sent yet.
     *
     * @param headers null if they were sent or there are none
     * @param message the single response; null if it was sent or there is none
     */
    void respond(@Nullable Metadata headers, @Nullable InputStream message, Status status, Metadata last) {
        if (!call.isOpen()) {
            if (message != null) {
                MessageStreams.discard(message);
            }
            return;
        }
        if (message != null) {
            sendHeaders(headers == null ? new Metadata() : headers);
            write(message);
        } else if (headers != null && !headers.keys().isEmpty()) {
            sendHeaders(headers);
        }
        if (!call.markDraining()) {
            // The stream was reset while the message was written.
            return;
        }
        outcome = status;
        trailers = last;
        inbound.stop();
        if (waitingBytes == 0) {
            finish();
        } else {
            // Some clients read only after they have sent everything, so their window must stay open.
            inbound.updateWindow();
        }
    }

    private void write(InputStream message) {
        int length = MessageStreams.length(message);
        int bytes = MessageDeframer.PREFIX_BYTES + length;
        call.countResponse(length);
        try {
            if (waitingBytes == 0 && bytes <= Math.min(sendWindow(), out.writableNow())) {
                writeNow(message, length);
                return;
            }
            PendingMessage pending = PendingMessage.of(message, length, isSingleResponse(), memory);
            if (!hold(pending.countedBytes)) {
                pending.close();
                return;
            }
            outboundMessages.add(pending);
            waitingBytes += bytes;
            queue();
        } catch (IOException | RuntimeException e) {
            MessageStreams.discard(message);
            failedWriting(e);
        }
    }

    /** Resets the stream, because the client has received only a part of what was announced. */
    private void failedWriting(Exception cause) {
        LOG.atError().setMessage("failed to write response").setCause(cause).log();
        reset(Http2.INTERNAL_ERROR, Status.INTERNAL.withCause(cause));
    }

    private void writeNow(InputStream message, int length) throws IOException {
        int bytes = MessageDeframer.PREFIX_BYTES + length;
        ByteBuf frame = out.beginData(id, bytes);
        int begin = frame.writerIndex();
        try {
            writeTo(frame, message, length);
        } catch (IOException | RuntimeException e) {
            // Remove the header of the frame too.
            frame.writerIndex(begin - Http2.FRAME_HEADER_BYTES);
            throw e;
        }
        out.sent(bytes);
        sendCredit -= bytes;
        onWritten(bytes);
    }

    private static void writeTo(ByteBuf frame, InputStream message, int length) throws IOException {
        frame.writeByte(Compression.flag(message)).writeInt(length);
        int begin = frame.writerIndex();
        if (message instanceof WireMessage wire) {
            MessageStreams.readInto(frame, wire, length);
        } else if (message instanceof Drainable drainable) {
            drainable.drainTo(new ByteBufOutputStream(frame));
        } else {
            frame.writeBytes(message.readAllBytes());
        }
        message.close();
        if (frame.writerIndex() - begin != length) {
            throw new IOException(
                    "response message has " + (frame.writerIndex() - begin) + " bytes, expected " + length);
        }
    }

    @Override
    int writeFrame(int bytes) {
        ByteBuf frame = out.beginData(id, bytes);
        int begin = frame.writerIndex();
        long released = 0;
        try {
            int left = bytes;
            while (left > 0) {
                PendingMessage first = outboundMessages.element();
                left -= first.writeSome(frame, left);
                if (first.isComplete()) {
                    outboundMessages.remove().close();
                    released += first.countedBytes;
                }
            }
        } catch (IOException | RuntimeException e) {
            // Remove the header of the frame too.
            frame.writerIndex(begin - Http2.FRAME_HEADER_BYTES);
            failedWriting(e);
            return 0;
        }
        release(released);
        out.sent(bytes);
        onWritten(bytes);
        if (waitingBytes == 0 && outcome != null) {
            finish();
        } else {
            queue();
        }
        return bytes;
    }

    @Override
    boolean isSingleResponse() {
        return call.getMethodDescriptor().getType().serverSendsOneMessage();
    }

    @Override
    boolean carriesEvents() {
        return call.getMethodDescriptor().getType() == MethodType.BIDI_STREAMING;
    }

    @Override
    boolean hasTicket() {
        return outboundMessages.stream().anyMatch(PendingMessage::hasTicket);
    }

    @Override
    long sharedBytes() {
        return outboundMessages.stream()
                .mapToLong(message -> message.sharedBytes)
                .sum();
    }

    @Override
    void onSharedCounted() {
        for (PendingMessage message : outboundMessages) {
            message.countedBytes += message.sharedBytes;
            message.sharedBytes = 0;
        }
    }

    private void onWritten(int bytes) {
        if (call.onWritten(bytes)) {
            signalReady();
        }
    }

    /** Whether the connection has room for more responses. If not, the service is told when it has. Thread-safe. */
    boolean hasRoom() {
        if (!memory.holdsBackStreams()) {
            return true;
        }
        if (awaitsRoom.compareAndSet(false, true)) {
            turns.submit(responses::awaitRoom);
        }
        return false;
    }

    @Override
    public void onRoom() {
        if (awaitsRoom.compareAndSet(true, false)) {
            signalReady();
        }
    }

    private void signalReady() {
        if (call.isOpen()) {
            // Submitted as a task, so that it does not run within another callback of the service.
            turns.submit(() -> call.whileOpen(call.listener()::onReady));
        }
    }

    private void finish() {
        Status status = outcome;
        Metadata last = trailers;
        if (status == null || last == null) {
            throw new IllegalStateException("call is not draining");
        }
        out.writeTrailers(id, headersSent, status, last);
        if (!clientEnded) {
            // Tells the client to stop sending, because the call has ended.
            out.writeReset(id, Http2.NO_ERROR);
        }
        if (call.markCompleted()) {
            close();
            call.reportEnd(status);
        }
    }

    @Override
    Runnable abandon(Status why) {
        if (!call.markCancelled()) {
            return () -> {};
        }
        close();
        return () -> call.reportEnd(why);
    }

    private void close() {
        leaveConnection();
        inbound.close();
    }

    @Override
    void discardResponse() {
        outboundMessages.forEach(PendingMessage::close);
        outboundMessages.clear();
    }
}
