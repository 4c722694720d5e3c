package dev.cairn.serving;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.DuplexChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The first handler of an accepted connection, for every protocol. It holds the connection's share of the
 * {@link PortMemory}, measures its traffic, bounds its turns, makes a pause in reading effective, and closes without
 * losing what was sent. Confined to the connection's event loop.
 */
public final class SocketIntake extends ChannelDuplexHandler {
    /** How long a client may take to read the last bytes and to close its side. */
    private static final long LINGER_SECONDS = 10;

    private final Channel channel;
    private final ConnectionMemory share;

    /** Counts the {@link #late} bytes, and those that arrive before the protocol is known, such as a TLS handshake. */
    private final Holding opening;

    private final ReadSizes sizes = new ReadSizes();

    /**
     * Once a client has closed its sending side, Netty reads all that the kernel holds, up to megabytes, whatever the
     * limits. What exceeds the turn waits here, and the end of the input comes after it.
     */
    private final Queue<Object> late = new ArrayDeque<>(1);

    private boolean timed = true;
    private boolean protocolKnown;
    private boolean lingering;

    private SocketIntake(Channel channel, PortMemory port) {
        this.channel = channel;
        this.share = ConnectionMemory.open(
                port,
                channel.remoteAddress(),
                channel.eventLoop(),
                check -> channel.eventLoop().schedule(check, ConnectionMemory.CHECK_MILLIS, TimeUnit.MILLISECONDS),
                () -> disconnect(channel));
        this.opening = share.arriving();
        channel.config().setRecvByteBufAllocator(sizes);
        channel.pipeline().addFirst(this);
        channel.closeFuture().addListener(closed -> onClosed());
    }

    private void onClosed() {
        if (channel.isRegistered()) {
            share.retire();
        } else {
            share.close();
        }
    }

    /** Netty removes the first handler last, when the protocol has ended its streams and dropped its buffers. */
    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        share.close();
    }

    /** Adds the handler to a new connection. */
    public static void install(Channel channel, PortMemory memory) {
        new SocketIntake(channel, memory);
    }

    private static void disconnect(Channel channel) {
        try {
            // Bypasses the handlers, which would wait for the client.
            channel.eventLoop().execute(() -> channel.unsafe().close(channel.newPromise()));
        } catch (RejectedExecutionException e) {
            // The event loop has ended, and every connection with it.
        }
    }

    /**
     * Returns the handler of a connection, whose protocol counts what it holds from now on. A connection that
     * grpc-java has accepted has none yet, and gets one with the given memory.
     */
    public static SocketIntake takeOver(Channel channel, Supplier<PortMemory> memory) {
        SocketIntake intake = channel.pipeline().get(SocketIntake.class);
        if (intake == null) {
            intake = new SocketIntake(channel, memory.get());
            intake.stopTiming();
        }
        intake.protocolKnown = true;
        intake.opening.release();
        return intake;
    }

    public ConnectionMemory memory() {
        return share;
    }

    /** For a protocol that ends its turns itself. */
    public void stopTiming() {
        timed = false;
        sizes.lift();
    }

    /** Netty's decoders ask for more whenever they have produced nothing, even while reading is switched off. */
    @Override
    public void read(ChannelHandlerContext ctx) {
        if (channel.config().isAutoRead()) {
            ctx.read();
        }
    }

    /** Every protocol stops writing while the socket is full, so these bytes follow what the client takes. */
    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        share.onTraffic(length(message));
        ctx.write(message, promise);
    }

    private static int length(Object message) {
        return message instanceof ByteBuf buffer ? buffer.readableBytes() : 0;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (discardsInput()) {
            ReferenceCountUtil.release(message);
            return;
        }
        int bytes = length(message);
        share.onTraffic(bytes);
        boolean waits = protocolKnown && timed && (sizes.isTurnOver() || !late.isEmpty());
        if (!protocolKnown || waits) {
            opening.resize(opening.bytes() + bytes);
        }
        if (waits) {
            channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
            if (late.isEmpty()) {
                ctx.executor().schedule(() -> passLate(ctx), 0, TimeUnit.NANOSECONDS);
            }
            late.add(message);
        } else {
            pass(ctx, message, bytes);
        }
    }

    /** The event loop closes an evicted connection only after it has read from all sockets that are ready. */
    private boolean discardsInput() {
        return lingering || share.isRetired();
    }

    private void pass(ChannelHandlerContext ctx, Object message, int bytes) {
        long begun = timed ? System.nanoTime() : 0;
        ctx.fireChannelRead(message);
        if (timed) {
            sizes.measured(bytes, System.nanoTime() - begun);
        }
    }

    private void passLate(ChannelHandlerContext ctx) {
        while (!late.isEmpty() && !sizes.isTurnOver()) {
            Object next = late.remove();
            if (next instanceof ByteBuf bytes) {
                opening.resize(Math.max(0, opening.bytes() - bytes.readableBytes()));
                if (discardsInput()) {
                    bytes.release();
                } else {
                    pass(ctx, bytes, bytes.readableBytes());
                }
            } else {
                deliver(ctx, next);
            }
        }
        channelReadComplete(ctx);
        if (!late.isEmpty()) {
            ctx.executor().schedule(() -> passLate(ctx), 0, TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        sizes.beginTurn();
        ctx.fireChannelReadComplete();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        late.forEach(ReferenceCountUtil::release);
        late.clear();
        ctx.fireChannelInactive();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            EpollInterest.keep(channel);
        }
        if (late.isEmpty()) {
            deliver(ctx, event);
        } else {
            late.add(event);
        }
    }

    private void deliver(ChannelHandlerContext ctx, Object event) {
        if (lingering && event instanceof ChannelInputShutdownEvent) {
            ctx.close();
        } else {
            ctx.fireUserEventTriggered(event);
        }
    }

    /**
     * Ends the output after this write, and closes when the client does. Closing a socket on which the client still
     * sends, if only window updates, resets the connection and discards what the client has not read yet.
     */
    public void closeAfter(ChannelFuture lastWrite) {
        lastWrite.addListener(written -> {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            if (!written.isSuccess() || !(channel instanceof DuplexChannel socket) || socket.isInputShutdown()) {
                channel.close();
                return;
            }
            lingering = true;
            channel.config().setAutoRead(true);
            Future<?> limit = channel.eventLoop().schedule(() -> disconnect(channel), LINGER_SECONDS, TimeUnit.SECONDS);
            channel.closeFuture().addListener(closed -> limit.cancel(false));
            if (tls == null) {
                socket.shutdownOutput();
            } else {
                tls.closeOutbound().addListener(sent -> socket.shutdownOutput());
            }
        });
    }
}
