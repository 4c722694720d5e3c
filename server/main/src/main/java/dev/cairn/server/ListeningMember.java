package dev.cairn.server;

import dev.cairn.cluster.peer.PeerPort;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.stop.StartException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.listen.ClientPort;
import dev.cairn.transport.tls.PeerTls;
import java.io.IOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member with its peer and client ports. Started and stopped by one thread at a time. */
public final class ListeningMember {
    private static final Logger LOG = LoggerFactory.getLogger(ListeningMember.class);

    /** How long running calls may take to finish when the member is stopped. */
    private static final Duration STOP_GRACE = Duration.ofSeconds(1);

    /** With the grace period, clients have the 7 s to read their responses that etcd gives them by default. */
    private static final Duration READING_GRACE = Duration.ofSeconds(6);

    private final ServerConfig config;
    private final PeerPort peers;
    private final EventLoops loops;
    private final ClientPort.Content content;
    private final EtcdServer server;
    private volatile ClientPort clients;

    private ListeningMember(
            ServerConfig config,
            PeerPort peers,
            ClientPort clients,
            EventLoops loops,
            ClientPort.Content content,
            EtcdServer server) {
        this.loops = loops;
        this.content = content;
        this.config = config;
        this.peers = peers;
        this.clients = clients;
        this.server = server;
    }

    /**
     * Binds the ports and starts the member. Connections wait for {@link #servePeers} and {@link #serveClients}. After
     * a failure, closing the host's event loops releases the ports.
     */
    public static ListeningMember start(ServerConfig config, Metrics metrics, MemberHost host)
            throws IOException, StartException, InterruptedException {
        CompletableFuture<ClientPort.Content> content = new CompletableFuture<>();
        CompletableFuture<HttpHandler> peerContent = new CompletableFuture<>();
        CompletableFuture<EtcdServer> member = new CompletableFuture<>();
        PeerTls peerTls = PeerTls.of(config);
        PeerPort peers = PeerPort.bind(
                config,
                host.loops(),
                peerTls.listeners(),
                peerContent::join,
                () -> member.join().newRaftHandler());
        LOG.atInfo()
                .setMessage("configuring client listeners")
                .addKeyValue("listen-client-urls", EtcdUrl.texts(config.listenClientUrls()))
                .log();
        if (config.maxRequestBytes() < config.givenMaxRequestBytes()) {
            LOG.atWarn()
                    .setMessage("the heap is too small for --max-request-bytes; refusing requests above a lower limit")
                    .addKeyValue("max-request-bytes", config.givenMaxRequestBytes())
                    .addKeyValue("limit-bytes", config.maxRequestBytes())
                    .addKeyValue("heap-bytes", config.heapBytes())
                    .log();
        }
        MemoryPlan memory = MemoryPlan.ofHeap(config.heapBytes());
        ClientPort clients = ClientPort.bind(config, memory, host.loops(), content::join);
        EtcdServer server = new EtcdServer(config, memory, metrics, peerTls, host);
        member.complete(server);
        content.complete(server.clientContent());
        peerContent.complete(server.peerContent());
        return new ListeningMember(config, peers, clients, host.loops(), content.join(), server);
    }

    public EtcdServer server() {
        return server;
    }

    /** What the client port serves. */
    public ClientPort.Content content() {
        return content;
    }

    public List<SocketAddress> clientAddresses() {
        return clients.addresses();
    }

    /** Serves the peer URLs and the metrics URLs, which need no quorum. */
    public void servePeers() {
        peers.serve();
        clients.serveMetrics();
        LOG.atInfo()
                .setMessage("now serving peer/client/metrics")
                .addKeyValue("initial-advertise-peer-urls", EtcdUrl.texts(config.initialAdvertisePeerUrls()))
                .addKeyValue("listen-peer-urls", EtcdUrl.texts(config.listenPeerUrls()))
                .addKeyValue("advertise-client-urls", EtcdUrl.texts(config.advertiseClientUrls()))
                .addKeyValue("listen-client-urls", EtcdUrl.texts(config.listenClientUrls()))
                .addKeyValue("listen-metrics-urls", EtcdUrl.texts(config.listenMetricsUrls()))
                .log();
    }

    /** Call after {@link EtcdServer#published}. Does not block. */
    public void serveClients() {
        clients.serve();
        LOG.info("ready to serve client requests");
        server.grpcHealth().announce();
    }

    /** Closes the client port and its connections at once. The member stays in its cluster. */
    public void cutClients() {
        clients.cut();
    }

    /** Binds the client port again after {@link #cutClients}. Connections wait for {@link #serveClients}. */
    public void bindClients() throws IOException {
        ClientPort port = ClientPort.bind(config, server.store().memory(), loops, () -> content);
        port.serveMetrics();
        clients = port;
    }

    /** Transfers leadership, lets running calls finish, and closes the member. */
    public void stop() {
        server.transferLeadership();
        clients.stop(server::endStreams, STOP_GRACE, server::refuseWaiting, READING_GRACE);
        LOG.info("stopping serving peer traffic");
        peers.stop(STOP_GRACE);
        LOG.info("stopped serving peer traffic");
        server.close();
    }

    /**
     * Ends the member as a crash does: its connections are cut, and its store is not flushed again. The caller has
     * paused its duties, so that nothing is committed or applied meanwhile.
     *
     * @param resume ends that pause
     */
    public void abort(Runnable resume) {
        disconnect();
        server.store().flusher().abandon();
        resume.run();
        server.close();
    }

    /** Closes the ports and their connections at once. The caller closes the server afterwards. */
    public void disconnect() {
        clients.cut();
        peers.stop(Duration.ZERO);
    }
}
