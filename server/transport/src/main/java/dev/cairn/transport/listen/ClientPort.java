package dev.cairn.transport.listen;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.http2.GrpcSettings;
import dev.cairn.incident.Incident;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.serving.PortMemory;
import dev.cairn.transport.accept.FirstBytesHandler;
import dev.cairn.transport.accept.ProtocolDetection;
import dev.cairn.transport.accept.ServingGate;
import dev.cairn.transport.accept.TlsDetector;
import dev.cairn.transport.accept.TlsHandshakeGate;
import dev.cairn.transport.accept.TlsRejectionLog;
import dev.cairn.transport.calls.OverloadIncidents;
import dev.cairn.transport.calls.RequestLimits;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.EarlyDiagnosis;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.LazyHandler;
import dev.cairn.transport.http.SiteGuard;
import dev.cairn.transport.http1.Http1Pipeline;
import dev.cairn.transport.tls.ClientTls;
import dev.cairn.transport.tls.ServerTls;
import io.grpc.Metadata;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners of a member for its clients: the client URLs (gRPC, and HTTP unless it has URLs of its own), the HTTP
 * URLs and the metrics URLs of the configuration.
 *
 * <p>States, in this order: bound (connections are accepted but not served, so that an address in use is found before
 * anything is written to disk), serving, stopping (new connections are refused, calls in flight may finish), stopped.
 * Confined to the main thread; the connections are handled on the {@link EventLoops}.
 */
public final class ClientPort {
    private static final Logger LOG = LoggerFactory.getLogger(ClientPort.class);

    /** Allowance of a message above the request limit, for its envelope. */
    private static final int MESSAGE_OVERHEAD_BYTES = 512 << 10;

    /** Protocol names in ALPN. */
    private static final String HTTP1 = "http/1.1";

    private static final String HTTP2 = "h2";

    private static final int METADATA_BYTES_MAX = 1 << 20;

    /** A connection that has not sent enough bytes to detect its protocol by then is closed. */
    private static final Duration FIRST_BYTES_LIMIT = Duration.ofMinutes(2);

    /**
     * Time limits after the grace period of {@link #stop}: for the last responses, and for connections to close after
     * they were cut.
     */
    private static final Duration FINAL_RESPONSES_LIMIT = Duration.ofMillis(500);

    /** A call waits this long for each busy connection of its event loop. Shorter turns would cost more polls. */
    private static final Duration READING_TURN = Duration.ofMillis(1);

    private static final Duration FORCED_STOP_LIMIT = Duration.ofSeconds(2);

    private final ServingGate gate = new ServingGate();
    private final ServingGate metricsGate = new ServingGate();
    private final List<GrpcListener> servers = new ArrayList<>();
    private final HttpListeners http;
    private final HttpListeners metrics;
    private final List<Path> socketFiles = new ArrayList<>();
    private final List<SocketAddress> addresses = new ArrayList<>();
    private final List<ClientAddress> clientAddresses = new ArrayList<>();
    private final ServerConfig config;
    private final EventLoops loops;
    private final Duration firstBytesLimit;
    private final @Nullable ServerTls tls;
    private final PortMemory memory;

    /** Null if the port has only metrics URLs. */
    private final @Nullable ServedMethods methods;

    /** An address for clients, as the log describes it. */
    private record ClientAddress(SocketAddress address, boolean tls, String traffic) {}

    private ClientPort(
            ServerConfig config,
            PortMemory memory,
            EventLoops loops,
            Duration firstBytesLimit,
            @Nullable ServerTls tls,
            @Nullable ServedMethods methods) {
        this.methods = methods;
        this.tls = tls;
        this.config = config;
        this.loops = loops;
        this.firstBytesLimit = firstBytesLimit;
        this.memory = memory;
        this.http = new HttpListeners(gate, loops, firstBytesLimit, config.socketReusePort(), memory, true);
        this.metrics = new HttpListeners(
                metricsGate, loops, firstBytesLimit, config.socketReusePort(), HttpListeners.memoryApart(), true);
    }

    /**
     * What the port serves.
     *
     * @param services the gRPC services
     * @param interceptors applied to every call, the first one outermost
     * @param tracer creates a tracer for every stream
     * @param http HTTP pages for clients
     * @param metrics HTTP pages for the metrics URLs
     */
    public record Content(
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> interceptors,
            ServerStreamTracer.Factory tracer,
            HttpHandler http,
            HttpHandler metrics) {
        public Content {
            services = List.copyOf(services);
            interceptors = List.copyOf(interceptors);
        }
    }

    /**
     * Binds all addresses, or none.
     *
     * @param plan has the accounts of connections, requests and responses
     * @param content not called before {@link #serve} or {@link #serveMetrics}, and must not wait from then on
     * @throws IOException when an address cannot be bound or TLS cannot be set up; the message names the address or the
     *     file
     */
    public static ClientPort bind(ServerConfig config, MemoryPlan plan, EventLoops loops, Supplier<Content> content)
            throws IOException {
        return bind(config, plan, loops, content, FIRST_BYTES_LIMIT);
    }

    static ClientPort bind(
            ServerConfig config, MemoryPlan plan, EventLoops loops, Supplier<Content> content, Duration firstBytesLimit)
            throws IOException {
        PortMemory memory = new PortMemory(plan, new OverloadIncidents());
        ServedMethods methods = new ServedMethods(content, loops.decoders(), RequestLimits.objectsMax(memory));
        ClientPort port = new ClientPort(config, memory, loops, firstBytesLimit, ClientTls.of(config), methods);
        try {
            boolean httpApart = !config.listenClientHttpUrls().isEmpty();
            HttpHandler pages = SiteGuard.forClients(
                    config, new LazyHandler(() -> content.get().http()));
            for (List<EtcdUrl> urls : byAddress(config.listenClientUrls())) {
                port.bindGrpc(urls, methods, content, httpApart ? null : pages);
            }
            for (EtcdUrl url : config.listenClientHttpUrls()) {
                port.bindHttp(port.http, port.gate, url, ConnectionLimit.Use.CLIENTS, pages);
            }
            port.bindMetrics(new LazyHandler(() -> content.get().metrics()));
            LeakCheck.bound(port, plan);
            return port;
        } catch (IOException e) {
            port.stop(Duration.ZERO);
            throw e;
        }
    }

    /** Like {@link #bind}, but only the metrics URLs. */
    public static ClientPort bindMetrics(ServerConfig config, EventLoops loops, HttpHandler pages) throws IOException {
        ClientPort port = new ClientPort(
                config, HttpListeners.memoryApart(), loops, FIRST_BYTES_LIMIT, ClientTls.of(config), null);
        try {
            port.bindMetrics(pages);
            return port;
        } catch (IOException e) {
            port.stop(Duration.ZERO);
            throw e;
        }
    }

    private void bindMetrics(HttpHandler pages) throws IOException {
        for (EtcdUrl url : config.listenMetricsUrls()) {
            bindHttp(metrics, metricsGate, url, ConnectionLimit.Use.OPERATION, SiteGuard.forOperation(config, pages));
        }
    }

    /**
     * Groups the URLs by host and port. As in etcd, an address may be configured twice and is then served with and
     * without TLS.
     */
    private static List<List<EtcdUrl>> byAddress(List<EtcdUrl> urls) {
        Map<String, List<EtcdUrl>> byKey = new LinkedHashMap<>();
        for (EtcdUrl url : urls) {
            // Port 0 lets the system choose a port, a different one for each URL.
            String key = url.port() == 0 ? url.text() + byKey.size() : url.host() + " " + url.port();
            byKey.computeIfAbsent(key, each -> new ArrayList<>()).add(url);
        }
        return List.copyOf(byKey.values());
    }

    /** The bound addresses with their actual ports, in the order client, HTTP, metrics. */
    public List<SocketAddress> addresses() {
        return List.copyOf(addresses);
    }

    /**
     * Starts to serve the metrics URLs only. As in etcd, probes get a response while a member waits for a quorum. The
     * port uses that time to prepare its gRPC methods.
     */
    public void serveMetrics() {
        if (!metricsGate.isOpen()) {
            metricsGate.open();
            for (EtcdUrl url : config.listenMetricsUrls()) {
                LOG.atInfo()
                        .setMessage("serving metrics")
                        .addKeyValue("address", url.text())
                        .log();
            }
        }
        if (methods != null) {
            methods.prepare();
        }
    }

    /** The budget of the connections, their streams and their requests. */
    public PortMemory memory() {
        return memory;
    }

    /** Starts to serve all URLs, including connections that were accepted before. */
    public void serve() {
        serveMetrics();
        gate.open();
        for (ClientAddress served : clientAddresses) {
            LOG.atInfo()
                    .setMessage(
                            served.tls()
                                    ? "serving client traffic securely"
                                    : "serving client traffic insecurely; this is strongly discouraged!")
                    .addKeyValue("traffic", served.traffic())
                    .addKeyValue("address", ListenAddress.text(served.address()))
                    .log();
        }
    }

    /**
     * With TLS, HTTP/2 carries calls and pages on one connection. Without TLS it carries only calls, as in etcd, and
     * pages are served over HTTP/1.
     */
    private void bindGrpc(
            List<EtcdUrl> urls, ServedMethods methods, Supplier<Content> content, @Nullable HttpHandler http)
            throws IOException {
        EtcdUrl url = urls.getFirst();
        boolean secure = urls.stream().anyMatch(EtcdUrl::tls);
        int messageBytesMax = messageBytesMax(config);
        int bodyBytesMax = RequestLimits.bodyBytesMax(messageBytesMax, memory);
        FirstBytesHandler.Protocol http1 =
                http == null ? null : after -> Http1Pipeline.install(after, http, bodyBytesMax, null, memory);
        ProtocolDetection beginning = new ProtocolDetection(
                gate,
                firstBytesLimit,
                http1,
                front(gate, urls, protocols(http != null)),
                () -> earlyDiagnosis(urls, content));
        GrpcSettings settings = new GrpcSettings(
                messageBytesMax,
                METADATA_BYTES_MAX,
                saturate(config.maxConcurrentStreams()),
                config.grpcKeepaliveInterval(),
                config.grpcKeepaliveTimeout(),
                config.grpcKeepaliveMinTime(),
                firstBytesLimit,
                READING_TURN);
        ServerStreamTracer.Factory tracers = new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return content.get().tracer().newServerStreamTracer(method, headers);
            }
        };
        Map<ChannelOption<?>, Object> options = ListeningSocket.options(url, loops, config.socketReusePort());
        GrpcListener listener = GrpcListener.bind(
                url,
                loops,
                beginning,
                settings,
                memory,
                methods,
                tracers,
                options,
                http == null || !secure ? null : new Http2RequestHandler(http, bodyBytesMax));
        servers.add(listener);
        urls.forEach(each -> bound(each, listener.address(), http == null ? "grpc" : "grpc+http"));
    }

    /** The first handler of a connection for the {@link EarlyDiagnosis}, which is served as soon as the metrics are. */
    private ChannelHandler earlyDiagnosis(List<EtcdUrl> urls, Supplier<Content> content) {
        ChannelHandler first = new FirstBytesHandler(
                metricsGate,
                firstBytesLimit,
                null,
                after -> Http1Pipeline.install(
                        after,
                        EarlyDiagnosis.only(
                                SiteGuard.forClients(config, content.get().http())),
                        0));
        UnaryOperator<ChannelHandler> front = front(metricsGate, urls, List.of(HTTP1));
        return front == null ? first : front.apply(first);
    }

    /** The ALPN protocols of a TLS listener, the preferred one first. */
    private static List<String> protocols(boolean withHttp) {
        return withHttp ? List.of(HTTP2, HTTP1) : List.of(HTTP2);
    }

    /** Returns the function that adds TLS before a connection's first handler; null for a listener without TLS. */
    private @Nullable UnaryOperator<ChannelHandler> front(
            ServingGate gate, List<EtcdUrl> urls, List<String> protocols) {
        if (urls.stream().noneMatch(EtcdUrl::tls)) {
            return null;
        }
        TlsHandshakeGate.Listener listener = new TlsHandshakeGate.Listener(
                Objects.requireNonNull(tls, "missing TLS settings"),
                protocols,
                null,
                loops,
                new TlsRejectionLog("client", Incident.CLIENT_HANDSHAKE_FAILED));
        UnaryOperator<ChannelHandler> secure = behind -> new TlsHandshakeGate(gate, listener, behind);
        return urls.stream().allMatch(EtcdUrl::tls)
                ? secure
                : behind -> new TlsDetector(gate, firstBytesLimit, secure, behind);
    }

    private void bindHttp(
            HttpListeners listeners, ServingGate gate, EtcdUrl url, ConnectionLimit.Use use, HttpHandler handler)
            throws IOException {
        int bodyBytesMax = RequestLimits.bodyBytesMax(messageBytesMax(config), listeners.memory());
        SocketAddress address =
                listeners.bind(url, use, handler, bodyBytesMax, front(gate, List.of(url), List.of(HTTP1)));
        addresses.add(address);
        if (use == ConnectionLimit.Use.CLIENTS) {
            clientAddresses.add(new ClientAddress(address, url.tls(), "http"));
        }
    }

    /** Maximum length of a client's message. */
    public static int messageBytesMax(ServerConfig config) {
        return saturate((long) config.maxRequestBytes() + MESSAGE_OVERHEAD_BYTES);
    }

    private void bound(EtcdUrl url, SocketAddress address, String traffic) {
        addresses.add(address);
        clientAddresses.add(new ClientAddress(address, url.tls(), traffic));
        if (url.unixSocket()) {
            socketFiles.add(Path.of(url.host()));
        }
    }

    /**
     * Stops the port: refuses new connections, gives calls in flight time to finish, then closes the rest. Also allowed
     * for a port that is bound but not serving.
     */
    public void stop(Duration grace) {
        stop(() -> {}, grace, () -> {}, Duration.ZERO);
    }

    /**
     * Stops the port.
     *
     * @param afterGoAway ends the calls that would not end by themselves. Their clients have been told to leave by
     *     then, so they do not log in here once more, for a token that the next server may not know.
     * @param beforeCut runs if calls are still in flight after the grace period; the responses that it causes are still
     *     sent
     * @param reading how much longer clients may take to read responses
     */
    public void stop(Runnable afterGoAway, Duration grace, Runnable beforeCut, Duration reading) {
        http.stopListening();
        metrics.stopListening();
        for (GrpcListener server : servers) {
            server.drain();
        }
        afterGoAway.run();
        http.closeConnections(grace);
        metrics.closeConnections(grace);
        if (!await(grace)) {
            beforeCut.run();
            await(FINAL_RESPONSES_LIMIT);
            servers.forEach(GrpcListener::endUnlessSending);
        }
        long deadline = System.nanoTime() + reading.toNanos();
        await(reading);
        http.closeConnections(Duration.ofNanos(deadline - System.nanoTime()));
        cutConnections();
        LeakCheck.stopped(this);
    }

    /** Stops the port at once. Calls in flight get no response. */
    public void cut() {
        LeakCheck.cut();
        http.stop(Duration.ZERO);
        metrics.stop(Duration.ZERO);
        servers.forEach(GrpcListener::drain);
        cutConnections();
    }

    private void cutConnections() {
        for (GrpcListener server : servers) {
            server.cut();
        }
        await(FORCED_STOP_LIMIT);
        ListeningSocket.deleteFiles(socketFiles);
    }

    /** Waits until all connections have ended. Returns false if the limit is reached first. */
    private boolean await(Duration limit) {
        long deadline = System.nanoTime() + limit.toNanos();
        boolean none = true;
        for (GrpcListener server : servers) {
            try {
                none &= server.awaitNone(Math.max(0, deadline - System.nanoTime()));
            } catch (InterruptedException e) {
                // Continue to stop without waiting.
                Thread.currentThread().interrupt();
                return false;
            }
        }
        return none;
    }

    private static int saturate(long value) {
        return (int) Math.min(Integer.MAX_VALUE, value);
    }
}
