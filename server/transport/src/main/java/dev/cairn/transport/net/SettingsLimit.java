package dev.cairn.transport.net;

import io.grpc.Attributes;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Closes connections whose client has sent the HTTP/2 preface but not, within the time limit, the settings that must
 * follow at once. grpc-java has its own limit for that, but it starts with the connection and also applies to
 * connections that use HTTP/1. Thread-safe; the timer of a connection runs on its event loop.
 */
final class SettingsLimit extends ServerTransportFilter {
    private static final Attributes.Key<Future<?>> TIMER = Attributes.Key.create("dev.cairn.settings-limit");

    private final Duration limit;

    SettingsLimit(Duration limit) {
        this.limit = limit;
    }

    /** Starts the limit. It ends when grpc-java calls {@link #transportReady} with these attributes. */
    void start(ChannelHandlerContext ctx, Attributes.Builder attributes) {
        Channel channel = ctx.channel();
        // Bypasses the handlers: grpc-java's would first ping the client and wait for an answer.
        Runnable end = () -> channel.unsafe().close(channel.newPromise());
        Future<?> timer = ctx.executor().schedule(end, limit.toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
        attributes.set(TIMER, timer);
    }

    /** The client's settings have arrived. */
    @Override
    public Attributes transportReady(Attributes attributes) {
        Future<?> timer = attributes.get(TIMER);
        if (timer == null) {
            return attributes;
        }
        timer.cancel(false);
        return attributes.toBuilder().discard(TIMER).build();
    }
}
