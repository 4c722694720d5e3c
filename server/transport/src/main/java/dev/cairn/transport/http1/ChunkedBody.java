package dev.cairn.transport.http1;

import dev.cairn.transport.http.HttpStream;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import java.nio.charset.StandardCharsets;

/**
 * The body of a streamed response of HTTP/1. For a client of HTTP/1.0, which does not know chunks, the end of the
 * connection marks the end of the body. Confined to the connection's event loop.
 */
final class ChunkedBody implements HttpStream.Sink {
    private final ChannelHandlerContext ctx;
    private final Http1Exchange exchange;
    private final boolean chunked;
    private final Runnable onEnd;

    /** The bytes that are missing from a chunk that is written in parts. */
    private long chunkBytesLeft;

    /** @param onEnd sends the end of the body */
    ChunkedBody(ChannelHandlerContext ctx, Http1Exchange exchange, boolean chunked, Runnable onEnd) {
        this.ctx = ctx;
        this.exchange = exchange;
        this.chunked = chunked;
        this.onEnd = onEnd;
    }

    @Override
    public boolean isWritable() {
        return ctx.channel().isWritable();
    }

    @Override
    public void write(byte[] part) {
        if (!exchange.isStreaming() || part.length == 0) {
            return;
        }
        if (chunkBytesLeft == 0) {
            ctx.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(part)));
            return;
        }
        chunkBytesLeft -= part.length;
        writeUnframed(
                chunkBytesLeft == 0
                        ? Unpooled.wrappedBuffer(part, new byte[] {'\r', '\n'})
                        : Unpooled.wrappedBuffer(part));
    }

    @Override
    public boolean isChunked() {
        return chunked;
    }

    @Override
    public void beginChunk(long length) {
        if (exchange.isStreaming()) {
            chunkBytesLeft = length;
            writeUnframed(Unpooled.copiedBuffer(Long.toHexString(length) + "\r\n", StandardCharsets.US_ASCII));
        }
    }

    /** Bypasses the codec, which makes a chunk of each buffer. */
    private void writeUnframed(ByteBuf bytes) {
        ctx.pipeline().context(Http1Codec.class).writeAndFlush(bytes);
    }

    @Override
    public void write(byte[] part, boolean last) {
        write(part);
    }

    @Override
    public void abort() {
        if (exchange.isStreaming()) {
            exchange.notifyLost();
            ctx.close();
        }
    }

    @Override
    public void end() {
        if (exchange.isStreaming()) {
            onEnd.run();
        }
    }

    @Override
    public void read(boolean more) {
        // The request was received completely.
    }
}
