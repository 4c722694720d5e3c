package dev.cairn.http2;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects the frames of a connection in one buffer until it is large enough for a write. Confined to the connection's
 * event loop.
 *
 * <p>States: open; closed, where every method does nothing. Frames are sent in the order in which they were written
 * here. {@link #push} passes them to the channel's outbound buffer, {@link #flush} sends them to the socket.
 */
final class FrameWriter {
    /** The buffer is passed on at this size, which justifies a system call. */
    private static final int WRITE_BYTES = 64 << 10;

    private static final int FIRST_BUFFER_BYTES = 4096;

    /** Room after a long frame for the trailers of its call and the headers of the next. */
    private static final int TRAILERS_BYTES = 256;

    private final ChannelHandlerContext ctx;
    private @Nullable ByteBuf collected;
    private boolean pushed;
    private boolean blockWritten;
    private boolean closed;

    FrameWriter(ChannelHandlerContext ctx) {
        this.ctx = ctx;
    }

    boolean isEmpty() {
        return collected == null;
    }

    /** Passes the collected frames to the channel's outbound buffer. */
    private void push() {
        ByteBuf frames = collected;
        collected = null;
        if (frames != null) {
            pushed = true;
            ctx.write(frames, ctx.voidPromise());
        }
    }

    /** Sends everything that has been written. */
    void flush() {
        push();
        if (pushed) {
            pushed = false;
            ctx.flush();
        }
    }

    /** Ends writing. Returns the collected frames, which the caller must release, or null if there are none. */
    @Nullable
    ByteBuf close() {
        closed = true;
        ByteBuf last = collected;
        collected = null;
        return last;
    }

    /** A buffer for a frame with this payload. A long frame starts a new one, because growing copies the content. */
    private ByteBuf room(int length) {
        int frameBytes = Http2.FRAME_HEADER_BYTES + length;
        boolean isLong = frameBytes > FIRST_BUFFER_BYTES;
        ByteBuf known = collected;
        if (known != null && (known.readableBytes() >= WRITE_BYTES || isLong && known.writableBytes() < frameBytes)) {
            push();
            known = null;
        }
        if (known == null) {
            known = ctx.alloc().ioBuffer(isLong ? frameBytes + TRAILERS_BYTES : FIRST_BUFFER_BYTES);
            collected = known;
        }
        return known;
    }

    /** Writes a frame header. The caller must write the payload to the returned buffer. */
    private ByteBuf begin(int length, int type, int flags, int stream) {
        return room(length).writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream);
    }

    /** Writes a SETTINGS frame from pairs of identifier and value. */
    void settings(int... pairs) {
        if (!closed) {
            ByteBuf to = begin(pairs.length / 2 * Http2.SETTING_BYTES, Http2.SETTINGS, 0, 0);
            for (int i = 0; i < pairs.length; i += 2) {
                to.writeShort(pairs[i]).writeInt(pairs[i + 1]);
            }
        }
    }

    void settingsAcknowledgement() {
        if (!closed) {
            begin(0, Http2.SETTINGS, Http2.ACK, 0);
        }
    }

    /**
     * Begins a DATA frame. Only while the writer is open.
     *
     * @return the buffer to which the data must be written before anything else
     */
    ByteBuf data(int stream, int length) {
        return begin(length, Http2.DATA, 0, stream);
    }

    /** Ends a stream after all its data has been written. */
    void dataEnd(int stream) {
        if (!closed) {
            begin(0, Http2.DATA, Http2.END_STREAM, stream);
        }
    }

    /** Writes a header block, which the function encodes. */
    void headers(int stream, boolean endsStream, Consumer<ByteBuf> block) {
        if (closed) {
            return;
        }
        int flags = endsStream ? Http2.END_STREAM : 0;
        ByteBuf to = begin(0, Http2.HEADERS, flags | Http2.END_HEADERS, stream);
        int blockBegin = to.writerIndex();
        int frameBegin = blockBegin - Http2.FRAME_HEADER_BYTES;
        if (!blockWritten) {
            blockWritten = true;
            to.writeByte(HeaderWriter.DISABLE_DYNAMIC_TABLE);
        }
        block.accept(to);
        int length = to.writerIndex() - blockBegin;
        if (length <= Http2.MIN_FRAME_BYTES_MAX) {
            to.setMedium(frameBegin, length);
            return;
        }
        ByteBuf whole = to.copy(blockBegin, length);
        to.writerIndex(frameBegin);
        inParts(stream, flags, whole);
        whole.release();
    }

    /** Splits a block that is longer than a frame into HEADERS and CONTINUATION frames. */
    private void inParts(int stream, int flags, ByteBuf block) {
        begin(Http2.MIN_FRAME_BYTES_MAX, Http2.HEADERS, flags, stream).writeBytes(block, Http2.MIN_FRAME_BYTES_MAX);
        while (block.isReadable()) {
            int length = Math.min(block.readableBytes(), Http2.MIN_FRAME_BYTES_MAX);
            boolean last = length == block.readableBytes();
            begin(length, Http2.CONTINUATION, last ? Http2.END_HEADERS : 0, stream)
                    .writeBytes(block, length);
        }
    }

    void reset(int stream, int error) {
        if (!closed) {
            begin(Http2.RST_STREAM_BYTES, Http2.RST_STREAM, 0, stream).writeInt(error);
        }
    }

    void windowUpdate(int stream, int increment) {
        if (!closed) {
            begin(Http2.WINDOW_UPDATE_BYTES, Http2.WINDOW_UPDATE, 0, stream).writeInt(increment);
        }
    }

    void ping(long payload, boolean acknowledges) {
        if (!closed) {
            begin(Http2.PING_BYTES, Http2.PING, acknowledges ? Http2.ACK : 0, 0).writeLong(payload);
        }
    }

    void goAway(int lastStream, int error, String why) {
        if (!closed) {
            byte[] text = why.getBytes(StandardCharsets.UTF_8);
            begin(Http2.GOAWAY_BYTES_MIN + text.length, Http2.GOAWAY, 0, 0)
                    .writeInt(lastStream)
                    .writeInt(error)
                    .writeBytes(text);
        }
    }
}
