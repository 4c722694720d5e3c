package dev.cairn.http2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.HandlerRegistry;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC connections of one port: creates the handler of each connection, and closes them all. Thread-safe.
 *
 * <p>This class does not listen. The owner of the port adds a {@link #newConnection handler} to the pipeline of each
 * connection whose client speaks HTTP/2, before the preface has been read. States: serving; draining, in which new
 * connections are closed and existing ones end with their last call.
 */
public final class GrpcConnections {
    /** Compressed responses that wait for their clients take at most this fraction of the heap. */
    private static final int COMPRESSED_PART = 32;

    private final GrpcSettings settings;
    private final Context context;
    private final HandlerRegistry methods;
    private final ServerStreamTracer.Factory tracers;

    @GuardedBy("this")
    private final Set<GrpcConnection> connections = new HashSet<>();

    private final Map<EventLoop, ConnectionWakeups> wakeups = new ConcurrentHashMap<>();
    private final @Nullable HttpRequestHandler httpHandler;
    private final ByteBudget compressionBudget;

    private final ResponseBacklog backlog;

    @GuardedBy("this")
    private boolean draining;

    /**
     * @param context the parent of the contexts of all calls
     * @param methods the methods that are served; it may also handle calls of unknown methods
     * @param tracers creates a tracer for every call
     * @param httpHandler answers requests that are not gRPC calls; null if only gRPC is served
     */
    public GrpcConnections(
            GrpcSettings settings,
            ResponseBacklog backlog,
            Context context,
            HandlerRegistry methods,
            ServerStreamTracer.Factory tracers,
            @Nullable HttpRequestHandler httpHandler) {
        this.httpHandler = httpHandler;
        this.settings = settings;
        this.backlog = backlog;
        this.compressionBudget = new ByteBudget(settings.heapBytes() / COMPRESSED_PART);

        this.context = context;
        this.methods = methods;
        this.tracers = tracers;
    }

    /**
     * Returns the handler of a new connection.
     *
     * @param attributes what services can read about the connection, with the keys of {@link io.grpc.Grpc}
     * @param withHttp whether the connection also serves requests that are not gRPC calls, if there is a handler
     */
    public ChannelHandler newConnection(Attributes attributes, boolean withHttp) {
        return new GrpcConnection(this, attributes, withHttp ? httpHandler : null);
    }

    /** Asks all clients to connect elsewhere; calls in flight continue. */
    public void drain() {
        all().forEach(GrpcConnection::drain);
    }

    /** Ends the connections that have no response left to send, without discarding what their clients have not read. */
    public void endUnlessSending() {
        all().forEach(GrpcConnection::endUnlessSending);
    }

    /** Ends all connections and their calls in flight. */
    public void cut() {
        all().forEach(GrpcConnection::cut);
    }

    /** Waits at most this many nanoseconds until no connection is left. Returns whether none is left. */
    public synchronized boolean awaitNone(long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        while (!connections.isEmpty()) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    private synchronized List<GrpcConnection> all() {
        draining = true;
        return new ArrayList<>(connections);
    }

    /** Returns false if new connections are not accepted. */
    synchronized boolean add(GrpcConnection connection) {
        return !draining && connections.add(connection);
    }

    synchronized void remove(GrpcConnection connection) {
        if (connections.remove(connection) && connections.isEmpty()) {
            notifyAll();
        }
    }

    /** Returns the wakeups of the event loop's connections. Thread-safe. */
    ConnectionWakeups wakeups(EventLoop loop) {
        return wakeups.computeIfAbsent(loop, ConnectionWakeups::new);
    }

    GrpcSettings settings() {
        return settings;
    }

    ResponseBacklog backlog() {
        return backlog;
    }

    /** For compressed responses that wait for their clients. */
    ByteBudget compressionBudget() {
        return compressionBudget;
    }

    Context context() {
        return context;
    }

    HandlerRegistry methods() {
        return methods;
    }

    ServerStreamTracer.Factory tracers() {
        return tracers;
    }
}
