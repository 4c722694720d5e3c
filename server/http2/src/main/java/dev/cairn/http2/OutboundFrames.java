package dev.cairn.http2;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * What a connection sends, within the client's window for the connection and the room in the socket. Confined to the
 * connection's event loop.
 *
 * <p>Waiting responses are written in rounds, whose length the {@link WriteBudget} sets. Between two rounds, the event
 * loop polls all its sockets. Otherwise a connection with a large window would send a long response at once, and would
 * starve connections whose windows are still small, which send one frame per poll. Responses that can be sent at once
 * do not wait for a round.
 */
final class OutboundFrames {
    private enum Round {
        /** The last round has emptied the queue. */
        FIRST,
        /** The last round has left responses in the queue, and the next one may begin. */
        NEXT,
        /** The round is used up, and the event loop has not polled its sockets since. */
        OVER
    }

    final FrameWriter writer;
    final SendQueue queue;

    private final Channel channel;
    private final WriteBudget rounds;
    private final PingGuard pings;
    private final BandwidthProbes probes;
    private int sendWindow = Http2.INITIAL_WINDOW;
    private int initialSendWindow = Http2.INITIAL_WINDOW;
    private long sentBytes;
    private Round round = Round.FIRST;
    private boolean flushing;
    private boolean closed;

    private int highestReset;

    OutboundFrames(ChannelHandlerContext ctx, SendQueue queue, WriteBudget rounds, PingGuard pings) {
        this.writer = new FrameWriter(ctx);
        this.queue = queue;
        this.channel = ctx.channel();
        this.rounds = rounds;
        this.pings = pings;
        this.probes = new BandwidthProbes(() -> writer.ping(BandwidthProbes.PAYLOAD, true), this::afterProbeDelay);
    }

    private void afterProbeDelay(Runnable acknowledge) {
        Runnable send = () -> {
            acknowledge.run();
            writer.flush();
        };
        channel.eventLoop().schedule(send, BandwidthProbes.DELAY_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }

    boolean hasUnsent() {
        return !closed && (!writer.isEmpty() || !queue.isEmpty());
    }

    void allowRound() {
        if (round == Round.OVER) {
            round = queue.isEmpty() ? Round.FIRST : Round.NEXT;
        }
    }

    /** Sends the collected frames and a round of waiting responses. Returns whether another round could follow now. */
    boolean sendRound() {
        if (closed || flushing) {
            return false;
        }
        int allowed = switch (round) {
            case FIRST -> WriteBudget.BYTES;
            case NEXT -> rounds.bytesAfterWait();
            case OVER -> 0;
        };
        int left = allowed;
        flushing = true;
        try {
            do {
                while (left > 0 && canSendQueued()) {
                    left -= queue.writeNext();
                }
                writer.flush();
            } while (left > 0 && canSendQueued());
        } finally {
            flushing = false;
        }
        if (left < allowed) {
            rounds.ended();
            round = queue.isEmpty() ? Round.FIRST : Round.NEXT;
        }
        if (!canSendQueued()) {
            return false;
        }
        round = Round.OVER;
        return true;
    }

    private boolean canSendQueued() {
        return !queue.isEmpty() && writableNow() > 0;
    }

    /** Ends writing. Returns the collected frames, which the caller must release. */
    ByteBuf close() {
        closed = true;
        ByteBuf last = writer.close();
        return last == null ? Unpooled.EMPTY_BUFFER : last;
    }

    int initialSendWindow() {
        return initialSendWindow;
    }

    void setInitialSendWindow(int bytes) {
        initialSendWindow = bytes;
    }

    void extendSendWindow(int increment) throws Http2ProtocolException {
        if (increment == 0) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "WINDOW_UPDATE frame with increment 0");
        }
        if ((long) sendWindow + increment > Http2.WINDOW_MAX) {
            throw Http2ProtocolException.ofConnection(
                    Http2.FLOW_CONTROL_ERROR, "flow-control window exceeds 2^31-1 bytes");
        }
        sendWindow += increment;
    }

    /** Returns how many bytes of data one frame may carry now; 0 if data has to wait. */
    int writableNow() {
        return closed || !channel.isWritable() ? 0 : Math.max(0, Math.min(sendWindow, Http2.MIN_FRAME_BYTES_MAX));
    }

    /** The data of all streams since the start. */
    long sentBytes() {
        return sentBytes;
    }

    void acknowledgePing(long payload, boolean hasCalls) throws Http2ProtocolException {
        if (pings.isTooMany(hasCalls, System.nanoTime())) {
            throw Http2ProtocolException.ofConnection(Http2.ENHANCE_YOUR_CALM, "too_many_pings");
        }
        if (payload == BandwidthProbes.PAYLOAD) {
            probes.onProbe();
        } else {
            writer.ping(payload, true);
        }
    }

    /** Begins a DATA frame. The caller must write its bytes to the returned buffer. */
    ByteBuf beginData(int id, int bytes) {
        pings.reset();
        probes.beforeData(bytes);
        return writer.data(id, bytes);
    }

    /** Takes the bytes of a DATA frame off the connection's send window. */
    void sent(int bytes) {
        sendWindow -= bytes;
        sentBytes += bytes;
    }

    void writeHeaders(int id, Metadata metadata) {
        pings.reset();
        writer.headers(id, false, to -> HeaderWriter.writeHeaders(to, metadata));
    }

    /** Writes the headers of a response to a request that is not a gRPC call. */
    void writeHttpHeaders(int id, int status, Map<String, String> headers) {
        pings.reset();
        writer.headers(id, false, to -> HeaderWriter.writeHttpResponse(to, status, headers));
    }

    /** Ends such a response. */
    void writeEnd(int id) {
        writer.dataEnd(id);
    }

    /** Ends a call. Writes the headers too if they have not been sent. */
    void writeTrailers(int id, boolean headersSent, Status status, Metadata metadata) {
        pings.reset();
        writer.headers(id, true, to -> {
            if (!headersSent) {
                HeaderWriter.writeHeaders(to, new Metadata());
            }
            HeaderWriter.writeTrailers(to, status, metadata);
        });
    }

    void writeReset(int id, int error) {
        highestReset = Math.max(highestReset, id);
        writer.reset(id, error);
    }

    /**
     * Whether this side may have reset the stream. Frames that were on their way then get no answer (RFC 9113, 5.1).
     * One number stands for all such streams, because the RFC permits discarding the frames of any closed stream.
     */
    boolean mayHaveReset(int id) {
        return id <= highestReset;
    }

    /**
     * Answers a request that does not become a call.
     *
     * @param httpStatus 0 for the usual headers of a gRPC response
     */
    void refuse(int id, boolean endsStream, Status status, int httpStatus) {
        writer.headers(id, true, to -> {
            if (httpStatus == 0) {
                HeaderWriter.writeHeaders(to, new Metadata());
            } else {
                HeaderWriter.writeHttpError(to, httpStatus);
            }
            HeaderWriter.writeTrailers(to, status, new Metadata());
        });
        if (!endsStream) {
            writeReset(id, Http2.NO_ERROR);
        }
    }
}
