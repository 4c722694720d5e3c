package dev.cairn.transport.eventloop;

import io.grpc.netty.shaded.io.netty.channel.IoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Closes its channels when it ends. Netty leaves them open if the shutdown begins during a task. Thread-safe. */
class ClosingLoop extends SingleThreadIoEventLoop {
    ClosingLoop(@Nullable IoEventLoopGroup parent, Executor threads, IoHandlerFactory selector) {
        super(parent, threads, selector);
    }

    @Override
    protected void run() {
        super.run();
        ioHandler().prepareToDestroy();
    }
}
