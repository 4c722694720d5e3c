package dev.cairn.peers;

import dev.cairn.gotext.GoErrors;
import dev.cairn.threads.OutOfMemory;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.EmptyHttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObjectAggregator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A persistent HTTP connection that carries one request at a time. It is opened, and reopened, when a request needs it.
 * Confined to one event loop.
 *
 * <p>A server may close an idle connection at the moment a request is sent on it. Such a request is sent once more on a
 * new connection, if it is idempotent.
 */
final class PeerHttpConnection {
    /** The result of a request. */
    sealed interface Result {
        /** A response was received. */
        record Response(int status, HttpHeaders headers, byte[] bytes) implements Result {
            Response(int status, String body) {
                this(status, EmptyHttpHeaders.INSTANCE, body.getBytes(StandardCharsets.UTF_8));
            }

            String body() {
                return new String(bytes, StandardCharsets.UTF_8);
            }
        }

        /** No response was received. */
        record Failure(String reason) implements Result {}
    }

    /** Receives the result of one request; called once. */
    @FunctionalInterface
    interface Callback {
        void ended(Result result);
    }

    /** A request in flight. It owns a reference to the body, which is kept for a second attempt. */
    private record Exchange(
            PeerUrl url, HttpMethod method, String path, HttpHeaders headers, ByteBuf body, Callback callback) {}

    private final EventLoop loop;
    private final PeerConnector connector;
    private final int responseBytesMax;

    private @Nullable Channel channel;
    private @Nullable PeerUrl channelUrl;
    private @Nullable Exchange exchange;
    private @Nullable Future<?> timer;
    private boolean mayRetry;
    private boolean closed;

    /** @param responseBytesMax the maximum size of a response body; a longer one is a failure */
    PeerHttpConnection(EventLoop loop, PeerConnector connector, int responseBytesMax) {
        this.loop = loop;
        this.connector = connector;
        this.responseBytesMax = responseBytesMax;
    }

    /** The event loop on which all methods must be called. */
    EventLoop loop() {
        return loop;
    }

    /** Whether the next request can probably use an open connection. */
    boolean isOpen() {
        return !closed && channel != null;
    }

    boolean isBusy() {
        return exchange != null;
    }

    /**
     * Sends a request. No other request may be in flight.
     *
     * @param headers in addition to those of every request
     * @param body this method takes over the reference
     * @param idempotent whether the server may receive the request twice
     * @param limit the time limit for the response, including the time to connect
     */
    void request(
            PeerUrl url,
            HttpMethod method,
            String path,
            HttpHeaders headers,
            ByteBuf body,
            boolean idempotent,
            Duration limit,
            Callback callback) {
        if (exchange != null) {
            throw new IllegalStateException("request already in flight");
        }
        Exchange fresh = new Exchange(url, method, path, headers, body, callback);
        exchange = fresh;
        if (closed) {
            end(new Result.Failure("stopped"));
            return;
        }
        timer = loop.schedule(
                () -> {
                    dropChannel();
                    end(new Result.Failure("no response within " + limit.toMillis() + " ms"));
                },
                limit.toNanos(),
                TimeUnit.NANOSECONDS);
        Channel kept = channel;
        boolean reused = kept != null && kept.isActive() && url.equals(channelUrl);
        mayRetry = reused && idempotent;
        if (reused && kept != null) {
            send(kept, fresh);
            return;
        }
        dropChannel();
        connect(fresh);
    }

    /** Closes the connection permanently; a request in flight fails. */
    void close() {
        closed = true;
        dropChannel();
        end(new Result.Failure("stopped"));
    }

    private void connect(Exchange current) {
        connector
                .connect(
                        loop,
                        current.url(),
                        pipeline -> pipeline.addLast(new HttpObjectAggregator(responseBytesMax), new ResponseHandler()))
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        if (exchange == current) {
                            end(new Result.Failure(GoErrors.text(done.cause())));
                        }
                        return;
                    }
                    Channel connected = (Channel) done.getNow();
                    if (exchange != current) {
                        connected.close();
                        return;
                    }
                    channel = connected;
                    channelUrl = current.url();
                    send(connected, current);
                });
    }

    private void send(Channel to, Exchange current) {
        FullHttpRequest request = new DefaultFullHttpRequest(
                HttpVersion.HTTP_1_1,
                current.method(),
                current.path(),
                current.body().retainedDuplicate());
        request.headers().set(current.headers());
        request.headers().set("Host", current.url().authority());
        if (current.body().isReadable() || current.method().equals(HttpMethod.POST)) {
            request.headers().set("Content-Length", current.body().readableBytes());
        }
        to.writeAndFlush(request).addListener((ChannelFutureListener) written -> {
            if (!written.isSuccess() && channel == to) {
                lost(GoErrors.text(written.cause()));
            }
        });
    }

    /** The connection was closed before the response arrived. */
    private void lost(String reason) {
        dropChannel();
        Exchange current = exchange;
        if (current == null) {
            return;
        }
        if (mayRetry && !closed) {
            mayRetry = false;
            connect(current);
            return;
        }
        end(new Result.Failure(reason));
    }

    private void end(Result result) {
        stopTimer();
        Exchange current = exchange;
        exchange = null;
        if (current != null) {
            current.body().release();
            current.callback().ended(result);
        }
    }

    private void dropChannel() {
        Channel current = channel;
        channel = null;
        channelUrl = null;
        if (current != null) {
            current.close();
        }
    }

    private void stopTimer() {
        Future<?> running = timer;
        timer = null;
        if (running != null) {
            running.cancel(false);
        }
    }

    private final class ResponseHandler extends SimpleChannelInboundHandler<FullHttpResponse> {
        private @Nullable String failure;

        @Override
        protected void channelRead0(ChannelHandlerContext ctx, FullHttpResponse response) {
            if (channel != ctx.channel()) {
                return;
            }
            if (response.decoderResult().isFailure()) {
                failure = "malformed response";
                ctx.close();
                return;
            }
            if (!HttpUtil.isKeepAlive(response)) {
                dropChannel();
            }
            end(new Result.Response(
                    response.status().code(), response.headers(), ByteBufUtil.getBytes(response.content())));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            OutOfMemory.check(cause);
            failure = GoErrors.text(cause);
            ctx.close();
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (channel == ctx.channel()) {
                String reason = failure;
                lost(reason == null ? "EOF" : reason);
            }
        }
    }
}
