package dev.cairn.transport.http1;

import dev.cairn.serving.BodyBuffer;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.Holding;
import dev.cairn.transport.http.HttpResponse;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaderNames;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Makes {@link Http1Request}s of what the codec has decoded. It collects a body in a {@link BodyBuffer}, and does not
 * read the socket while that waits for memory. Some requests are passed on before their bodies have arrived, which then
 * follow in parts. Confined to the connection's event loop.
 */
final class Http1Bodies extends ChannelInboundHandlerAdapter {
    private static final byte[] NO_BYTES = {};
    private static final HttpResponse MALFORMED = HttpResponse.text(400, "400 Bad Request");
    private static final HttpResponse TOO_LARGE = HttpResponse.text(413, "413 Request Entity Too Large");
    private static final HttpResponse NO_ROOM =
            HttpResponse.text(429, "too many requests are in progress at once; try again");

    private final ConnectionMemory memory;
    private final int bytesMax;
    private final Predicate<HttpRequest> early;

    private @Nullable HttpRequest head;
    private Holding held;
    private @Nullable BodyBuffer body;
    private Http1Request.@Nullable ArrivingBody arriving;
    private boolean refused;

    /**
     * @param early selects the requests that are answered while their bodies arrive. A body of known length is
     *     collected anyway, because such a client does not wait for a response before it has sent the body.
     */
    Http1Bodies(ConnectionMemory memory, int bytesMax, Predicate<HttpRequest> early) {
        this.memory = memory;
        this.bytesMax = bytesMax;
        this.early = early;
        this.held = memory.arriving();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof HttpObject)) {
            ctx.fireChannelRead(message);
            return;
        }
        try {
            if (!refused && message instanceof HttpRequest request) {
                begin(ctx, request);
            }
            if (!refused && message instanceof HttpContent content) {
                receive(ctx, content);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void begin(ChannelHandlerContext ctx, HttpRequest request) {
        head = request;
        held = memory.arriving();
        long headBytes = request.uri().length();
        for (Map.Entry<String, String> header : request.headers()) {
            headBytes += Http1Codec.HEADER_BYTES
                    + header.getKey().length()
                    + header.getValue().length();
        }
        HttpResponse refusal = refusal(request);
        if (refusal != null || !held.tryResize(headBytes)) {
            held.resize(headBytes);
            refuse(ctx, request, refusal == null ? NO_ROOM : refusal);
            return;
        }
        if (HttpUtil.is100ContinueExpected(request)) {
            ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
        }
        if (HttpUtil.isTransferEncodingChunked(request) && early.test(request)) {
            arriving = new Http1Request.ArrivingBody(ctx.channel().config());
            ctx.fireChannelRead(new Http1Request(request, NO_BYTES, arriving, null, held::release));
        }
    }

    private @Nullable HttpResponse refusal(HttpRequest request) {
        if (request.decoderResult().isFailure()) {
            return request.decoderResult().cause() instanceof Http1Codec.UnsupportedCodingException
                    ? HttpResponse.text(501, "Unsupported transfer encoding")
                    : MALFORMED;
        }
        if (request.headers().getAll(HttpHeaderNames.HOST).size() > 1) {
            return MALFORMED;
        }
        if (request.protocolVersion().equals(HttpVersion.HTTP_1_1)) {
            if (!request.headers().contains(HttpHeaderNames.HOST)) {
                return HttpResponse.text(400, "400 Bad Request: missing required Host header");
            }
            if (request.headers().contains(HttpHeaderNames.EXPECT) && !HttpUtil.is100ContinueExpected(request)) {
                return HttpResponse.text(417, "417 Expectation Failed");
            }
        }
        return HttpUtil.getContentLength(request, 0L) > bytesMax ? TOO_LARGE : null;
    }

    private void receive(ChannelHandlerContext ctx, HttpContent content) {
        HttpRequest request = head;
        if (request == null) {
            return;
        }
        boolean malformed = content.decoderResult().isFailure();
        boolean last = malformed || content instanceof LastHttpContent;
        Http1Request.ArrivingBody inParts = arriving;
        if (inParts != null) {
            inParts.part(ByteBufUtil.getBytes(content.content()));
            if (last) {
                head = null;
                arriving = null;
                inParts.end();
            }
            return;
        }
        HttpResponse refusal = malformed ? MALFORMED : collect(ctx, request, content.content());
        if (refusal != null) {
            refuse(ctx, request, refusal);
        } else if (last) {
            complete(ctx, request);
        } else if (awaitsMemory()) {
            ctx.channel().config().setAutoRead(false);
        }
    }

    boolean awaitsMemory() {
        return body != null && body.isWaiting();
    }

    /** Returns the response if the part cannot be added, otherwise null. */
    private @Nullable HttpResponse collect(ChannelHandlerContext ctx, HttpRequest request, ByteBuf part) {
        if (body == null) {
            long announced = HttpUtil.isTransferEncodingChunked(request) ? -1 : HttpUtil.getContentLength(request, -1L);
            body = new BodyBuffer(
                    memory, announced, bytesMax, () -> ctx.channel().config().setAutoRead(true));
        }
        if ((long) body.length() + part.readableBytes() > bytesMax) {
            return TOO_LARGE;
        }
        return body.add(part) ? null : NO_ROOM;
    }

    private void complete(ChannelHandlerContext ctx, HttpRequest request) {
        if (awaitsMemory()) {
            ctx.channel().config().setAutoRead(true);
        }
        Holding ofHead = held;
        BodyBuffer whole = Objects.requireNonNull(body);
        head = null;
        body = null;
        ctx.fireChannelRead(new Http1Request(request, whole.take(), null, null, () -> {
            ofHead.release();
            whole.release();
        }));
    }

    private void refuse(ChannelHandlerContext ctx, HttpRequest request, HttpResponse refusal) {
        refused = true;
        head = null;
        if (body != null) {
            body.release();
            body = null;
        }
        ctx.fireChannelRead(new Http1Request(request, NO_BYTES, null, refusal, held::release));
    }
}
