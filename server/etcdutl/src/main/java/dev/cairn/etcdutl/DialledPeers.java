package dev.cairn.etcdutl;

import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerNetwork;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.storage.recovery.PeerReleases;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Asks the peers of a member for their releases, with the TLS settings of its server. Confined to the main thread. */
record DialledPeers(ServerConfig config) implements PeerReleases {
    /** Blocks until the member has answered, or the time is up. */
    @Override
    public CompletableFuture<Optional<String>> releaseOf(Member member) {
        try (EventLoops loops = EventLoops.open();
                PeerClient client = new PeerClient(new PeerNetwork(
                        loops.group(),
                        loops.tcpClient(),
                        loops.unixClient(),
                        loops.lookups(),
                        tls(),
                        PeerRoutes.DIRECT,
                        loops.names(),
                        loops.dials()))) {
            return CompletableFuture.completedFuture(
                    new PeerQueries(client).releaseOf(member).join());
        } catch (IOException e) {
            // The check of the key files reports this.
            return SILENT.releaseOf(member);
        }
    }

    /** Automatic TLS would create its files. Its peers verify no certificate, so none is needed. */
    private Supplier<SslContext> tls() throws IOException {
        return config.peerAutoTls() && config.peerCertFile().isEmpty()
                ? DialTls.builder().verifies(false).build()::forHttp
                : PeerTls.of(config)::nettyContext;
    }
}
