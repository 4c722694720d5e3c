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
    private int checks;
    private long counted;

    public FullSocket(ResponseBacklog.Share share) {
        this.share = share;
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        forget();
        if (!ctx.channel().isWritable() && ctx.channel().isActive() && timer == null) {
            scheduleStallCheck(ctx);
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
        checks = 0;
        share.release(counted);
        counted = 0;
    }

    private void scheduleStallCheck(ChannelHandlerContext ctx) {
        timer = ctx.executor().schedule(() -> checkStall(ctx), ResponseBacklog.CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void checkStall(ChannelHandlerContext ctx) {
        timer = null;
        Channel channel = ctx.channel();
        if (channel.isWritable() || !channel.isActive()) {
            return;
        }
        if (++checks > ResponseBacklog.IDLE_CHECKS) {
            long bytes = BUFFER_BYTES + channel.bytesBeforeWritable();
            if (!share.keepIdle(bytes - counted)) {
                // Bypasses the handlers, which would wait for the client.
                channel.unsafe().close(channel.newPromise());
                return;
            }
            counted = bytes;
        }
        scheduleStallCheck(ctx);
    }
}
