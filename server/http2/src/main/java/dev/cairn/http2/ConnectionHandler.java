package dev.cairn.http2;

import dev.cairn.serving.Holding;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;

/**
 * Passes the events of a channel to the parts of its connection, and decides when the socket is read. Confined to the
 * connection's event loop.
 *
 * <p>A turn handles frames for {@link GrpcSettings#readingTurn}, and the rest after the event loop has polled all its
 * sockets. The cost of a frame says little about its length: a short one may begin a call, or inflate to megabytes.
 *
 * <p>Reading goes on while the socket is full, because a client on a slow link must be able to renew its leases. Data
 * then waits in its streams, but other frames, such as headers and acknowledgements, do not. Reading pauses when those
 * pile up, which stops a client that sends without reading.
 */
final class ConnectionHandler extends ByteToMessageDecoder {
    /** Reading pauses when the frames behind a full socket have grown by this many bytes. */
    private static final int PILED_BYTES_MAX = 64 << 10;

    private static final long NOT_FULL = -1;

    private final OpenConnections connections;
    private final Lifecycle lifecycle;
    private final Turns turns;
    private final InboundFrames frames;
    private final FrameReader reader;

    /** Counts the bytes of the frames that have not been handled. */
    private final Holding unread;

    /** Frames wait for the next turn. */
    private boolean yielding;

    /** The unsent bytes of the channel at the first read after the socket became full. */
    private long unsentWhenFull = NOT_FULL;

    ConnectionHandler(
            OpenConnections connections,
            Lifecycle lifecycle,
            Turns turns,
            InboundFrames frames,
            Holding unread,
            int metadataBytesMax) {
        this.connections = connections;
        this.lifecycle = lifecycle;
        this.turns = turns;
        this.frames = frames;
        this.reader = new FrameReader(frames, metadataBytesMax);
        this.unread = unread;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (connections.add(lifecycle, turns)) {
            lifecycle.open();
        } else {
            lifecycle.onClosed();
            ctx.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext inactive) throws Exception {
        release();
        super.channelInactive(inactive);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext removed) {
        release();
    }

    private void release() {
        lifecycle.onClosed();
        reader.close();
        connections.remove(lifecycle);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext from, Throwable cause) {
        if (cause instanceof Error) {
            // Netty logs it at the end of the pipeline.
            from.fireExceptionCaught(cause);
        }
        // The socket has failed, so the client cannot be told.
        from.close();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object bytes) throws Exception {
        turns.beginReading();
        super.channelRead(ctx, bytes);
        if (!ctx.channel().isWritable()) {
            if (unsentWhenFull == NOT_FULL) {
                unsentWhenFull = ctx.channel().bytesBeforeWritable();
            }
            updateReading(ctx.channel());
        }
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> nothing) {
        while (!lifecycle.isEnded()) {
            try {
                if (yielding || !reader.read(in)) {
                    return;
                }
            } catch (Http2ProtocolException e) {
                frames.handleViolation(e);
            }
            if (in.isReadable() && turns.isOver()) {
                yielding = true;
                updateReading(ctx.channel());
                turns.runLater(() -> resumeReading(ctx));
            }
        }
        in.skipBytes(in.readableBytes());
    }

    private void resumeReading(ChannelHandlerContext ctx) {
        yielding = false;
        if (lifecycle.isEnded()) {
            return;
        }
        try {
            channelRead(ctx, Unpooled.EMPTY_BUFFER);
            channelReadComplete(ctx);
        } catch (Exception e) {
            exceptionCaught(ctx, e);
        }
        updateReading(ctx.channel());
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        lifecycle.onSignOfLife();
        frames.endTurn();
        turns.end();
        super.channelReadComplete(ctx);
        ByteBuf rest = internalBuffer();
        unread.resize((rest.isReadable() ? rest.capacity() : 0L) + reader.bufferedBytes());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) throws Exception {
        if (ctx.channel().isWritable()) {
            unsentWhenFull = NOT_FULL;
            updateReading(ctx.channel());
            lifecycle.onSignOfLife();
            turns.onWritable();
        }
        super.channelWritabilityChanged(ctx);
    }

    private void updateReading(Channel channel) {
        if (!lifecycle.isEnded()) {
            boolean piledUp =
                    unsentWhenFull != NOT_FULL && channel.bytesBeforeWritable() - unsentWhenFull > PILED_BYTES_MAX;
            channel.config().setAutoRead(!yielding && !piledUp);
        }
    }
}
