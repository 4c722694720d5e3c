package dev.cairn.http2;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.Holding;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.function.IntConsumer;

/**
 * A stream of a connection, whether it carries a gRPC call or another request: the checks of what the client sends, and
 * the flow control of the response. Confined to the connection's event loop.
 */
abstract class ConnectionStream implements SendQueue.Sender, ReceiveWindows.Receiver, WaitingResponses.Responder {
    final int id;
    final ConnectionMemory memory;
    final OutboundFrames out;
    final Turns turns;
    final WaitingResponses responses;
    final ReceiveWindows windows;
    private final IntConsumer onClosed;
    private final long contentLength;

    // Inbound state.
    /** The receive window minus the initial one, which {@link ReceiveWindows} changes for all streams at once. */
    private long receiveCredit;

    long received;

    /** The client has ended its side of the stream. */
    boolean clientEnded;

    /** Counts the memory of the stream itself and of its headers. */
    private final Holding held;

    // Outbound state.
    /** The send window minus the initial one, which the client can change for all streams at once. */
    long sendCredit;

    /** Bytes of the response that the client or the socket does not accept yet; 0 after the end of the stream. */
    long waitingBytes;

    private boolean queued;

    /** The memory of the waiting response that is counted. */
    private long countedBytes;

    /** The number of checks for stalls since the client last took a part of the response. */
    private int idleChecks;

    /** @param contentLength length of all data together; negative if the client does not send it */
    ConnectionStream(StreamEnvironment environment, int id, long contentLength, Holding held) {
        this.id = id;
        this.memory = environment.memory();
        this.out = environment.out();
        this.turns = environment.turns();
        this.responses = environment.responses();
        this.windows = environment.windows();
        this.onClosed = environment.onClosed();
        this.contentLength = contentLength;
        this.held = held;
    }

    final long sendWindow() {
        return out.initialSendWindow() + sendCredit;
    }

    /** Receives data from the client. The buffer is valid only during the call. */
    final void data(ByteBuf data, int flowBytes, boolean endsStream) throws Http2ProtocolException {
        if (clientEnded) {
            throw Http2ProtocolException.ofStream(id, Http2.STREAM_CLOSED, "DATA frame after END_STREAM");
        }
        // A client that has not seen the server's settings yet may use the protocol's default.
        if (flowBytes > Http2.INITIAL_WINDOW + receiveCredit) {
            throw Http2ProtocolException.ofStream(
                    id, Http2.FLOW_CONTROL_ERROR, "DATA frame exceeds the stream's flow-control window");
        }
        receiveCredit -= flowBytes;
        received += data.readableBytes();
        receive(data, endsStream);
    }

    /** Receives data that the client's window allows. */
    abstract void receive(ByteBuf data, boolean endsStream) throws Http2ProtocolException;

    /**
     * Reopens the window if half of it is used, or if it does not allow the reserved bytes.
     *
     * @param established whether the stream keeps its usual window while that of new streams is narrow
     */
    final void openReceiveWindow(long reservedBytes, boolean established) {
        int initial = windows.initialBytes();
        int usual = established ? ReceiveWindows.STREAM_BYTES : initial;
        long window = initial + receiveCredit;
        long wanted = Math.min(reservedBytes, Http2.WINDOW_MAX / 2);
        if (!clientEnded && window < Math.max(wanted, usual / 2) && !isClosed()) {
            int increment = (int) (wanted + usual - window);
            receiveCredit += increment;
            out.writer.windowUpdate(id, increment);
        }
    }

    final void checkContentLength() throws Http2ProtocolException {
        if (contentLength >= 0 && (received > contentLength || clientEnded && received < contentLength)) {
            throw Http2ProtocolException.ofStream(
                    id, Http2.PROTOCOL_ERROR, "data length does not match content-length");
        }
    }

    /**
     * Receives trailers from the client, which only mark the end of the stream. Only called before the client has ended
     * its side.
     */
    final void trailers(boolean endsStream) throws Http2ProtocolException {
        if (!endsStream) {
            throw Http2ProtocolException.ofStream(id, Http2.PROTOCOL_ERROR, "trailers without END_STREAM");
        }
        end();
    }

    /** The client has ended its side of the stream. */
    final void end() throws Http2ProtocolException {
        clientEnded = true;
        checkContentLength();
        deliverEnd();
    }

    /** Tells the receiver that the data is complete. */
    abstract void deliverEnd();

    /** Changes the send window by this many bytes, which may be negative. */
    final void adjustSendWindow(long bytes) throws Http2ProtocolException {
        if (sendWindow() + bytes > Http2.WINDOW_MAX) {
            throw Http2ProtocolException.ofStream(
                    id, Http2.FLOW_CONTROL_ERROR, "flow-control window exceeds 2^31-1 bytes");
        }
        sendCredit += bytes;
        queue();
    }

    /** Joins the connection's queue of senders, if data waits and the stream's window is open. */
    final void queue() {
        if (!queued && waitingBytes > 0 && sendWindow() > 0) {
            queued = true;
            out.queue.add(this, priority());
        }
    }

    private SendQueue.Priority priority() {
        if (waitingBytes <= Http2.MIN_FRAME_BYTES_MAX) {
            return SendQueue.Priority.SHORT;
        }
        return carriesEvents() ? SendQueue.Priority.EVENTS : SendQueue.Priority.BULK;
    }

    boolean carriesEvents() {
        return false;
    }

    @Override
    public final int writeSome() {
        queued = false;
        int bytes = (int) Math.min(Math.min(out.writableNow(), sendWindow()), waitingBytes);
        if (bytes <= 0) {
            return 0;
        }
        sendCredit -= bytes;
        waitingBytes -= bytes;
        idleChecks = 0;
        return writeFrame(bytes);
    }

    /** Counts the memory of a part that begins to wait. Resets the stream and returns false if there is no room. */
    final boolean hold(long bytes) {
        if (!memory.holdResponse(bytes, isSingleResponse())) {
            drop();
            return false;
        }
        countedBytes += bytes;
        responses.scheduleCheck();
        return true;
    }

    /** Returns the memory of a part that has been sent, or all that is counted if nothing waits any more. */
    final void release(long bytes) {
        long less = waitingBytes == 0 ? countedBytes : bytes;
        countedBytes -= less;
        memory.releaseResponse(less, isSingleResponse());
        responses.signalRoom();
    }

    @Override
    public void onRoom() {}

    @Override
    public final void checkStall(boolean connectionSent) {
        if (waitingBytes == 0) {
            return;
        }
        // While the client takes other streams, this one only waits for its turn, unless its own window is closed.
        idleChecks = connectionSent && sendWindow() > 0 ? 0 : idleChecks + 1;
        if (memory.hasStoppedReading(idleChecks)) {
            long more = sharedBytes();
            if (!memory.keepUnread(more, isSingleResponse(), hasTicket())) {
                drop();
                return;
            }
            countedBytes += more;
            onSharedCounted();
        }
        responses.scheduleCheck();
    }

    /** Whether the waiting response has a ticket of the queue for memory. */
    boolean hasTicket() {
        return false;
    }

    /** Waiting bytes that are not counted yet, because other streams may hold the same memory. */
    long sharedBytes() {
        return 0;
    }

    /** The {@link #sharedBytes} count as this stream's own from now on. */
    void onSharedCounted() {}

    private void drop() {
        turns.run(() -> out.writeReset(id, Http2.INTERNAL_ERROR));
        Runnable notifySender = abandon(ConnectionMemory.RESPONSE_DROPPED);
        if (isSingleResponse()) {
            // A queued task would keep the call and its response in memory until the end of the turn.
            notifySender.run();
        } else {
            // The caller may be the sender, in the middle of its work.
            turns.submit(notifySender);
        }
    }

    /** Whether the sender has finished when it passes on its response. */
    boolean isSingleResponse() {
        return false;
    }

    /**
     * Writes one frame with this many waiting bytes, and queues the stream again if data remains.
     *
     * @return the number of bytes written
     */
    abstract int writeFrame(int bytes);

    /** Resets a stream that cannot continue. */
    final void reset(int error, Status why) {
        out.writeReset(id, error);
        cancel(why);
    }

    /** The stream has ended before its response was complete. Nothing more is written. */
    final void cancel(Status why) {
        abandon(why).run();
    }

    /** Closes the stream, and returns the task that tells its sender. */
    abstract Runnable abandon(Status why);

    /** Removes the closed stream from its connection, and returns its memory and that of its response. */
    final void leaveConnection() {
        onClosed.accept(id);
        discardResponse();
        waitingBytes = 0;
        release(0);
        held.release();
    }

    /** Drops the parts of the response that have not been sent. */
    abstract void discardResponse();
}
