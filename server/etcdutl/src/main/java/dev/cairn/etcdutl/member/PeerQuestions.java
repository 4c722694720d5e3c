package dev.cairn.etcdutl.member;

import dev.cairn.cluster.peer.PeerQueries;
import dev.cairn.cluster.peer.PeerRepairs;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerNetwork;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Asks members at their peer URLs, as a server would. Confined to the main thread. */
public final class PeerQuestions implements PresenceRound.Transport, AutoCloseable {
    private final EventLoops loops;
    private final PeerClient client;
    private final PeerRepairs peers;

    /** @param config has the certificates */
    public PeerQuestions(ServerConfig config) throws IOException {
        // Automatic TLS would create its files. Its peers verify no certificate, so none is needed.
        Supplier<SslContext> tls = config.peerAutoTls() && config.peerCertFile().isEmpty()
                ? DialTls.builder().verifies(false).build()::forHttp
                : PeerTls.of(config)::nettyContext;
        loops = EventLoops.open();
        client = new PeerClient(new PeerNetwork(
                loops.group(),
                loops.tcpClient(),
                loops.unixClient(),
                loops.lookups(),
                tls,
                PeerRoutes.DIRECT,
                loops.names(),
                loops.dials()));
        peers = new PeerRepairs(client);
    }

    /** Uses the certificates in the server's {@code ETCD_PEER_} variables, if there are any. */
    public static PeerQuestions ofVariables() throws IOException {
        Outcome outcome = CommandLine.read(List.of(), System.getenv());
        if (outcome instanceof Outcome.Start start) {
            return new PeerQuestions(start.config());
        }
        throw new IOException(((Outcome.Exit) outcome).reason());
    }

    public PeerQueries queries() {
        return new PeerQueries(client);
    }

    @Override
    public void presenceAt(String url, Consumer<@Nullable Presence> reply) {
        peers.presenceAt(url, reply);
    }

    /** Blocks for a limited time. Empty unless the member with this URL answers. */
    public Optional<Presence> ask(String url) {
        CompletableFuture<Optional<Presence>> answer = new CompletableFuture<>();
        presenceAt(url, presence -> answer.complete(Optional.ofNullable(presence)));
        return answer.join().filter(presence -> presence.peerUrls().contains(url));
    }

    @Override
    public void close() {
        client.close();
        loops.close();
    }
}
