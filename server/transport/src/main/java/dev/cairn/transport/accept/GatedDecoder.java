package dev.cairn.transport.accept;

import dev.cairn.threads.OutOfMemory;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides from a connection's first bytes which handlers replace it. The client's time for these bytes starts when the
 * gate is open; a connection that is still undecided at its end is closed. Confined to the connection's event loop.
 */
abstract class GatedDecoder extends ByteToMessageDecoder {
    final ServingGate gate;
    private final Duration limit;
    private @Nullable Future<?> timer;

    GatedDecoder(ServingGate gate, Duration limit) {
        this.gate = gate;
        this.limit = limit;
    }

    /**
     * Calls {@link #begin} when the gate is open.
     *
     * @param readsEarly whether bytes are read before
     */
    final void beginWhenOpen(ChannelHandlerContext ctx, boolean readsEarly) {
        if (gate.isOpen()) {
            begin(ctx);
            return;
        }
        if (!readsEarly) {
            ctx.channel().config().setAutoRead(false);
        }
        gate.whenOpen(() -> ctx.executor().execute(() -> begin(ctx)));
    }

    /** Starts the time limit and reads from the connection. */
    final void begin(ChannelHandlerContext ctx) {
        if (ctx.isRemoved() || !ctx.channel().isOpen()) {
            return;
        }
        timer = ctx.executor().schedule(() -> expire(ctx), limit.toMillis(), TimeUnit.MILLISECONDS);
        ctx.channel().config().setAutoRead(true);
        try {
            // Process bytes that arrived before reading was switched off.
            channelRead(ctx, Unpooled.EMPTY_BUFFER);
        } catch (Exception e) {
            ctx.fireExceptionCaught(e);
        }
    }

    void expire(ChannelHandlerContext ctx) {
        ctx.close();
    }

    /** Also called when the connection ends. */
    @Override
    protected final void handlerRemoved0(ChannelHandlerContext ctx) {
        Future<?> running = timer;
        timer = null;
        if (running != null) {
            running.cancel(false);
        }
    }

    /** A client that resets its connection before the first request is not an error. */
    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        OutOfMemory.check(cause);
        ctx.close();
    }
}
