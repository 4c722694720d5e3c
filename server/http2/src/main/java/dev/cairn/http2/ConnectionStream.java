package dev.cairn.http2;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;

/**
 * A stream of a connection, whether it carries a gRPC call or another request: the checks of what the client sends, and
 * the flow control of the response. Confined to the connection's event loop.
 */
abstract class ConnectionStream {
    /** The memory of a stream and its call, without the response. */
    static final int STREAM_BYTES = 2048;

    final GrpcConnection connection;
    final int id;
    private final long contentLength;

    // Inbound state.
    int receiveWindow = GrpcConnection.STREAM_WINDOW;
    long received;

    /** The client has ended its side of the stream. */
    boolean clientEnded;

    /** The stream itself, its headers, and its request once that is complete. */
    final RequestMemory.Holding held;

    // Outbound state.
    /** The send window minus the initial one, which the client can change for all streams at once. */
    long sendCredit;

    /** Bytes of the response that the client or the socket does not accept yet; 0 after the end of the stream. */
    long waitingBytes;

    private boolean queued;

    /** What this stream has taken of the {@link ResponseBacklog}. */
    private long countedBytes;

    /** The checks of the connection since the client has taken a part of the response. */
    private int idleChecks;

    /** @param contentLength length of all data together; negative if the client does not send it */
    ConnectionStream(GrpcConnection connection, int id, long contentLength, RequestMemory.Holding held) {
        this.connection = connection;
        this.id = id;
        this.contentLength = contentLength;
        this.held = held;
    }

    final long sendWindow() {
        return connection.initialSendWindow() + sendCredit;
    }

    /** Receives data from the client. The buffer is valid only during the call. */
    final void data(ByteBuf data, int flowBytes, boolean endsStream) throws Http2ProtocolException {
        if (clientEnded) {
            throw Http2ProtocolException.ofStream(id, Http2.STREAM_CLOSED, "DATA frame after END_STREAM");
        }
        if (flowBytes > receiveWindow) {
            throw Http2ProtocolException.ofStream(
                    id, Http2.FLOW_CONTROL_ERROR, "DATA frame exceeds the stream's flow-control window");
        }
        receiveWindow -= flowBytes;
        received += data.readableBytes();
        receive(data, flowBytes, endsStream);
    }

    /** Receives data that the client's window allows. */
    abstract void receive(ByteBuf data, int flowBytes, boolean endsStream) throws Http2ProtocolException;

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

    /** Has the connection call {@link #writeSome} when it can send, if there is something that the client accepts. */
    final void queue() {
        if (!queued && waitingBytes > 0 && sendWindow() > 0) {
            queued = true;
            connection.queue(this);
        }
    }

    /**
     * Called when the connection can send. Writes up to {@link #weight} frames, and begins none after this many bytes.
     * Returns the number of bytes written.
     */
    final int writeSome(int budget) {
        queued = false;
        int written = 0;
        for (int frames = weight(); frames > 0 && written < budget; frames--) {
            int bytes = (int) Math.min(Math.min(connection.writableNow(), sendWindow()), waitingBytes);
            if (bytes <= 0) {
                break;
            }
            sendCredit -= bytes;
            waitingBytes -= bytes;
            idleChecks = 0;
            written += writeFrame(bytes);
        }
        return written;
    }

    /** How many frames this stream may write before the next waiting stream of its connection. */
    int weight() {
        return 1;
    }

    /** Counts the memory of a part that begins to wait. Resets the stream and returns false if there is no room. */
    final boolean hold(long bytes) {
        if (!connection.backlog().admit(bytes)) {
            drop();
            return false;
        }
        countedBytes += bytes;
        connection.scheduleStallCheck();
        return true;
    }

    /** Returns the memory of a part that has been sent, or all that is counted if nothing waits any more. */
    final void release(long bytes) {
        long less = waitingBytes == 0 ? countedBytes : bytes;
        countedBytes -= less;
        connection.backlog().release(less);
        connection.signalRoom();
    }

    /** The connection is no longer crowded with responses. */
    void onRoom() {}

    /**
     * Resets the stream if its client has stopped reading and memory is short.
     *
     * @param connectionSent whether any stream was written since the last check; then this one only waits for its turn,
     *     unless its own window is closed
     */
    final void checkStall(boolean connectionSent) {
        if (waitingBytes == 0) {
            return;
        }
        idleChecks = connectionSent && sendWindow() > 0 ? 0 : idleChecks + 1;
        if (idleChecks > ResponseBacklog.IDLE_CHECKS) {
            long more = sharedBytes();
            if (!connection.backlog().keepIdle(more)) {
                drop();
                return;
            }
            countedBytes += more;
            onSharedCounted();
        }
        connection.scheduleStallCheck();
    }

    /** Waiting bytes that are not counted yet, because other streams may hold the same memory. */
    long sharedBytes() {
        return 0;
    }

    /** The {@link #sharedBytes} count as this stream's own from now on. */
    void onSharedCounted() {}

    /** The request may have taken effect, so the error is one that leaves the outcome open. */
    private void drop() {
        connection.run(() -> connection.writeReset(id, Http2.INTERNAL_ERROR));
        Runnable telling = abandon(Status.INTERNAL.withDescription("client does not take the response"));
        if (isSingleResponse()) {
            // A task would keep the call, and its response with it, until the end of the turn.
            telling.run();
        } else {
            // The caller may be the sender, in the middle of its work.
            connection.submit(telling);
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

    /** The stream has ended before its response was complete. Nothing more is written. */
    final void cancel(Status why) {
        abandon(why).run();
    }

    /** Closes the stream, and returns the task that tells its sender. */
    abstract Runnable abandon(Status why);
}
