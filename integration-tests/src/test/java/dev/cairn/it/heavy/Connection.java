package dev.cairn.it.heavy;

import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpClientCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2SettingsFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2WindowUpdateFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import javax.net.ssl.SSLException;

/**
 * A connection on loopback for {@link Exchange}s. Client libraries cannot stop in the middle of a message, and raw
 * frames would ignore flow control, so this uses Netty's codecs. Confined to one thread.
 */
final class Connection {
    private static final EventLoopGroup LOOP =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("exchanges", true), NioIoHandler.newFactory());

    private static final int WIDE_WINDOW_BYTES = 1 << 20;

    private final Channel socket;
    private final Api api;

    /** Each stream of HTTP/2 may receive {@code windowBytes} that it has not read. */
    Connection(Api api, int port, int windowBytes) {
        this.api = api;
        socket = new Bootstrap()
                .group(LOOP)
                .channel(NioSocketChannel.class)
                // The kernel would otherwise take megabytes of an unread response off the server.
                .option(ChannelOption.SO_RCVBUF, 64 << 10)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) throws SSLException {
                        if (api.usesTls()) {
                            channel.pipeline().addLast(tls().newHandler(channel.alloc()));
                        }
                        if (api.usesHttp2) {
                            Http2FrameCodec codec = Http2FrameCodecBuilder.forClient()
                                    .initialSettings(new Http2Settings().initialWindowSize(windowBytes))
                                    .gracefulShutdownTimeoutMillis(0)
                                    .build();
                            channel.pipeline().addLast(codec, new Http2MultiplexHandler(new Quiet()), new Quiet());
                        } else {
                            channel.pipeline().addLast(new HttpClientCodec());
                        }
                    }
                })
                .connect(InetAddress.getLoopbackAddress(), port)
                .syncUninterruptibly()
                .channel();
        if (api.usesHttp2) {
            // A stream that is not read must not block the others.
            socket.writeAndFlush(new DefaultHttp2WindowUpdateFrame(1 << 30));
        }
    }

    /** Accepts the certificate that the member has signed itself. */
    private static SslContext tls() throws SSLException {
        return SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        Protocol.ALPN,
                        SelectorFailureBehavior.NO_ADVERTISE,
                        SelectedListenerFailureBehavior.ACCEPT,
                        "h2"))
                .build();
    }

    /** A server may close the connection of a client that pauses. The exchanges notice that themselves. */
    private static final class Quiet extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            context.close();
        }
    }

    /** Returns a new stream of HTTP/2, or the socket of HTTP/1.1. Both carry Netty's objects of HTTP/1.1. */
    Channel open(ChannelHandler handler) {
        Channel channel = socket;
        if (api.usesHttp2) {
            channel = new Http2StreamChannelBootstrap(socket)
                    .handler(new Http2StreamFrameToHttpObjectCodec(false))
                    .open()
                    .syncUninterruptibly()
                    .getNow();
        }
        channel.pipeline().addLast(handler);
        return channel;
    }

    void widenWindows() {
        if (api.usesHttp2) {
            socket.writeAndFlush(
                    new DefaultHttp2SettingsFrame(new Http2Settings().initialWindowSize(WIDE_WINDOW_BYTES)));
        }
    }

    /** Resets the TCP connection, without a last frame. */
    void cut() {
        socket.eventLoop().execute(() -> {
            if (socket.isOpen()) {
                socket.config().setOption(ChannelOption.SO_LINGER, 0);
                socket.pipeline().firstContext().close();
            }
        });
    }

    void close() {
        socket.close();
    }
}
