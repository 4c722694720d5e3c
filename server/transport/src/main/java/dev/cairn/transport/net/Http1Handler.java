package dev.cairn.transport.net;

import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.FullSocket;
import dev.cairn.serving.Holding;
import dev.cairn.serving.PortMemory;
import dev.cairn.serving.SocketIntake;
import dev.cairn.threads.OutOfMemory;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.HttpStream;
import dev.cairn.transport.http.SiteGuard;
import dev.cairn.transport.http.StreamingBody;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundBuffer;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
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
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Answers the HTTP/1 requests of one connection, one at a time. If a client sends more requests before it has its
 * response (pipelining), the connection is not read meanwhile, and the few requests that were already decoded are
 * queued in order. The next request also waits while the socket is full. Confined to the connection's event loop.
 *
 * <p>A connection is closed if it is idle between requests for longer than the idle limit, or if sending a request
 * takes longer than that. A request in progress has no limit here: its handler sets one. When the port stops, a
 * response in progress is still sent, but a streamed one is cut, and its handler is notified.
 *
 * <p>A client that closes its sending side still gets the responses to its complete requests. It looks like a client
 * that has gone, so requests that may wait without limit end then ({@link HttpConnection#endWithInput}).
 *
 * <p>Streamed responses are sent in chunks, and their sender is notified when the client does not keep up. After an
 * upgrade to a web socket, the connection carries only that web socket.
 */
final class Http1Handler extends ChannelDuplexHandler {
    /** Maximum number of queued requests, all of which came with one read. A client that sends more is disconnected. */
    private static final int PIPELINED_MAX = 1024;

    private static final long IDLE_LIMIT_MILLIS = TimeUnit.MINUTES.toMillis(10);

    private final HttpHandler handler;
    private final ArrayDeque<Http1Request> waiting = new ArrayDeque<>();
    private final TrafficFlag traffic = new TrafficFlag();
    private boolean inWork;
    private boolean lastResponse;
    private @Nullable ChannelPromise closing;
    private @Nullable Future<?> idleTimer;

    /** The sender of the streamed response in progress. */
    private @Nullable HttpStream stream;

    /** The request in progress, as its handler sees it. */
    private @Nullable Connection current;

    private boolean webSocket;
    private boolean inputEnded;

    /** Whether the request in progress ends with the client's sending side. */
    private boolean endsWithInput;

    /** Runs if the connection ends before the response is complete. */
    private @Nullable Runnable lost;

    private final int messageBytesMax;

    private final SocketIntake intake;

    private Http1Handler(HttpHandler handler, int messageBytesMax, SocketIntake intake) {
        this.intake = intake;
        this.handler = handler;
        this.messageBytesMax = messageBytesMax;
    }

    /** Adds the codec and a handler of this class after the given context. */
    static void install(ChannelHandlerContext after, HttpHandler handler, int bodyBytesMax) {
        install(after, handler, bodyBytesMax, null, null);
    }

    /**
     * @param inParts handles the requests that it knows before their bodies are complete, and passes on all others; may
     *     be null. Its requests may last for any time, so the idle limit then closes only a connection that is silent
     * @param memory counts what a client does not read; may be null
     */
    static void install(
            ChannelHandlerContext after,
            HttpHandler handler,
            int bodyBytesMax,
            @Nullable ChannelHandler inParts,
            @Nullable PortMemory memory) {
        // Each handler is added directly after the given one, so the last one comes first.
        String name = after.name();
        SocketIntake intake =
                SocketIntake.takeOver(after.channel(), () -> memory == null ? PortMemory.unlimited() : memory);

        Http1Handler last = new Http1Handler(handler, bodyBytesMax, intake);
        after.pipeline().addAfter(name, null, last);

        after.pipeline()
                .addAfter(
                        name,
                        null,
                        new Http1Bodies(
                                intake.memory(),
                                bodyBytesMax,
                                head -> handler.respondsEarly(
                                        HttpRequest.of(head.method().name(), head.uri(), headers(head), new byte[0]))));
        if (inParts != null) {
            after.pipeline().addAfter(name, null, inParts);
            after.pipeline().addAfter(name, null, new BrowserDetour());
            after.pipeline().addAfter(name, null, last.traffic);
        }
        after.pipeline().addAfter(name, null, new Http1Codec(intake.memory().arriving()));
        if (memory != null) {
            after.pipeline().addAfter(name, null, new FullSocket(intake.memory()));
        }
    }

    /**
     * Keeps browsers from the handler that takes requests in parts, which comes before the port's {@link SiteGuard}.
     * Their requests get a path that this handler does not know, so it passes them on to the guard.
     */
    private static final class BrowserDetour extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest head
                    && SiteGuard.isFromBrowser(HttpRequest.of(head.method().name(), "/", headers(head), new byte[0]))) {
                head.setUri("/");
            }
            ctx.fireChannelRead(message);
        }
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

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) throws Exception {
        if (!inWork && !waiting.isEmpty() && ctx.channel().isWritable()) {
            ctx.executor().execute(() -> workNext(ctx));
        }
        HttpStream held = stream;
        if (held != null && ctx.channel().isWritable()) {
            // Submitted as a task, because this event may have been caused by a write that is still running.
            ctx.executor().execute(() -> {
                if (stream == held) {
                    held.onWritable();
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
        Http1Request.ArrivingBody arriving = current == null ? null : current.arriving;
        if (webSocket || (inWork && (endsWithInput || (arriving != null && !arriving.isComplete())))) {
            ctx.close();
        } else if (!inWork && waiting.isEmpty() && !lastResponse) {
            lastResponse = true;
            ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    private void notifyLost() {
        Runnable task = lost;
        lost = null;
        stream = null;
        if (task != null) {
            task.run();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof WebSocketFrame frame) {
            try {
                received(ctx, frame);
            } finally {
                frame.release();
            }
            return;
        }
        if (!(message instanceof Http1Request request)) {
            ReferenceCountUtil.release(message);
            return;
        }
        if (lastResponse) {
            // The codec remembers each request without a response.
            ctx.channel().config().setAutoRead(false);
            request.release().run();
            return;
        }
        if (!inWork && waiting.isEmpty() && ctx.channel().isWritable()) {
            work(ctx, request);
            return;
        }
        ctx.channel().config().setAutoRead(false);
        if (waiting.size() >= PIPELINED_MAX) {
            ctx.channel().unsafe().close(ctx.newPromise());
            return;
        }
        waiting.add(request);
    }

    private void work(ChannelHandlerContext ctx, Http1Request request) {
        inWork = true;
        endsWithInput = false;
        // Not before the first request, so that the streams of peers end with their input.
        ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        stopIdleTimer();
        boolean head = request.head().method().equals(HttpMethod.HEAD);
        HttpVersion version = request.head().protocolVersion();
        Connection connection = new Connection(ctx, request);
        current = connection;
        HttpResponse refused = request.refusal();
        if (refused != null) {
            respond(ctx, refused, version, false, head);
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
                headers(request.head()),
                request.body(),
                ctx.pipeline().get(SslHandler.class) != null,
                connection);
        HttpExchanges.handle(handler, decoded, ctx.executor(), reply -> respond(ctx, reply, version, keepAlive, head));
        closeIfInputEnded(ctx);
    }

    private static Map<String, List<String>> headers(
            io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest request) {
        Map<String, List<String>> headers = new HashMap<>();
        for (Map.Entry<String, String> header : request.headers()) {
            headers.computeIfAbsent(header.getKey().toLowerCase(Locale.ROOT), name -> new ArrayList<>(1))
                    .add(header.getValue());
            if (header.getKey().equals("host")) {
                headers.put(HttpRequest.LOWER_CASE_HOST, List.of(""));
            }
        }
        return headers;
    }

    private void respond(
            ChannelHandlerContext ctx, HttpResponse reply, HttpVersion version, boolean keepAlive, boolean head) {
        if (reply.stream() != null) {
            begin(ctx, reply, reply.stream(), version, keepAlive);
            return;
        }
        inWork = false;
        lost = null;
        FullHttpResponse response = new DefaultFullHttpResponse(
                version,
                HttpResponseStatus.valueOf(reply.status()),
                head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(reply.body()),
                DefaultHttpHeadersFactory.headersFactory().withValidation(false),
                DefaultHttpHeadersFactory.trailersFactory());
        boolean close = !keepAlive || closing != null || reply.isLast();
        addHeaders(response, reply);
        response.headers().add("Content-Length", reply.body().length);
        if (!reply.isLast()) {
            addConnection(response, version, close);
        }
        sendLast(ctx, response, close);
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
    private void sendLast(ChannelHandlerContext ctx, HttpObject end, boolean close) {
        Connection responded = current;
        current = null;
        if (responded != null) {
            responded.end();
        }
        if (close) {
            lastResponse = true;
            waiting.forEach(unanswered -> unanswered.release().run());
            waiting.clear();
            ChannelPromise promise = closing;
            if (promise != null) {
                ctx.channel().closeFuture().addListener(closed -> promise.trySuccess());
            }
            intake.closeAfter(ctx.writeAndFlush(end));
            return;
        }
        ctx.writeAndFlush(end);
        if (!workNext(ctx)) {
            restartIdleTimer(ctx);
            ctx.channel().config().setAutoRead(waiting.isEmpty());
            closeIfInputEnded(ctx);
        }
    }

    /** Returns whether a queued request has begun. */
    private boolean workNext(ChannelHandlerContext ctx) {
        if (inWork || lastResponse || waiting.isEmpty() || !ctx.channel().isWritable()) {
            return false;
        }
        work(ctx, waiting.remove());
        return true;
    }

    private void begin(
            ChannelHandlerContext ctx, HttpResponse reply, HttpStream body, HttpVersion version, boolean keepAlive) {
        if (closing != null || !ctx.channel().isActive()) {
            notifyLost();
            ChannelPromise promise = closing;
            closing = null;
            ctx.close(promise == null ? ctx.newPromise() : promise);
            return;
        }
        stream = body;
        if (reply.isWebSocket()) {
            becomeWebSocket(ctx, reply);
        } else {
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
            body.begin(new ChunkedBody(ctx, body, chunked, close));
        }
    }

    private void becomeWebSocket(ChannelHandlerContext ctx, HttpResponse reply) {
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
        webSocket = true;

        ctx.pipeline().addBefore(ctx.name(), null, new WebSocket13FrameEncoder(false));
        ctx.pipeline()
                .addBefore(ctx.name(), null, new CountedFrames(intake.memory().arriving(), messageBytesMax));

        // Passes the bytes that the codec has not read to the web socket decoder.
        ctx.pipeline().remove(Http1Codec.class);
        HttpStream body = stream;
        if (body != null) {
            body.begin(new WebSocketBody(ctx));
        }
        closeIfInputEnded(ctx);
    }

    private void received(ChannelHandlerContext ctx, WebSocketFrame frame) {
        if (frame instanceof PingWebSocketFrame) {
            // Pongs would pile up for a client that does not read.
            if (ctx.channel().isWritable()) {
                ctx.writeAndFlush(new PongWebSocketFrame(frame.content().retain()));
            }
        } else if (frame instanceof CloseWebSocketFrame end) {
            notifyLost();
            int code = end.statusCode();
            ctx.writeAndFlush(code < 0 ? new CloseWebSocketFrame() : new CloseWebSocketFrame(code, ""))
                    .addListener(ChannelFutureListener.CLOSE);
        } else if (!(frame instanceof PongWebSocketFrame)) {
            HttpStream open = stream;
            if (open != null) {
                open.onMessage(ByteBufUtil.getBytes(frame.content()), frame.isFinalFragment());
            }
        }
    }

    /**
     * A body in chunks. For a client of HTTP/1.0, which does not know chunks, the end of the connection marks the end
     * of the body.
     */
    private final class ChunkedBody implements HttpStream.Sink {
        private final ChannelHandlerContext ctx;
        private final HttpStream body;
        private final boolean chunked;
        private final boolean close;

        /** The bytes that are missing from a chunk that is written in parts. */
        private long chunkBytesLeft;

        ChunkedBody(ChannelHandlerContext ctx, HttpStream body, boolean chunked, boolean close) {
            this.chunked = chunked;
            this.ctx = ctx;
            this.body = body;
            this.close = close;
        }

        @Override
        public boolean isWritable() {
            return ctx.channel().isWritable();
        }

        @Override
        public void write(byte[] part) {
            if (stream != body || part.length == 0) {
                return;
            }
            if (chunkBytesLeft == 0) {
                ctx.writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(part)));
                return;
            }
            chunkBytesLeft -= part.length;
            writeUnframed(
                    chunkBytesLeft == 0
                            ? Unpooled.wrappedBuffer(part, new byte[] {'\r', '\n'})
                            : Unpooled.wrappedBuffer(part));
        }

        @Override
        public boolean isChunked() {
            return chunked;
        }

        @Override
        public void beginChunk(long length) {
            if (stream == body) {
                chunkBytesLeft = length;
                writeUnframed(Unpooled.copiedBuffer(Long.toHexString(length) + "\r\n", StandardCharsets.US_ASCII));
            }
        }

        /** Bypasses the codec, which makes a chunk of each buffer. */
        private void writeUnframed(ByteBuf bytes) {
            ctx.pipeline().context(Http1Codec.class).writeAndFlush(bytes);
        }

        @Override
        public void write(byte[] part, boolean last) {
            write(part);
        }

        @Override
        public void abort() {
            if (stream == body) {
                notifyLost();
                ctx.close();
            }
        }

        @Override
        public void end() {
            if (stream == body) {
                stream = null;
                lost = null;
                inWork = false;
                sendLast(ctx, LastHttpContent.EMPTY_LAST_CONTENT, close || closing != null);
            }
        }

        @Override
        public void read(boolean more) {
            // The request was received completely.
        }
    }

    private final class WebSocketBody implements HttpStream.Sink {
        private final ChannelHandlerContext ctx;

        /** Whether the last part did not end its message. */
        private boolean inMessage;

        WebSocketBody(ChannelHandlerContext ctx) {
            this.ctx = ctx;
        }

        @Override
        public boolean isWritable() {
            return ctx.channel().isWritable();
        }

        @Override
        public void write(byte[] part) {
            write(part, true);
        }

        @Override
        public void write(byte[] part, boolean last) {
            if (stream != null) {
                ByteBuf content = Unpooled.wrappedBuffer(part);
                ctx.writeAndFlush(
                        inMessage
                                ? new ContinuationWebSocketFrame(last, 0, content)
                                : new TextWebSocketFrame(last, 0, content));
                inMessage = !last;
            }
        }

        @Override
        public void abort() {
            if (stream != null) {
                ctx.channel().close();
            }
        }

        @Override
        public void end() {
            if (stream != null) {
                stream = null;
                lost = null;
                ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
            }
        }

        @Override
        public void read(boolean more) {
            ctx.channel().config().setAutoRead(more);
        }
    }

    /** Counts the frame that is incomplete. */
    private static final class CountedFrames extends WebSocket13FrameDecoder {
        private final Holding held;

        CountedFrames(Holding held, int bytesMax) {
            super(true, false, bytesMax);
            this.held = held;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
            super.channelRead(ctx, message);
            ByteBuf rest = internalBuffer();
            held.resize(rest.isReadable() ? rest.capacity() : 0);
        }
    }

    /** The connection, as the handler of a request sees it. */
    private final class Connection implements HttpConnection {
        private final ChannelHandlerContext ctx;
        private final Http1Request.@Nullable ArrivingBody arriving;
        private final Runnable release;

        Connection(ChannelHandlerContext ctx, Http1Request request) {
            this.ctx = ctx;
            this.arriving = request.arriving();
            this.release = request.release();
        }

        void end() {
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
            return intake.memory();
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
            if (inputEnded) {
                // As a task, so that the handler is not told of the loss in the middle of its own call.
                ctx.executor().execute(() -> closeIfInputEnded(ctx));
            }
        }
    }

    /** Called when the port stops. A response in progress is sent first, unless it may never end. */
    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) throws Exception {
        ChannelOutboundBuffer unsent = ctx.channel().unsafe().outboundBuffer();
        if ((stream != null && endsWithInput) || webSocket || closing != null || unsent == null) {
            notifyLost();
            super.close(ctx, promise);
        } else if (inWork) {
            closing = promise;
        } else if (!unsent.isEmpty()) {
            closing = promise;
            lastResponse = true;
            ctx.channel().closeFuture().addListener(closed -> promise.trySuccess());
            intake.closeAfter(ctx.writeAndFlush(Unpooled.EMPTY_BUFFER));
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
