package dev.cairn.cluster.peer;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.SiteGuard;
import dev.cairn.transport.listen.HttpListeners;
import dev.cairn.transport.tls.CertificateAddress;
import dev.cairn.transport.tls.ServerTls;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners for the other members. They are bound before anything is written to disk. They serve once the member
 * has been created, which is before it serves clients, because the other members need its responses to elect a leader.
 * Confined to the main thread.
 */
public final class PeerPort {
    private static final Logger LOG = LoggerFactory.getLogger(PeerPort.class);

    /** Request bodies of members are short. Long ones use separate paths. */
    private static final int BODY_BYTES_MAX = 1 << 20;

    private final HttpListeners listeners;
    private final List<SocketAddress> addresses = new ArrayList<>();

    private PeerPort(HttpListeners listeners) {
        this.listeners = listeners;
    }

    /**
     * Binds all peer URLs or none.
     *
     * @param tls for the URLs with TLS; null when there are none
     * @param content called for every request, but only after {@link #serve}
     * @param raft creates the handler of a connection for requests below {@code /raft}; called after {@link #serve}
     * @throws IOException when an address cannot be bound; the message is etcd's and names the address
     */
    public static PeerPort bind(
            ServerConfig config,
            EventLoops loops,
            @Nullable ServerTls tls,
            Supplier<? extends HttpHandler> content,
            Supplier<@Nullable ChannelHandler> raft)
            throws IOException {
        LOG.atInfo()
                .setMessage("configuring peer listeners")
                .addKeyValue(
                        "listen-peer-urls",
                        config.listenPeerUrls().stream().map(EtcdUrl::text).toList())
                .log();
        PeerPort port = new PeerPort(HttpListeners.on(loops.forPeers(), config.socketReusePort()));
        // Without a data directory this member does not know any cluster.
        boolean bootstrapId = config.bootstrapsCluster() && !Files.isDirectory(config.memberDir());
        CertificateAddress addresses =
                tls == null || config.peerSkipClientSanVerification() ? null : new CertificateAddress(loops.names());
        HttpHandler pages =
                SiteGuard.forOperation(config, request -> content.get().handle(request));
        try {
            for (EtcdUrl url : config.listenPeerUrls()) {
                port.addresses.add(port.listeners.bindForPeers(
                        url, pages, BODY_BYTES_MAX, tls, addresses, raft::get, bootstrapId));
            }
            return port;
        } catch (IOException e) {
            LOG.atError()
                    .setMessage("creating peer listener failed")
                    .addKeyValue("error", e.getMessage())
                    .log();
            port.stop(Duration.ZERO);
            throw e;
        }
    }

    /** The bound addresses with their actual ports, in the order of the URLs. */
    public List<SocketAddress> addresses() {
        return List.copyOf(addresses);
    }

    /** Starts to respond, also on connections that were accepted earlier. */
    public void serve() {
        listeners.serve();
        for (SocketAddress address : addresses) {
            LOG.atInfo()
                    .setMessage("serving peer traffic")
                    .addKeyValue("address", HttpListeners.text(address))
                    .log();
        }
    }

    /** Accepts no new requests. Requests in progress may finish within the grace period. */
    public void stop(Duration grace) {
        listeners.stop(grace);
    }
}
