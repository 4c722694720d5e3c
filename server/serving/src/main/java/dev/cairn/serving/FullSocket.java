package dev.cairn.serving;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollTcpInfo;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts the buffers of a connection whose socket stays full, and closes it when the {@link PortMemory} has no room
 * for them. Knows no protocol. Confined to the connection's event loop.
 */
public final class FullSocket extends ChannelInboundHandlerAdapter {
    /** What the buffers hold besides the bytes above the channel's low water mark. */
    private static final int BUFFER_BYTES = 64 << 10;

    /** How long a congested link may deliver no acknowledgement. */
    private static final long RETRANSMISSION_MILLIS = 10_000;

    private final ConnectionMemory memory;
    private @Nullable Future<?> timer;
    private int checks;
    private long counted;

    public FullSocket(ConnectionMemory memory) {
        this.memory = memory;
    }

    /** Netty also reports a socket as full when its output is shut down, with {@code Long.MAX_VALUE} unsent bytes. */
    private static boolean isFull(Channel channel) {
        return !channel.isWritable() && channel.isActive() && channel.bytesBeforeWritable() != Long.MAX_VALUE;
    }

    /**
     * Whether the socket is full only because its link is slow. The kernel reports room in large steps, which can be
     * many seconds apart. But it sends no data to a client that does not read, and a dead one acknowledges nothing.
     * Only the native transport can tell.
     */
    public static boolean isDraining(Channel channel) {
        if (!isFull(channel) || !(channel instanceof EpollSocketChannel socket)) {
            return false;
        }
        EpollTcpInfo tcp = socket.tcpInfo();
        return tcp.lastAckRecv() < RETRANSMISSION_MILLIS
                && (tcp.unacked() > 0 || tcp.lastDataSent() < ConnectionMemory.CHECK_MILLIS);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        forget();
        boolean full = isFull(ctx.channel());
        memory.onSocketFull(full);
        if (full && timer == null) {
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
        memory.releaseResponse(counted, false);
        counted = 0;
    }

    private void scheduleStallCheck(ChannelHandlerContext ctx) {
        timer = ctx.executor().schedule(() -> checkStall(ctx), ConnectionMemory.CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void checkStall(ChannelHandlerContext ctx) {
        timer = null;
        Channel channel = ctx.channel();
        if (!isFull(channel)) {
            return;
        }
        checks = isDraining(channel) ? 0 : checks + 1;
        if (memory.hasStoppedReading(checks)) {
            long bytes = BUFFER_BYTES + channel.bytesBeforeWritable();
            if (!memory.keepUnread(bytes - counted, false, false)) {
                // Bypasses the handlers, which would wait for the client.
                channel.unsafe().close(channel.newPromise());
                return;
            }
            counted = bytes;
        }
        scheduleStallCheck(ctx);
    }
}
