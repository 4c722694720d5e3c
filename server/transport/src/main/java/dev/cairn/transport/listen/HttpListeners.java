package dev.cairn.transport.listen;

import dev.cairn.config.EtcdUrl;
import dev.cairn.incident.Incident;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.serving.PortMemory;
import dev.cairn.transport.accept.FirstBytesHandler;
import dev.cairn.transport.accept.ServingGate;
import dev.cairn.transport.accept.TlsHandshakeGate;
import dev.cairn.transport.accept.TlsRejectionLog;
import dev.cairn.transport.calls.OverloadIncidents;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http1.Http1Pipeline;
import dev.cairn.transport.tls.CertificateAddress;
import dev.cairn.transport.tls.ServerTls;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.group.ChannelGroup;
import io.grpc.netty.shaded.io.netty.channel.group.DefaultChannelGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Listeners for HTTP/1.1 only. They are bound early, so that an address in use is found early; connections are accepted
 * and wait until {@link #serve}. Confined to the main thread; the connections are handled on the {@link EventLoops}.
 */
public final class HttpListeners {
    private static final TlsRejectionLog PEERS = new TlsRejectionLog("peer", Incident.PEER_HANDSHAKE_FAILED);

    /** A connection that has not sent enough bytes to detect its protocol by then is closed. */
    private static final Duration FIRST_BYTES_LIMIT = Duration.ofMinutes(2);

    /** Time limit for a listener to close. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(2);

    /**
     * The response to GET /members during bootstrap. New members ask each other whether a cluster already exists. If
     * they start at the same time, each would otherwise wait for the other members until its time limit.
     */
    private static final FirstBytesHandler.EarlyRequest BOOTSTRAPPING = new FirstBytesHandler.EarlyRequest(
            "GET /members HTTP/1.".getBytes(StandardCharsets.US_ASCII),
            after -> Http1Pipeline.install(
                    after,
                    request -> CompletableFuture.completedFuture(
                            HttpResponse.plain(503, "no cluster yet: the member is bootstrapping\n")
                                    .asLast()),
                    0));

    /** Peers and probes get the accounts of a member with this heap, which are a few MiB each. */
    private static final long APART_HEAP_BYTES = 32 << 20;

    private final ServingGate gate;
    private final EventLoops loops;
    private final Duration firstBytesLimit;
    private final boolean reusePort;
    private final PortMemory memory;
    private final boolean countsResponses;
    private final List<Channel> listeners = new ArrayList<>();
    private final List<Path> socketFiles = new ArrayList<>();
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

    /** @param countsResponses false if the responses have bounds of their own, as those to other members */
    HttpListeners(
            ServingGate gate,
            EventLoops loops,
            Duration firstBytesLimit,
            boolean reusePort,
            PortMemory memory,
            boolean countsResponses) {
        this.memory = memory;
        this.countsResponses = countsResponses;
        this.gate = gate;
        this.loops = loops;
        this.firstBytesLimit = firstBytesLimit;
        this.reusePort = reusePort;
    }

    /**
     * Returns listeners that serve after a call of {@link #serve}.
     *
     * @param reusePort whether to set SO_REUSEPORT
     */
    public static HttpListeners on(EventLoops loops, boolean reusePort) {
        return new HttpListeners(new ServingGate(), loops, FIRST_BYTES_LIMIT, reusePort, memoryApart(), false);
    }

    /** Peers and probes have memory of their own, so that clients cannot keep them out. Their requests are short. */
    public static PortMemory memoryApart() {
        return new PortMemory(MemoryPlan.ofHeap(APART_HEAP_BYTES), new OverloadIncidents());
    }

    PortMemory memory() {
        return memory;
    }

    /** Binds one address without TLS. See the other {@code bind}. */
    public SocketAddress bind(EtcdUrl url, HttpHandler handler, int bodyBytesMax) throws IOException {
        return bind(url, ConnectionLimit.Use.OPERATION, handler, bodyBytesMax, null);
    }

    SocketAddress bind(
            EtcdUrl url,
            ConnectionLimit.Use use,
            HttpHandler handler,
            int bodyBytesMax,
            @Nullable UnaryOperator<ChannelHandler> front)
            throws IOException {
        return bind(url, use, handler, bodyBytesMax, front, () -> null, null);
    }

    /**
     * Binds one address for other members. See the other {@code bind}. {@code tls} is used if the URL requires it.
     *
     * @param addresses checks certificates against the peer's address; null for no check
     * @param bootstraps whether this member bootstraps a new cluster; requests for the members are then answered before
     *     {@link #serve}
     */
    public SocketAddress bindForPeers(
            EtcdUrl url,
            HttpHandler handler,
            int bodyBytesMax,
            @Nullable ServerTls tls,
            @Nullable CertificateAddress addresses,
            Supplier<@Nullable ChannelHandler> inParts,
            boolean bootstraps)
            throws IOException {
        ServingGate handshakes = bootstraps ? ServingGate.opened() : gate;
        UnaryOperator<ChannelHandler> front = !url.tls() || tls == null
                ? null
                : next -> new TlsHandshakeGate(
                        handshakes,
                        new TlsHandshakeGate.Listener(tls, List.of("http/1.1"), addresses, loops, PEERS),
                        next);
        return bind(
                url,
                ConnectionLimit.Use.OPERATION,
                handler,
                bodyBytesMax,
                front,
                inParts,
                bootstraps ? BOOTSTRAPPING : null);
    }

    /**
     * Binds one address.
     *
     * @param handler called after {@link #serve}
     * @param front adds TLS before a connection's first handler; null for a listener without TLS
     * @param inParts creates the handler of a connection that receives some requests in parts, after {@link #serve};
     *     null for none
     * @param early the request that is answered before {@link #serve}; null for none
     * @return the address with its actual port
     * @throws IOException when the address cannot be bound; the message has etcd's wording and names the address
     */
    private SocketAddress bind(
            EtcdUrl url,
            ConnectionLimit.Use use,
            HttpHandler handler,
            int bodyBytesMax,
            @Nullable UnaryOperator<ChannelHandler> front,
            Supplier<@Nullable ChannelHandler> inParts,
            FirstBytesHandler.@Nullable EarlyRequest early)
            throws IOException {
        Map<ChannelOption<?>, Object> options = ListeningSocket.options(url, loops, reusePort);
        Channel listener = ListeningSocket.open(url, use, memory, loops, options, channel -> {
            connections.add(channel);
            ChannelHandler first = new FirstBytesHandler(
                    gate,
                    firstBytesLimit,
                    null,
                    after -> Http1Pipeline.install(
                            after, handler, bodyBytesMax, inParts.get(), countsResponses ? memory : null),
                    early);
            channel.pipeline().addLast(front == null ? first : front.apply(first));
        });
        listeners.add(listener);
        if (url.unixSocket()) {
            socketFiles.add(Path.of(url.host()));
        }
        return listener.localAddress();
    }

    /** Starts to serve, including connections that were accepted before. */
    public void serve() {
        gate.open();
    }

    /** Host and port of a bound address, formatted for log lines. */
    public static String text(SocketAddress address) {
        return ListenAddress.text(address);
    }

    /** Refuses new connections and gives responses in progress time to finish. */
    public void stop(Duration grace) {
        stopListening();
        closeConnections(grace);
    }

    void stopListening() {
        for (Channel listener : listeners) {
            listener.close().awaitUninterruptibly(STOP_LIMIT.toMillis());
        }
        ListeningSocket.deleteFiles(socketFiles);
    }

    void closeConnections(Duration grace) {
        connections.close().awaitUninterruptibly(Math.max(1, grace.toMillis()));
    }
}
