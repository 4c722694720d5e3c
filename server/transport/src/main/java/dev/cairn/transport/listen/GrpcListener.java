package dev.cairn.transport.listen;

import dev.cairn.config.EtcdUrl;
import dev.cairn.http2.GrpcConnections;
import dev.cairn.http2.GrpcSettings;
import dev.cairn.http2.HttpRequestHandler;
import dev.cairn.serving.PortMemory;
import dev.cairn.transport.accept.ProtocolDetection;
import dev.cairn.transport.eventloop.EventLoops;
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

/** A listener for gRPC, and for HTTP/1 if that is served on the same address. Confined to the main thread. */
final class GrpcListener {
    /** Time limit for the listener to close. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

    private final Channel listener;
    private final GrpcConnections calls;

    /** All connections that do not use HTTP/2, or whose protocol is not known yet. */
    private final ChannelGroup others;

    private GrpcListener(Channel listener, GrpcConnections calls, ChannelGroup others) {
        this.listener = listener;
        this.calls = calls;
        this.others = others;
    }

    /**
     * @param httpHandler answers requests over HTTP/2 with TLS that are not gRPC calls; null if only gRPC is served
     * @throws IOException when the address cannot be bound; the message has etcd's wording and names the address
     */
    static GrpcListener bind(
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
        return new GrpcListener(listener, calls, others);
    }

    private static void install(ChannelHandlerContext after, GrpcConnections calls) {
        Attributes attributes = ConnectionAttributes.of(after).build();
        // Without TLS, etcd serves only gRPC over HTTP/2.
        boolean withHttp = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
        after.pipeline().addAfter(after.name(), null, calls.newConnection(attributes, withHttp));
    }

    /** The bound address with its actual port. */
    SocketAddress address() {
        return listener.localAddress();
    }

    /** Refuses new connections; calls in flight may finish. */
    void drain() {
        listener.close().awaitUninterruptibly(STOP_LIMIT.toMillis());
        calls.drain();
        // HTTP/1 connections end after the response in progress.
        others.close();
    }

    /** Returns whether no connection is left within this time. */
    boolean awaitNone(long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        return calls.awaitNone(nanos)
                & others.newCloseFuture().await(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
    }

    /** Ends the calls of each gRPC connection that has no response left to send. Its client can read what was sent. */
    void endUnlessSending() {
        calls.endUnlessSending();
    }

    void cut() {
        calls.cut();
        // Bypasses the handlers, which would still wait for responses.
        others.forEach(
                channel -> channel.eventLoop().execute(() -> channel.unsafe().close(channel.newPromise())));
    }
}
