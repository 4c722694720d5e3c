package dev.cairn.http2;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Splits a connection's bytes into frames, makes the checks that do not depend on streams, and passes each complete
 * frame on. Confined to the connection's event loop.
 *
 * <p>States: before the preface; before the first SETTINGS frame; between frames; within a header block, where only
 * CONTINUATION frames of the same stream are allowed. It buffers at most one header block, whose length is bounded. The
 * bytes of an incomplete frame stay with the caller: at most a header and a payload of
 * {@link Http2#MIN_FRAME_BYTES_MAX}, the longest that this server accepts.
 */
final class FrameReader {
    /** Bounds the work that a client can cause with empty CONTINUATION frames. */
    private static final int CONTINUATIONS_MAX = 128;

    private final FrameListener listener;
    private final int blockBytesMax;
    private boolean prefaceRead;
    private boolean settingsRead;

    private @Nullable ByteBuf block;
    private int blockStream;
    private boolean blockEndsStream;
    private int continuations;

    /** Receives frames. Buffers are valid only during the call. */
    interface FrameListener {
        /** @param flowBytes bytes that count against the flow-control windows, including padding */
        void data(int stream, ByteBuf data, int flowBytes, boolean endsStream) throws Http2ProtocolException;

        void headers(int stream, ByteBuf block, boolean endsStream) throws Http2ProtocolException;

        void reset(int stream) throws Http2ProtocolException;

        /** Receives one setting of a SETTINGS frame. */
        void setting(int id, long value) throws Http2ProtocolException;

        /** Called after the last setting of a SETTINGS frame. */
        void settingsEnd() throws Http2ProtocolException;

        void ping(long payload, boolean acknowledges) throws Http2ProtocolException;

        void windowUpdate(int stream, int increment) throws Http2ProtocolException;
    }

    FrameReader(FrameListener listener, int blockBytesMax) {
        this.listener = listener;
        this.blockBytesMax = blockBytesMax;
    }

    /** The memory of the header block that is incomplete. */
    int bufferedBytes() {
        return block == null ? 0 : block.capacity();
    }

    /** Reads the preface or one frame. Returns false if it is not complete yet. */
    boolean read(ByteBuf in) throws Http2ProtocolException {
        if (!prefaceRead) {
            return readPreface(in);
        }
        if (in.readableBytes() < Http2.FRAME_HEADER_BYTES) {
            return false;
        }
        int at = in.readerIndex();
        int length = in.getUnsignedMedium(at);
        int type = in.getUnsignedByte(at + 3);
        if (length > Http2.MIN_FRAME_BYTES_MAX) {
            throw Http2ProtocolException.ofConnection(
                    Http2.FRAME_SIZE_ERROR,
                    "frame of " + length + " bytes exceeds the maximum of " + Http2.MIN_FRAME_BYTES_MAX);
        }
        if (!settingsRead && type != Http2.SETTINGS) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "first frame is not SETTINGS");
        }
        if (in.readableBytes() < Http2.FRAME_HEADER_BYTES + length) {
            return false;
        }
        int flags = in.getUnsignedByte(at + 4);
        int stream = in.getInt(at + 5) & Http2.STREAM_ID_MASK;
        in.skipBytes(Http2.FRAME_HEADER_BYTES);
        int end = in.readerIndex() + length;
        ByteBuf payload = in.slice(in.readerIndex(), length);
        // Skip the frame first: after a stream error, reading continues with the next frame.
        in.readerIndex(end);
        dispatch(type, flags, stream, payload);
        return true;
    }

    private boolean readPreface(ByteBuf in) throws Http2ProtocolException {
        int length = Math.min(in.readableBytes(), Http2.PREFACE.length);
        for (int i = 0; i < length; i++) {
            if (in.getByte(in.readerIndex() + i) != Http2.PREFACE[i]) {
                throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "invalid HTTP/2 client preface");
            }
        }
        if (length < Http2.PREFACE.length) {
            return false;
        }
        in.skipBytes(length);
        prefaceRead = true;
        return true;
    }

    private void dispatch(int type, int flags, int stream, ByteBuf payload) throws Http2ProtocolException {
        if (block != null && (type != Http2.CONTINUATION || stream != blockStream)) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "unexpected frame within a header block");
        }
        switch (type) {
            case Http2.DATA -> {
                requireStream(stream);
                int flowBytes = payload.readableBytes();
                listener.data(stream, unpadded(payload, flags), flowBytes, (flags & Http2.END_STREAM) != 0);
            }
            case Http2.HEADERS -> headers(stream, flags, payload);
            case Http2.PRIORITY -> priority(stream, payload);
            case Http2.RST_STREAM -> {
                requireStream(stream);
                requireLength(payload, Http2.RST_STREAM_BYTES);
                listener.reset(stream);
            }
            case Http2.SETTINGS -> settings(stream, flags, payload);
            case Http2.PUSH_PROMISE ->
                throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "PUSH_PROMISE frame from a client");
            case Http2.PING -> {
                requireConnection(stream);
                requireLength(payload, Http2.PING_BYTES);
                listener.ping(payload.readLong(), (flags & Http2.ACK) != 0);
            }
            case Http2.GOAWAY -> {
                requireConnection(stream);
                if (payload.readableBytes() < Http2.GOAWAY_BYTES_MIN) {
                    throw invalidLength(payload);
                }
                // Nothing to do: GOAWAY refuses streams that the server would open, and there are none. The client
                // closes the connection when it is done.
            }
            case Http2.WINDOW_UPDATE -> {
                requireLength(payload, Http2.WINDOW_UPDATE_BYTES);
                listener.windowUpdate(stream, payload.readInt() & Http2.WINDOW_MAX);
            }
            case Http2.CONTINUATION -> continuation(flags, payload);
            default -> {
                // RFC 9113 requires unknown frame types to be ignored.
            }
        }
    }

    private static void requireStream(int stream) throws Http2ProtocolException {
        if (stream == 0) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "frame requires a stream ID");
        }
    }

    private static void requireConnection(int stream) throws Http2ProtocolException {
        if (stream != 0) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "frame must not have a stream ID");
        }
    }

    private static void requireLength(ByteBuf payload, int length) throws Http2ProtocolException {
        if (payload.readableBytes() != length) {
            throw invalidLength(payload);
        }
    }

    private static Http2ProtocolException invalidLength(ByteBuf payload) {
        return Http2ProtocolException.ofConnection(
                Http2.FRAME_SIZE_ERROR, "invalid frame payload length " + payload.readableBytes());
    }

    private static ByteBuf unpadded(ByteBuf payload, int flags) throws Http2ProtocolException {
        if ((flags & Http2.PADDED) == 0) {
            return payload;
        }
        if (!payload.isReadable()) {
            throw invalidLength(payload);
        }
        int padding = payload.readUnsignedByte();
        if (padding > payload.readableBytes()) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "padding exceeds the frame payload");
        }
        payload.writerIndex(payload.writerIndex() - padding);
        return payload;
    }

    private void headers(int stream, int flags, ByteBuf payload) throws Http2ProtocolException {
        requireStream(stream);
        ByteBuf fragment = unpadded(payload, flags);
        boolean selfDependent = false;
        if ((flags & Http2.PRIORITY_FLAG) != 0) {
            if (fragment.readableBytes() < Http2.PRIORITY_BYTES) {
                throw invalidLength(payload);
            }
            selfDependent = (fragment.readInt() & Http2.STREAM_ID_MASK) == stream;
            fragment.skipBytes(1);
        }
        if (selfDependent) {
            // A connection error, because the header block is not decoded and the HPACK table is then out of sync.
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "stream depends on itself");
        }
        boolean endsStream = (flags & Http2.END_STREAM) != 0;
        if ((flags & Http2.END_HEADERS) != 0) {
            listener.headers(stream, fragment, endsStream);
            return;
        }
        blockStream = stream;
        blockEndsStream = endsStream;
        continuations = 0;
        block = ByteBufAllocator.DEFAULT.heapBuffer(fragment.readableBytes()).writeBytes(fragment);
    }

    private void continuation(int flags, ByteBuf payload) throws Http2ProtocolException {
        ByteBuf begun = block;
        if (begun == null) {
            throw Http2ProtocolException.ofConnection(Http2.PROTOCOL_ERROR, "CONTINUATION frame without HEADERS frame");
        }
        if (++continuations > CONTINUATIONS_MAX || begun.readableBytes() + payload.readableBytes() > blockBytesMax) {
            throw Http2ProtocolException.ofConnection(
                    Http2.ENHANCE_YOUR_CALM,
                    "header block exceeds " + blockBytesMax + " bytes or " + CONTINUATIONS_MAX
                            + " CONTINUATION frames");
        }
        begun.writeBytes(payload);
        if ((flags & Http2.END_HEADERS) != 0) {
            block = null;
            try {
                listener.headers(blockStream, begun, blockEndsStream);
            } finally {
                begun.release();
            }
        }
    }

    /** Only validates the frame. Priorities have no effect: streams are served in order of arrival. */
    private static void priority(int stream, ByteBuf payload) throws Http2ProtocolException {
        requireStream(stream);
        if (payload.readableBytes() != Http2.PRIORITY_BYTES) {
            throw Http2ProtocolException.ofStream(stream, Http2.FRAME_SIZE_ERROR, "invalid PRIORITY frame length");
        }
        if ((payload.readInt() & Http2.STREAM_ID_MASK) == stream) {
            throw Http2ProtocolException.ofStream(stream, Http2.PROTOCOL_ERROR, "stream depends on itself");
        }
    }

    private void settings(int stream, int flags, ByteBuf payload) throws Http2ProtocolException {
        requireConnection(stream);
        if ((flags & Http2.ACK) != 0) {
            if (!settingsRead) {
                throw Http2ProtocolException.ofConnection(
                        Http2.PROTOCOL_ERROR, "SETTINGS acknowledgement before the first SETTINGS frame");
            }
            requireLength(payload, 0);
            return;
        }
        if (payload.readableBytes() % Http2.SETTING_BYTES != 0) {
            throw invalidLength(payload);
        }
        settingsRead = true;
        while (payload.isReadable()) {
            int id = payload.readUnsignedShort();
            listener.setting(id, payload.readUnsignedInt());
        }
        listener.settingsEnd();
    }

    /** Releases the buffered header block. */
    void close() {
        ByteBuf begun = block;
        block = null;
        if (begun != null) {
            begun.release();
        }
    }
}
