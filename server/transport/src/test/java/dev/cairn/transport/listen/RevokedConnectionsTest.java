package dev.cairn.transport.listen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.testing.tls.Authority;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a revocation, or the removal of a CA, closes the open connections that it concerns, and no others. Method:
 * connections to the ports for clients, metrics and peers stay open while the files are replaced.
 */
@Timeout(120)
class RevokedConnectionsTest {
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final Authority authority = new Authority("ca");
    private final Authority.Issued server = authority.issue("member", "127.0.0.1");
    private final EventLoops loops = EventLoops.open();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();

    @TempDir
    Path directory;

    @BeforeEach
    void serve() throws IOException {
        authority.write(directory.resolve("ca"));
        authority.writeRevocations(directory.resolve("served.crl"));
        ServerConfig config = config("served", server);
        Router router = Router.plain();
        router.get("/version", request -> CompletableFuture.completedFuture(HttpResponse.text(200, "#")));
        ServerStreamTracer.Factory untraced = new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new ServerStreamTracer() {};
            }
        };
        ClientPort clients = ClientPort.bind(
                config,
                MemoryPlan.ofHeap(1 << 30),
                loops,
                () -> new ClientPort.Content(List.of(), List.of(), untraced, router, router));
        opened.add(() -> clients.stop(Duration.ZERO));
        clients.serve();
        HttpListeners peers = HttpListeners.on(loops, false);
        opened.add(() -> peers.stop(Duration.ZERO));
        List<SocketAddress> addresses = new ArrayList<>(clients.addresses());
        addresses.add(peers.bindForPeers(
                config.listenPeerUrls().get(0), router, 1024, PeerTls.of(config).listeners(), null, () -> null, false));
        peers.serve();
        addresses.forEach(address -> ports.add(((InetSocketAddress) address).getPort()));
    }

    private ServerConfig config(String name, Authority.Issued own) throws IOException {
        Authority.write(own, directory.resolve(name + ".crt"), directory.resolve(name + ".key"));
        List<String> flags = new ArrayList<>(List.of(
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:0",
                "--listen-metrics-urls=https://127.0.0.1:0",
                "--listen-peer-urls=https://127.0.0.1:0",
                "--client-crl-file=" + directory.resolve(name + ".crl"),
                "--peer-crl-file=" + directory.resolve(name + ".crl")));
        for (String side : List.of("--", "--peer-")) {
            flags.add(side + "cert-file=" + directory.resolve(name + ".crt"));
            flags.add(side + "key-file=" + directory.resolve(name + ".key"));
            flags.add(side + "trusted-ca-file=" + directory.resolve("ca"));
        }
        return ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
        loops.close();
    }

    /** Returns a connection to each port, after its first request. */
    private List<Socket> connect(Authority.Issued client) throws GeneralSecurityException, IOException {
        List<Socket> sockets = new ArrayList<>();
        for (int port : ports) {
            Socket socket = authority.context(client).getSocketFactory().createSocket("127.0.0.1", port);
            opened.add(socket);
            socket.setSoTimeout((int) LIMIT.toMillis());
            assertServed(socket);
            sockets.add(socket);
        }
        return sockets;
    }

    private static void assertServed(Socket socket) throws IOException {
        socket.getOutputStream()
                .write("GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        InputStream response = socket.getInputStream();
        for (int next = response.read(); next != '#'; next = response.read()) {
            assertThat(next).as("the connection is open").isNotNegative();
        }
    }

    @Test
    void shouldCloseOnlyTheConnectionsOfARevokedCertificate() throws Exception {
        Authority.Issued former = authority.client("former");
        List<Socket> revoked = connect(former);
        Instant end = Instant.now().plusSeconds(6);
        List<Socket> others = new ArrayList<>(connect(authority.client("expiring", end)));
        others.addAll(connect(authority.client("former")));
        await().atMost(LIMIT).until(() -> Instant.now().isAfter(end));
        Authority.write(
                authority.issue("member", "127.0.0.1"),
                directory.resolve("served.crt"),
                directory.resolve("served.key"));

        authority.writeRevocations(directory.resolve("served.crl"), former);

        for (Socket socket : revoked) {
            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
        for (Socket socket : others) {
            assertServed(socket);
        }
    }

    @Test
    void shouldCloseOnlyTheConnectionsOfARemovedAuthority() throws Exception {
        Authority next = new Authority("next");
        Files.writeString(directory.resolve("ca"), authority.pem() + next.pem());
        List<Socket> former = connect(authority.client("former"));
        List<Socket> kept = connect(next.client("kept"));
        authority.writeRevocations(directory.resolve("dialling.crl"));
        Channel dialled = dial(PeerTls.of(config("dialling", next.issue("other", "127.0.0.1"))))
                .get();

        next.write(directory.resolve("ca"));

        for (Socket socket : former) {
            assertThat(socket.getInputStream().readAllBytes()).isEmpty();
        }
        assertThat(dialled.closeFuture().await(LIMIT.toMillis())).isTrue();
        for (Socket socket : kept) {
            assertServed(socket);
        }
    }

    /** A member gets Raft's messages over the connections that it has dialled. */
    @Test
    void shouldNeitherKeepNorMakeAConnectionToARevokedPeer() throws Exception {
        Path list = directory.resolve("dialling.crl");
        authority.writeRevocations(list, authority.client("unrelated"));
        PeerTls tls = PeerTls.of(config("dialling", authority.issue("other", "127.0.0.1")));
        Channel open = dial(tls).get();

        authority.writeRevocations(list, server);

        assertThat(open.closeFuture().await(LIMIT.toMillis())).isTrue();
        await().atMost(LIMIT).untilAsserted(() -> assertThat(dial(tls).cause()).hasStackTraceContaining("revoked"));
    }

    /** Returns the finished handshake with the peer port. */
    private Future<Channel> dial(PeerTls tls) throws InterruptedException {
        int port = ports.get(ports.size() - 1);
        SslHandler handler = tls.nettyContext().newHandler(ByteBufAllocator.DEFAULT, "127.0.0.1", port, loops.dials());
        new Bootstrap()
                .group(loops.group())
                .channel(loops.tcpClient())
                .handler(handler)
                .connect("127.0.0.1", port)
                .sync();
        return handler.handshakeFuture().await();
    }
}
