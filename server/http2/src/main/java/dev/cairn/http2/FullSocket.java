package dev.cairn.http2;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts the buffers of a connection whose socket stays full, and closes it when the {@link ResponseBacklog} has no room
 * for them. Knows no protocol. Confined to the connection's event loop.
 */
public final class FullSocket extends ChannelInboundHandlerAdapter {
    /** What the buffers hold besides the bytes above the channel's low water mark. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final ResponseBacklog.Share share;
    private @Nullable Future<?> timer;
    private int looks;
    private long counted;

    public FullSocket(ResponseBacklog.Share share) {
        this.share = share;
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        forget();
        if (!ctx.channel().isWritable() && ctx.channel().isActive() && timer == null) {
            lookLater(ctx);
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        forget();
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void forget() {
        looks = 0;
        share.release(counted);
        counted = 0;
    }

    private void lookLater(ChannelHandlerContext ctx) {
        timer = ctx.executor().schedule(() -> look(ctx), ResponseBacklog.LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void look(ChannelHandlerContext ctx) {
        timer = null;
        Channel channel = ctx.channel();
        if (channel.isWritable() || !channel.isActive()) {
            return;
        }
        if (++looks > ResponseBacklog.IDLE_LOOKS) {
            long bytes = BUFFER_BYTES + channel.bytesBeforeWritable();
            if (!share.keepIdle(bytes - counted)) {
                // Bypasses the handlers, which would wait for the client.
                channel.unsafe().close(channel.newPromise());
                return;
            }
            counted = bytes;
        }
        lookLater(ctx);
    }
}
