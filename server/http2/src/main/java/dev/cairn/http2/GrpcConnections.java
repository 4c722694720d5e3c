package dev.cairn.http2;

import dev.cairn.serving.PortMemory;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.HandlerRegistry;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC connections of one port: creates the handler of each connection, and closes them all. Thread-safe.
 *
 * <p>This class does not listen. The owner of the port adds a {@link #newConnection handler} to the pipeline of each
 * connection whose client speaks HTTP/2, before the preface has been read. States: serving; draining, in which new
 * connections are closed and existing ones end with their last call.
 */
public final class GrpcConnections {
    private final GrpcSettings settings;
    private final PortMemory memory;
    private final PortServices all;
    private final PortServices onlyGrpc;
    private final OpenConnections connections = new OpenConnections();

    /**
     * @param context the parent of the contexts of all calls
     * @param methods the methods that are served; it may also handle calls of unknown methods
     * @param tracers creates a tracer for every call
     * @param httpHandler answers requests that are not gRPC calls; null if only gRPC is served
     */
    public GrpcConnections(
            GrpcSettings settings,
            PortMemory memory,
            Context context,
            HandlerRegistry methods,
            ServerStreamTracer.Factory tracers,
            @Nullable HttpRequestHandler httpHandler) {
        this.settings = settings;
        this.memory = memory;
        this.all = new PortServices(context, methods, tracers, httpHandler);
        this.onlyGrpc = new PortServices(context, methods, tracers, null);
    }

    /**
     * Returns the handler of a new connection.
     *
     * @param attributes what services can read about the connection, with the keys of {@link io.grpc.Grpc}
     * @param withHttp whether the connection also serves requests that are not gRPC calls, if there is a handler
     */
    public ChannelHandler newConnection(Attributes attributes, boolean withHttp) {
        return new GrpcConnection(settings, memory, connections, withHttp ? all : onlyGrpc, attributes);
    }

    /** Asks all clients to connect elsewhere; calls in flight continue. */
    public void drain() {
        connections.shutDown(Lifecycle::drain);
    }

    /** Ends the connections that have no response left to send, without discarding what their clients have not read. */
    public void endUnlessSending() {
        connections.shutDown(Lifecycle::endUnlessSending);
    }

    /** Ends all connections and their calls in flight. */
    public void cut() {
        connections.shutDown(Lifecycle::cut);
    }

    /** Waits at most this many nanoseconds until no connection is left. Returns whether none is left. */
    public boolean awaitNone(long nanos) throws InterruptedException {
        return connections.awaitNone(nanos);
    }
}
