package dev.cairn.transport.http1;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpStream;
import dev.cairn.transport.http.StreamingBody;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * One request of HTTP/1, from the start of its handler to the end of its response. The handler sees it as its
 * connection. Confined to the connection's event loop.
 */
final class Http1Exchange implements HttpConnection {
    private final ChannelHandlerContext ctx;
    private final ConnectionMemory memory;
    private final Http1Request.@Nullable ArrivingBody arriving;
    private final Runnable release;
    private final Consumer<ChannelHandlerContext> onEndsWithInput;

    /** The sender of a streamed response, until that is complete or lost. */
    private @Nullable HttpStream stream;

    /** Runs if the connection ends before the response is complete. */
    private @Nullable Runnable lost;

    private boolean endsWithInput;
    private boolean endsSoonAfterInput;

    /** @param onEndsWithInput runs when the handler calls {@link #endWithInput} or {@link #endSoonAfterInput} */
    Http1Exchange(
            ChannelHandlerContext ctx,
            ConnectionMemory memory,
            Http1Request request,
            Consumer<ChannelHandlerContext> onEndsWithInput) {
        this.ctx = ctx;
        this.memory = memory;
        this.arriving = request.arriving();
        this.release = request.release();
        this.onEndsWithInput = onEndsWithInput;
    }

    void beginStream(HttpStream sender) {
        stream = sender;
    }

    @Nullable
    HttpStream stream() {
        return stream;
    }

    boolean isStreaming() {
        return stream != null;
    }

    /** Whether a streamed response is in progress that may never end by itself. */
    boolean isEndless() {
        return isStreaming() && endsWithInput;
    }

    /** Whether the request cannot go on once the client has closed its sending side. */
    boolean needsInput() {
        return endsWithInput || (arriving != null && !arriving.isComplete());
    }

    /** Whether the request is to end soon after the client has closed its sending side. True at most once. */
    boolean takeGrace() {
        boolean due = endsSoonAfterInput;
        endsSoonAfterInput = false;
        return due;
    }

    /** The response is complete, so its handler is told nothing more. */
    void complete() {
        stream = null;
        lost = null;
    }

    /** Tells the handler, at most once, that its response cannot be completed. */
    void notifyLost() {
        Runnable task = lost;
        complete();
        if (task != null) {
            task.run();
        }
    }

    /** Returns the memory of the request, and discards the rest of its body. */
    void releaseRequest() {
        release.run();
        if (arriving != null) {
            arriving.giveUp();
        }
    }

    @Override
    public @Nullable StreamingBody body() {
        return arriving;
    }

    @Override
    public ConnectionMemory memory() {
        return memory;
    }

    @Override
    public boolean isLost() {
        return !ctx.channel().isActive();
    }

    @Override
    public ScheduledExecutorService eventLoop() {
        return ctx.executor();
    }

    @Override
    public SocketAddress remoteAddress() {
        return ctx.channel().remoteAddress();
    }

    @Override
    public SocketAddress localAddress() {
        return ctx.channel().localAddress();
    }

    @Override
    public @Nullable SSLSession session() {
        SslHandler tls = ctx.pipeline().get(SslHandler.class);
        return tls == null ? null : tls.engine().getSession();
    }

    @Override
    public void whenLost(Runnable task) {
        lost = task;
    }

    @Override
    public void endWithInput() {
        endsWithInput = true;
        onEndsWithInput.accept(ctx);
    }

    @Override
    public void endSoonAfterInput() {
        endsSoonAfterInput = true;
        onEndsWithInput.accept(ctx);
    }
}
