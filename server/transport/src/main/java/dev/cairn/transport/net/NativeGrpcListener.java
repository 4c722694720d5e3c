package dev.cairn.transport.net;

import dev.cairn.config.EtcdUrl;
import dev.cairn.http2.GrpcConnections;
import dev.cairn.http2.GrpcSettings;
import dev.cairn.http2.HttpRequestHandler;
import dev.cairn.serving.PortMemory;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.group.ChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.group.DefaultChannelGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Listens with our own HTTP/2 transport, see {@link dev.cairn.http2}. */
final class NativeGrpcListener implements GrpcListener {
    /** Time limit for the listener to close. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

    private final Channel listener;
    private final GrpcConnections calls;

    /** All connections that do not use HTTP/2, or whose protocol is not known yet. */
    private final ChannelGroup others;

    private NativeGrpcListener(Channel listener, GrpcConnections calls, ChannelGroup others) {
        this.listener = listener;
        this.calls = calls;
        this.others = others;
    }

    /**
     * @param httpHandler answers requests over HTTP/2 with TLS that are not gRPC calls; null if only gRPC is served
     * @throws IOException when the address cannot be bound; the message has etcd's wording and names the address
     */
    static NativeGrpcListener bind(
            EtcdUrl url,
            EventLoops loops,
            ProtocolDetection beginning,
            GrpcSettings settings,
            PortMemory memory,
            HandlerRegistry methods,
            ServerStreamTracer.Factory tracers,
            Map<ChannelOption<?>, Object> options,
            @Nullable HttpRequestHandler httpHandler)
            throws IOException {
        GrpcConnections calls =
                new GrpcConnections(settings, memory, ReflectionServer.context(methods), methods, tracers, httpHandler);
        ChannelGroup others = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
        Channel listener = ListeningSocket.open(url, ConnectionLimit.Use.CLIENTS, memory, loops, options, channel -> {
            others.add(channel);
            channel.pipeline().addLast(beginning.handler(after -> {
                others.remove(after.channel());
                install(after, calls);
            }));
        });
        return new NativeGrpcListener(listener, calls, others);
    }

    private static void install(ChannelHandlerContext after, GrpcConnections calls) {
        Attributes attributes = ConnectionAttributes.of(after).build();
        // Without TLS, etcd serves only gRPC over HTTP/2.
        boolean withHttp = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
        after.pipeline().addAfter(after.name(), null, calls.newConnection(attributes, withHttp));
    }

    @Override
    public SocketAddress address() {
        return listener.localAddress();
    }

    @Override
    public void drain() {
        listener.close().awaitUninterruptibly(STOP_LIMIT.toMillis());
        calls.drain();
        // HTTP/1 connections end after the response in progress.
        others.close();
    }

    @Override
    public boolean awaitNone(long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        return calls.awaitNone(nanos)
                & others.newCloseFuture().await(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
    }

    @Override
    public void endUnlessSending() {
        calls.endUnlessSending();
    }

    @Override
    public void cut() {
        calls.cut();
        // Bypasses the handlers, which would still wait for responses.
        others.forEach(
                channel -> channel.eventLoop().execute(() -> channel.unsafe().close(channel.newPromise())));
    }
}
