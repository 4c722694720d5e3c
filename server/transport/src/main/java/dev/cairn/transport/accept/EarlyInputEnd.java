package dev.cairn.transport.accept;

import dev.cairn.serving.EpollInterest;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the end of a TLS client's input until the protocol is known. A client may send its request and close its
 * sending side while other threads still compute the handshake or check its certificate. The first handler of the
 * pipeline; confined to the connection's event loop.
 */
final class EarlyInputEnd extends ChannelInboundHandlerAdapter {
    /** A connection whose protocol is still unknown this long after the end of its input is closed. */
    private static final Duration LIMIT = Duration.ofSeconds(2);

    /** Set once the input has ended. */
    private @Nullable Future<?> timer;

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (!(event instanceof ChannelInputShutdownEvent)) {
            ctx.fireUserEventTriggered(event);
        } else if (timer == null) {
            EpollInterest.keep(ctx.channel());
            Runnable close = () -> ctx.channel().close();
            timer = ctx.executor().schedule(close, LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Call it before the handlers of the protocol receive the first bytes.
     *
     * @param answered whether the protocol answers a client whose input has ended
     */
    static void release(ChannelHandlerContext ctx, boolean answered) {
        EarlyInputEnd held = ctx.pipeline().get(EarlyInputEnd.class);
        if (held == null) {
            return;
        }
        ctx.pipeline().remove(held);
        ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
        Future<?> waiting = held.timer;
        if (waiting == null) {
            return;
        }
        waiting.cancel(false);
        ctx.executor().execute(() -> {
            if (answered) {
                ctx.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
            } else {
                ctx.channel().close();
            }
        });
    }
}
