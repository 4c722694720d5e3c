package dev.cairn.http2;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.util.collection.IntObjectMap;

/** Checks each frame of a client against the state of its stream, and passes it on. Confined to the event loop. */
final class InboundFrames implements FrameReader.FrameListener {
    private final IntObjectMap<ConnectionStream> streams;
    private final StreamOpener opener;
    private final Lifecycle lifecycle;
    private final OutboundFrames out;
    private final ReceiveWindows windows;
    private final WaitingResponses responses;
    private final int metadataBytesMax;
    private final DefaultHttp2HeadersDecoder headers;

    /** The client has raised the initial window of all streams, and they have not been told. */
    private boolean windowsChanged;

    private int lastResetByClient;

    InboundFrames(
            IntObjectMap<ConnectionStream> streams,
            StreamOpener opener,
            Lifecycle lifecycle,
            OutboundFrames out,
            ReceiveWindows windows,
            WaitingResponses responses,
            int metadataBytesMax) {
        this.streams = streams;
        this.opener = opener;
        this.lifecycle = lifecycle;
        this.out = out;
        this.windows = windows;
        this.responses = responses;
        this.metadataBytesMax = metadataBytesMax;
        this.headers = new DefaultHttp2HeadersDecoder(true, metadataBytesMax);
    }

    void handleViolation(Http2ProtocolException violation) {
        if (violation.stream() == 0) {
            lifecycle.goAway(violation.error(), String.valueOf(violation.getMessage()));
            return;
        }
        ConnectionStream stream = streams.get(violation.stream());
        if (stream == null) {
            out.writeReset(violation.stream(), violation.error());
        } else {
            stream.reset(violation.error(), Status.CANCELLED.withDescription(violation.getMessage()));
        }
    }

    @Override
    public void data(int id, ByteBuf data, int flowBytes, boolean endsStream) throws Http2ProtocolException {
        windows.onData(flowBytes);
        responses.onData(flowBytes);
        ConnectionStream stream = streams.get(id);
        if (stream != null) {
            stream.data(data, flowBytes, endsStream);
        } else if (lifecycle.isIdle(id)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "DATA frame on idle stream");
        } else if (!lifecycle.ignores(id) && !mayBeInFlight(id)) {
            throw Http2ProtocolException.ofStream(id, Http2.STREAM_CLOSED, "DATA frame on closed stream");
        }
    }

    /** Whether the client may have sent a frame of this closed stream before it knew of the end. */
    private boolean mayBeInFlight(int id) {
        return out.mayHaveReset(id) && id != lastResetByClient;
    }

    @Override
    public void headers(int id, ByteBuf block, boolean endsStream) throws Http2ProtocolException {
        // Decode headers of refused and ended streams too: they change the HPACK table.
        Http2Headers decoded;
        try {
            decoded = headers.decodeHeaders(id, block);
        } catch (Http2Exception.HeaderListSizeException e) {
            lifecycle.onStreamOpened(id);
            out.refuse(
                    id,
                    endsStream,
                    Status.INTERNAL.withDescription("request headers exceed " + metadataBytesMax + " bytes"),
                    431);
            return;
        } catch (Http2Exception e) {
            if (Http2Exception.isStreamError(e)) {
                lifecycle.onStreamOpened(id);
                throw Http2ProtocolException.ofStream(id, (int) e.error().code(), String.valueOf(e.getMessage()));
            }
            throw Http2ProtocolException.ofConnection(Http2.COMPRESSION_ERROR, String.valueOf(e.getMessage()));
        }
        ConnectionStream known = streams.get(id);
        if (known != null) {
            if (known.clientEnded) {
                throw Http2ProtocolException.ofStream(id, Http2.STREAM_CLOSED, "HEADERS frame after END_STREAM");
            }
            for (CharSequence name : decoded.names()) {
                if (name.charAt(0) == ':') {
                    throw Http2ProtocolException.ofStream(
                            id, Http2.PROTOCOL_ERROR, "pseudo-header " + name + " in trailers");
                }
            }
            known.trailers(endsStream);
            return;
        }
        if ((id & 1) == 0) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "client stream ID must be odd");
        }
        if (!lifecycle.isIdle(id)) {
            if (mayBeInFlight(id) && endsStream && decoded.method() == null) {
                // These are the trailers of a request.
                return;
            }
            throw Http2ProtocolException.ofConnection(Http2.STREAM_CLOSED, "HEADERS frame on closed stream");
        }
        lifecycle.onStreamOpened(id);
        if (!lifecycle.ignores(id)) {
            opener.open(id, decoded, endsStream);
        }
    }

    @Override
    public void reset(int id) throws Http2ProtocolException {
        lastResetByClient = id;
        ConnectionStream stream = streams.get(id);
        if (stream != null) {
            stream.cancel(Status.CANCELLED.withDescription("call cancelled by client"));
        } else if (lifecycle.isIdle(id)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "RST_STREAM frame on idle stream");
        }
    }

    @Override
    public void setting(int id, long value) throws Http2ProtocolException {
        switch (id) {
            case Http2.SETTINGS_ENABLE_PUSH -> {
                if (value > 1) {
                    throw Http2ProtocolException.ofConnection(
                            Http2.PROTOCOL_ERROR, "invalid SETTINGS_ENABLE_PUSH: " + value);
                }
            }
            case Http2.SETTINGS_INITIAL_WINDOW_SIZE -> {
                if (value > Http2.WINDOW_MAX) {
                    throw Http2ProtocolException.ofConnection(
                            Http2.FLOW_CONTROL_ERROR, "flow-control window exceeds 2^31-1 bytes");
                }
                windowsChanged |= value > out.initialSendWindow();
                out.setInitialSendWindow((int) value);
            }
            case Http2.SETTINGS_MAX_FRAME_SIZE -> {
                if (value < Http2.MIN_FRAME_BYTES_MAX || value > Http2.MAX_FRAME_BYTES_MAX) {
                    throw Http2ProtocolException.ofConnection(
                            Http2.PROTOCOL_ERROR, "invalid SETTINGS_MAX_FRAME_SIZE: " + value);
                }
                // Accepted but not used: with longer frames, one response would delay all others.
            }
            default -> {
                // Other settings have no effect. The size of the header table has none because the server does not use
                // that table.
            }
        }
    }

    /** Tells the streams of a wider window once for each turn, however many SETTINGS frames that had. */
    void endTurn() {
        if (!windowsChanged) {
            return;
        }
        windowsChanged = false;
        try {
            for (ConnectionStream stream : streams.values()) {
                stream.adjustSendWindow(0);
            }
        } catch (Http2ProtocolException e) {
            // An error that a SETTINGS frame causes is an error of the connection.
            handleViolation(Http2ProtocolException.ofConnection(e.error(), String.valueOf(e.getMessage())));
        }
    }

    @Override
    public void settingsEnd() {
        lifecycle.onSettings();
        out.writer.settingsAcknowledgement();
    }

    @Override
    public void ping(long payload, boolean acknowledges) throws Http2ProtocolException {
        if (acknowledges) {
            lifecycle.onPingAcknowledged(payload);
        } else {
            out.acknowledgePing(payload, !streams.isEmpty());
        }
    }

    @Override
    public void windowUpdate(int id, int increment) throws Http2ProtocolException {
        if (id == 0) {
            out.extendSendWindow(increment);
            return;
        }
        ConnectionStream stream = streams.get(id);
        if (stream == null && lifecycle.isIdle(id)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "WINDOW_UPDATE frame on idle stream");
        }
        if (increment == 0) {
            // Such a frame is wrong in every state of the stream, so check it after the end of the call too.
            throw Http2ProtocolException.ofStream(id, Http2.PROTOCOL_ERROR, "WINDOW_UPDATE frame with increment 0");
        }
        if (stream != null) {
            stream.adjustSendWindow(increment);
        }
    }
}
