package dev.cairn.transport.http1;

import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;

/** Records whether a message has passed in either direction. Confined to the connection's event loop. */
final class TrafficFlag extends ChannelDuplexHandler {
    private boolean passed;

    /** Whether a message has passed since the last call. */
    boolean getAndClear() {
        boolean before = passed;
        passed = false;
        return before;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
        passed = true;
        super.channelRead(ctx, message);
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) throws Exception {
        passed = true;
        super.write(ctx, message, promise);
    }
}
