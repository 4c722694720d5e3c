package dev.cairn.transport.http1;

import dev.cairn.serving.Holding;
import dev.cairn.transport.http.HttpStream;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http.websocketx.WebSocketFrame;

/** The frames of a connection after its upgrade to a web socket. Confined to the connection's event loop. */
final class WebSocketBody implements HttpStream.Sink {
    private final ChannelHandlerContext ctx;
    private final Http1Exchange exchange;

    /** Whether the last part did not end its message. */
    private boolean inMessage;

    WebSocketBody(ChannelHandlerContext ctx, Http1Exchange exchange) {
        this.ctx = ctx;
        this.exchange = exchange;
    }

    /** Replaces the codec of HTTP/1 by that of web sockets, and gives this body to the sender. */
    void open(int messageBytesMax) {
        ctx.pipeline().addBefore(ctx.name(), null, new WebSocket13FrameEncoder(false));
        ctx.pipeline()
                .addBefore(ctx.name(), null, new CountedFrames(exchange.memory().arriving(), messageBytesMax));
        // This passes the bytes that the codec has not read to the new decoder, and they may close the web socket.
        ctx.pipeline().remove(Http1Codec.class);
        HttpStream sender = exchange.stream();
        if (sender != null) {
            sender.begin(this);
        }
    }

    void receive(WebSocketFrame frame) {
        if (frame instanceof PingWebSocketFrame) {
            // Pongs would pile up for a client that does not read.
            if (isWritable()) {
                ctx.writeAndFlush(new PongWebSocketFrame(frame.content().retain()));
            }
        } else if (frame instanceof CloseWebSocketFrame end) {
            exchange.notifyLost();
            int code = end.statusCode();
            ctx.writeAndFlush(code < 0 ? new CloseWebSocketFrame() : new CloseWebSocketFrame(code, ""))
                    .addListener(ChannelFutureListener.CLOSE);
        } else if (!(frame instanceof PongWebSocketFrame)) {
            HttpStream receiver = exchange.stream();
            if (receiver != null) {
                receiver.onMessage(ByteBufUtil.getBytes(frame.content()), frame.isFinalFragment());
            }
        }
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
        if (exchange.isStreaming()) {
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
        if (exchange.isStreaming()) {
            ctx.channel().close();
        }
    }

    @Override
    public void end() {
        if (exchange.isStreaming()) {
            exchange.complete();
            ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    @Override
    public void read(boolean more) {
        ctx.channel().config().setAutoRead(more);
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
}
