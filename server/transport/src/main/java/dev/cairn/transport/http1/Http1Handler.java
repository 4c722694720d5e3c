package dev.cairn.transport.http1;

import dev.cairn.serving.SocketIntake;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpExchanges;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.HttpStream;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundBuffer;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMessage;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpMethod;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Answers the HTTP/1 requests of one connection, one at a time. If a client sends more requests before it has its
 * response (pipelining), the connection is not read meanwhile, and the few requests that were already decoded are
 * queued in order. The next request also waits while the socket is full. Confined to the connection's event loop.
 *
 * <pre>
 * from        event                                                    to
 * IDLE        a request is there, and the socket has room              RESPONDING
 * IDLE        the input has ended, and no request is queued            CLOSING
 * IDLE        the port stops while a response is still in the buffers  CLOSING
 * RESPONDING  the response ends, and the connection is kept alive      IDLE
 * RESPONDING  the response ends, and is the last one                   CLOSING
 * RESPONDING  the response is an upgrade                               WEB_SOCKET
 * </pre>
 *
 * <p>The socket may be closed in any state. That leaves the state as it is, and notifies the request's handler.
 *
 * <p>A connection is closed if it is idle between requests for longer than the idle limit, or if sending a request
 * takes longer than that. A request in progress has no limit here: its handler sets one. When the port stops, a
 * response in progress is still sent, but a stream that may never end is cut, and its handler is notified.
 *
 * <p>A client that closes its sending side still gets the responses to its complete requests. It looks like a client
 * that has gone, so requests that may wait without limit end then ({@link HttpConnection#endWithInput}), and those
 * that may take long to compute end a second later ({@link HttpConnection#endSoonAfterInput}).
 *
 * <p>A streamed response is written to a {@link ChunkedBody} or a {@link WebSocketBody}, and its sender is notified
 * when a full socket has room again.
 */
final class Http1Handler extends ChannelDuplexHandler {
    /** Maximum number of queued requests, all of which came with one read. A client that sends more is disconnected. */
    private static final int PIPELINED_MAX = 1024;

    private static final long IDLE_LIMIT_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private static final long GRACE_MILLIS = TimeUnit.SECONDS.toMillis(1);

    private enum State {
        /** No request is in progress. Requests may be queued while the socket is full. */
        IDLE,
        /** The handler works on a request, or streams its response. */
        RESPONDING,
        /** The connection carries only the web socket, until it is closed. */
        WEB_SOCKET,
        /** The last bytes are on their way. Further requests are discarded. */
        CLOSING
    }

    private final HttpHandler handler;
    private final int messageBytesMax;
    private final SocketIntake intake;
    private final TrafficFlag traffic;
    private final ArrayDeque<Http1Request> waiting = new ArrayDeque<>();
    private final Consumer<ChannelHandlerContext> onEndsWithInput = this::checkInputLater;

    private State state = State.IDLE;

    /** The request in progress; null in IDLE and CLOSING. */
    private @Nullable Http1Exchange current;

    /** Null before WEB_SOCKET. */
    private @Nullable WebSocketBody webSocket;

    /** The port has asked to close the connection, and waits for this promise. The current response is the last. */
    private @Nullable ChannelPromise stop;

    /** The client has closed its sending side, which it may do in any state. */
    private boolean inputEnded;

    private @Nullable Future<?> idleTimer;

    /** @param traffic is set by requests that an earlier handler of the pipeline serves */
    Http1Handler(HttpHandler handler, int messageBytesMax, SocketIntake intake, TrafficFlag traffic) {
        this.handler = handler;
        this.messageBytesMax = messageBytesMax;
        this.intake = intake;
        this.traffic = traffic;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        restartIdleTimer(ctx);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        stopIdleTimer();
        waiting.clear();
        notifyLost();
        super.channelInactive(ctx);
    }

    private void notifyLost() {
        if (current != null) {
            current.notifyLost();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) throws Exception {
        // Both steps are tasks, because this event may have been caused by a write that is still running.
        Http1Exchange exchange = current;
        if (canStartNext(ctx)) {
            ctx.executor().execute(() -> startNext(ctx));
        } else if (exchange != null && exchange.isStreaming() && ctx.channel().isWritable()) {
            ctx.executor().execute(() -> {
                HttpStream sender = exchange.stream();
                if (sender != null) {
                    sender.onWritable();
                }
            });
        }
        super.channelWritabilityChanged(ctx);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            closeIfInputEnded(ctx);
        }
        ctx.fireUserEventTriggered(event);
    }

    /** Closes a connection without input, unless a response is still to come. */
    private void closeIfInputEnded(ChannelHandlerContext ctx) {
        if (!inputEnded) {
            return;
        }
        if (state == State.WEB_SOCKET || (current != null && current.needsInput())) {
            ctx.close();
        } else if (current != null && current.takeGrace()) {
            Http1Exchange exchange = current;
            ctx.executor().schedule(() -> closeUnlessAnswered(ctx, exchange), GRACE_MILLIS, TimeUnit.MILLISECONDS);
        } else if (state == State.IDLE && waiting.isEmpty()) {
            state = State.CLOSING;
            ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    /** A streamed response needs no limit, because its next write fails if the client has gone. */
    private void closeUnlessAnswered(ChannelHandlerContext ctx, Http1Exchange exchange) {
        if (exchange.equals(current) && !exchange.isStreaming()) {
            ctx.close();
        }
    }

    /** The check is a task, so that a handler is not told of the loss in the middle of its own call. */
    private void checkInputLater(ChannelHandlerContext ctx) {
        if (inputEnded) {
            ctx.executor().execute(() -> closeIfInputEnded(ctx));
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof Http1Request request) {
            receive(ctx, request);
            return;
        }
        try {
            if (webSocket != null && message instanceof WebSocketFrame frame) {
                webSocket.receive(frame);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void receive(ChannelHandlerContext ctx, Http1Request request) {
        if (state == State.IDLE && waiting.isEmpty() && ctx.channel().isWritable()) {
            start(ctx, request);
            return;
        }
        // Reading also stops in CLOSING, because the codec remembers each request that has no response.
        ctx.channel().config().setAutoRead(false);
        if (state == State.CLOSING) {
            request.release().run();
        } else if (waiting.size() >= PIPELINED_MAX) {
            ctx.channel().unsafe().close(ctx.newPromise());
        } else {
            waiting.add(request);
        }
    }

    private boolean canStartNext(ChannelHandlerContext ctx) {
        return state == State.IDLE && !waiting.isEmpty() && ctx.channel().isWritable();
    }

    /** Returns whether a queued request has begun. */
    private boolean startNext(ChannelHandlerContext ctx) {
        if (!canStartNext(ctx)) {
            return false;
        }
        start(ctx, waiting.remove());
        return true;
    }

    private void start(ChannelHandlerContext ctx, Http1Request request) {
        Http1Exchange exchange = new Http1Exchange(ctx, intake.memory(), request, onEndsWithInput);
        state = State.RESPONDING;
        current = exchange;
        // Half-closure is not allowed before the first request, so that the streams of peers end with their input.
        ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        stopIdleTimer();
        boolean head = request.head().method().equals(HttpMethod.HEAD);
        HttpVersion version = request.head().protocolVersion();
        HttpResponse refused = request.refusal();
        if (refused != null) {
            respond(ctx, exchange, refused, version, false, head);
            return;
        }
        if (request.arriving() != null) {
            ctx.channel().config().setAutoRead(true);
        }
        // A proxy in front takes what follows a CONNECT for a tunnel, and does not check it.
        boolean keepAlive =
                HttpUtil.isKeepAlive(request.head()) && !request.head().method().equals(HttpMethod.CONNECT);
        HttpRequest decoded = HttpRequest.of(
                request.head().method().name(),
                request.head().uri(),
                Http1Request.headersOf(request.head()),
                request.body(),
                ctx.pipeline().get(SslHandler.class) != null,
                exchange);
        HttpExchanges.handle(
                handler, decoded, ctx.executor(), reply -> respond(ctx, exchange, reply, version, keepAlive, head));
        closeIfInputEnded(ctx);
    }

    private void respond(
            ChannelHandlerContext ctx,
            Http1Exchange exchange,
            HttpResponse reply,
            HttpVersion version,
            boolean keepAlive,
            boolean head) {
        if (reply.stream() != null) {
            beginStream(ctx, exchange, reply, reply.stream(), version, keepAlive);
            return;
        }
        FullHttpResponse response = new DefaultFullHttpResponse(
                version,
                HttpResponseStatus.valueOf(reply.status()),
                head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(reply.body()),
                DefaultHttpHeadersFactory.headersFactory().withValidation(false),
                DefaultHttpHeadersFactory.trailersFactory());
        boolean close = !keepAlive || stop != null || reply.isLast();
        addHeaders(response, reply);
        response.headers().add("Content-Length", reply.body().length);
        if (!reply.isLast()) {
            addConnection(response, version, close);
        }
        finish(ctx, exchange, response, close);
    }

    private static void addHeaders(HttpMessage head, HttpResponse reply) {
        for (Map.Entry<String, String> header : reply.headers().entrySet()) {
            head.headers().add(header.getKey(), header.getValue());
        }
        head.headers().add("Date", HttpExchanges.date());
    }

    private static void addConnection(HttpMessage head, HttpVersion version, boolean close) {
        if (close && version.equals(HttpVersion.HTTP_1_1)) {
            head.headers().add("Connection", "close");
        } else if (!close && version.equals(HttpVersion.HTTP_1_0)) {
            head.headers().add("Connection", "keep-alive");
        }
    }

    /** Sends a response, or its end, and continues with the next request. */
    private void finish(ChannelHandlerContext ctx, Http1Exchange exchange, HttpObject end, boolean close) {
        state = close ? State.CLOSING : State.IDLE;
        current = null;
        exchange.complete();
        exchange.releaseRequest();
        if (close) {
            waiting.forEach(unanswered -> unanswered.release().run());
            waiting.clear();
            closeAfter(ctx, end);
            return;
        }
        ctx.writeAndFlush(end);
        if (!startNext(ctx)) {
            restartIdleTimer(ctx);
            ctx.channel().config().setAutoRead(waiting.isEmpty());
            closeIfInputEnded(ctx);
        }
    }

    private void closeAfter(ChannelHandlerContext ctx, Object last) {
        ChannelPromise promise = stop;
        if (promise != null) {
            ctx.channel().closeFuture().addListener(closed -> promise.trySuccess());
        }
        intake.closeAfter(ctx.writeAndFlush(last));
    }

    private void beginStream(
            ChannelHandlerContext ctx,
            Http1Exchange exchange,
            HttpResponse reply,
            HttpStream sender,
            HttpVersion version,
            boolean keepAlive) {
        if (stop != null || !ctx.channel().isActive()) {
            exchange.notifyLost();
            ChannelPromise promise = stop;
            stop = null;
            ctx.close(promise == null ? ctx.newPromise() : promise);
            return;
        }
        exchange.beginStream(sender);
        if (reply.isWebSocket()) {
            becomeWebSocket(ctx, exchange, reply);
            return;
        }
        boolean chunked = version.equals(HttpVersion.HTTP_1_1);
        boolean close = !keepAlive || !chunked;
        DefaultHttpResponse response = new DefaultHttpResponse(
                version,
                HttpResponseStatus.valueOf(reply.status()),
                DefaultHttpHeadersFactory.headersFactory().withValidation(false));
        addHeaders(response, reply);
        if (chunked) {
            response.headers().add("Transfer-Encoding", "chunked");
        }
        addConnection(response, version, close);
        ctx.writeAndFlush(response);
        Runnable onEnd = () -> finish(ctx, exchange, LastHttpContent.EMPTY_LAST_CONTENT, close || stop != null);
        sender.begin(new ChunkedBody(ctx, exchange, chunked, onEnd));
    }

    private void becomeWebSocket(ChannelHandlerContext ctx, Http1Exchange exchange, HttpResponse reply) {
        if (!waiting.isEmpty()) {
            // Data that arrived before the upgrade was answered has been decoded as requests.
            ctx.close();
            return;
        }
        DefaultHttpResponse response = new DefaultHttpResponse(
                HttpVersion.HTTP_1_1,
                HttpResponseStatus.SWITCHING_PROTOCOLS,
                DefaultHttpHeadersFactory.headersFactory().withValidation(false));
        reply.headers().forEach((name, value) -> response.headers().add(name, value));
        ctx.writeAndFlush(response);
        state = State.WEB_SOCKET;
        webSocket = new WebSocketBody(ctx, exchange);
        webSocket.open(messageBytesMax);
        closeIfInputEnded(ctx);
    }

    /** Called when the port stops. A response in progress is sent first, unless it may never end. */
    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) throws Exception {
        ChannelOutboundBuffer unsent = ctx.channel().unsafe().outboundBuffer();
        boolean endless = state == State.WEB_SOCKET || (current != null && current.isEndless());
        if (endless || stop != null || unsent == null) {
            notifyLost();
            super.close(ctx, promise);
        } else if (state == State.RESPONDING) {
            stop = promise;
        } else if (!unsent.isEmpty()) {
            stop = promise;
            state = State.CLOSING;
            closeAfter(ctx, Unpooled.EMPTY_BUFFER);
        } else {
            super.close(ctx, promise);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        OutOfMemory.check(cause);
        // A client that resets its connection is not worth a log line.
        ctx.close();
    }

    private void restartIdleTimer(ChannelHandlerContext ctx) {
        stopIdleTimer();
        idleTimer = ctx.executor().schedule(() -> onIdleLimit(ctx), IDLE_LIMIT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void onIdleLimit(ChannelHandlerContext ctx) {
        Http1Bodies bodies = ctx.pipeline().get(Http1Bodies.class);
        if (traffic.getAndClear() || (bodies != null && bodies.awaitsMemory())) {
            restartIdleTimer(ctx);
        } else {
            ctx.close();
        }
    }

    private void stopIdleTimer() {
        Future<?> running = idleTimer;
        idleTimer = null;
        if (running != null) {
            running.cancel(false);
        }
    }
}
