package dev.cairn.transport.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Passes some HTTP/1 requests on before their bodies have arrived, and then delivers these in parts. A body of known
 * length is collected as usual, because such a client does not wait for a response before it has sent the body.
 * Confined to the connection's event loop.
 */
final class StreamingRequestBodies extends ChannelInboundHandlerAdapter {
    private final Predicate<HttpRequest> early;
    private @Nullable StreamingRequest current;

    /** @param early selects the requests that are answered while their bodies arrive */
    StreamingRequestBodies(Predicate<HttpRequest> early) {
        this.early = early;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof HttpRequest head
                && head.decoderResult().isSuccess()
                && HttpUtil.isTransferEncodingChunked(head)
                && early.test(head)) {
            if (HttpUtil.is100ContinueExpected(head)) {
                ctx.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
            }
            StreamingRequest request = new StreamingRequest(head, ctx.channel().config());
            current = request;
            ctx.fireChannelRead(request);
            return;
        }
        StreamingRequest request = current;
        if (request == null || !(message instanceof HttpContent content)) {
            ctx.fireChannelRead(message);
            return;
        }
        try {
            request.part(ByteBufUtil.getBytes(content.content()));
            if (content instanceof LastHttpContent || content.decoderResult().isFailure()) {
                current = null;
                request.end();
            }
        } finally {
            content.release();
        }
    }
}
