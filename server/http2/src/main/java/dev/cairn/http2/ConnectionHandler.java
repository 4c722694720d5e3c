package dev.cairn.http2;

import dev.cairn.serving.FullSocket;
import dev.cairn.serving.Holding;
import io.grpc.Attributes;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects a {@link GrpcConnection} with its channel, and decides when the socket is read. Confined to the connection's
 * event loop.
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

    final GrpcConnection connection;
    private final GrpcConnections owner;
    private final InboundFrames frames;
    private final FrameReader reader;
    private final Holding unread;

    /** Frames wait for the next turn. */
    private boolean yielding;

    /** What the channel had not sent at the first read since the socket is full. */
    private long unsentWhenFull = NOT_FULL;

    private ConnectionHandler(
            GrpcConnections owner, GrpcConnection connection, @Nullable HttpRequestHandler httpHandler) {
        this.owner = owner;
        this.connection = connection;
        this.frames = new InboundFrames(connection, new StreamOpener(owner, connection, httpHandler));
        this.reader = new FrameReader(frames, connection.settings.metadataBytesMax());
        this.unread = connection.memory.arriving();
    }

    /**
     * Returns a handler that sets up the connection when it is added to a pipeline. It stays there, as the place from
     * which frames are written.
     *
     * @param httpHandler answers requests that are not gRPC calls; null if only gRPC is served
     */
    static ChannelHandler installer(
            GrpcConnections owner, Attributes attributes, @Nullable HttpRequestHandler httpHandler) {
        long pingNanos =
                httpHandler == null ? owner.settings().pingIntervalMin().toNanos() : PingGuard.ANY_INTERVAL;
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext ctx) {
                GrpcConnection connection = new GrpcConnection(owner, ctx, attributes, new PingGuard(pingNanos));
                ctx.pipeline().addBefore(ctx.name(), null, new FullSocket(connection.memory));
                ctx.pipeline().addAfter(ctx.name(), null, new ConnectionHandler(owner, connection, httpHandler));
            }
        };
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (owner.add(connection)) {
            connection.lifecycle.open();
        } else {
            connection.lifecycle.onClosed();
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
        connection.lifecycle.onClosed();
        reader.close();
        owner.remove(connection);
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
        connection.turns.beginReading();
        super.channelRead(ctx, bytes);
        if (!ctx.channel().isWritable()) {
            if (unsentWhenFull == NOT_FULL) {
                unsentWhenFull = ctx.channel().bytesBeforeWritable();
            }
            updateReading();
        }
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> nothing) {
        while (!connection.lifecycle.isEnded()) {
            try {
                if (yielding || !reader.read(in)) {
                    return;
                }
            } catch (Http2ProtocolException e) {
                frames.handleViolation(e);
            }
            if (in.isReadable() && connection.turns.isOver()) {
                yielding = true;
                updateReading();
                connection.turns.runLater(() -> readOn(ctx));
            }
        }
        in.skipBytes(in.readableBytes());
    }

    private void readOn(ChannelHandlerContext ctx) {
        yielding = false;
        if (connection.lifecycle.isEnded()) {
            return;
        }
        try {
            channelRead(ctx, Unpooled.EMPTY_BUFFER);
            channelReadComplete(ctx);
        } catch (Exception e) {
            exceptionCaught(ctx, e);
        }
        updateReading();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        connection.lifecycle.onSignOfLife();
        frames.endTurn();
        connection.turns.end();
        super.channelReadComplete(ctx);
        ByteBuf rest = internalBuffer();
        unread.resize((rest.isReadable() ? rest.capacity() : 0L) + reader.bufferedBytes());
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) throws Exception {
        if (ctx.channel().isWritable()) {
            unsentWhenFull = NOT_FULL;
            updateReading();
            connection.lifecycle.onSignOfLife();
            connection.turns.onWritable();
        }
        super.channelWritabilityChanged(ctx);
    }

    private void updateReading() {
        if (!connection.lifecycle.isEnded()) {
            Channel channel = connection.channel;
            boolean piledUp =
                    unsentWhenFull != NOT_FULL && channel.bytesBeforeWritable() - unsentWhenFull > PILED_BYTES_MAX;
            channel.config().setAutoRead(!yielding && !piledUp);
        }
    }
}
