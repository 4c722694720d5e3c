package dev.cairn.http2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.serving.PortMemory;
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
import java.util.function.Consumer;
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
    private final Context context;
    private final HandlerRegistry methods;
    private final ServerStreamTracer.Factory tracers;

    @GuardedBy("this")
    private final Set<GrpcConnection> connections = new HashSet<>();

    private final Map<EventLoop, ConnectionWakeups> wakeups = new ConcurrentHashMap<>();
    private final @Nullable HttpRequestHandler httpHandler;
    private final PortMemory memory;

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
            PortMemory memory,
            Context context,
            HandlerRegistry methods,
            ServerStreamTracer.Factory tracers,
            @Nullable HttpRequestHandler httpHandler) {
        this.httpHandler = httpHandler;
        this.settings = settings;
        this.memory = memory;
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
        return ConnectionHandler.installer(this, attributes, withHttp ? httpHandler : null);
    }

    /** Asks all clients to connect elsewhere; calls in flight continue. */
    public void drain() {
        tellAll(Lifecycle::drain);
    }

    /** Ends the connections that have no response left to send, without discarding what their clients have not read. */
    public void endUnlessSending() {
        tellAll(Lifecycle::endUnlessSending);
    }

    /** Ends all connections and their calls in flight. */
    public void cut() {
        tellAll(Lifecycle::cut);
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

    private void tellAll(Consumer<Lifecycle> step) {
        all().forEach(connection -> connection.turns.onLoop(() -> step.accept(connection.lifecycle)));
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

    PortMemory memory() {
        return memory;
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
