package dev.cairn.transport.listen;

import static dev.cairn.testing.tls.TlsClient.Outcome.FULL_HANDSHAKE;
import static dev.cairn.testing.tls.TlsClient.Outcome.REFUSED;
import static dev.cairn.testing.tls.TlsClient.Outcome.RESUMED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.TlsClient;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.tls.PeerTls;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Host names and resumed sessions on the ports for clients, metrics and peers, with TLS 1.2 and 1.3. */
@Timeout(120)
class HandshakesTest {
    private static final List<String> VERSIONS = List.of("TLSv1.2", "TLSv1.3");

    private final Authority authority = new Authority("ca");
    private final EventLoops loops = EventLoops.open();
    private final List<Runnable> stops = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private final AtomicInteger served = new AtomicInteger();

    @TempDir
    Path directory;

    /** A client that has a session with a port. */
    private record Known(TlsClient client, int port) {}

    @BeforeEach
    void serve() throws IOException {
        Authority.write(authority.server("EC", "127.0.0.1"), directory.resolve("cert"), directory.resolve("key"));
        authority.write(directory.resolve("ca"));
        authority.writeRevocations(directory.resolve("crl"));
        ports.addAll(bind(true));
    }

    /** Returns the ports for clients, metrics and peers. */
    private List<Integer> bind(boolean requireCertificates) throws IOException {
        List<String> flags = new ArrayList<>(List.of(
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:0",
                "--listen-metrics-urls=https://127.0.0.1:0",
                "--listen-peer-urls=https://127.0.0.1:0"));
        for (String side : List.of("--", "--peer-")) {
            flags.add(side + "cert-file=" + directory.resolve("cert"));
            flags.add(side + "key-file=" + directory.resolve("key"));
            if (requireCertificates) {
                flags.add(side + "trusted-ca-file=" + directory.resolve("ca"));
                flags.add((side.equals("--") ? "--client-" : side) + "crl-file=" + directory.resolve("crl"));
            }
        }
        ServerConfig config = ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
        Router router = Router.withCors(List.of("*"));
        router.get("/version", request -> {
            served.incrementAndGet();
            return CompletableFuture.completedFuture(HttpResponse.text(200, "1"));
        });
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
        stops.add(() -> clients.stop(Duration.ZERO));
        clients.serve();
        HttpListeners peers = HttpListeners.on(loops, false);
        stops.add(() -> peers.stop(Duration.ZERO));
        List<SocketAddress> addresses = new ArrayList<>(clients.addresses());
        addresses.add(peers.bindForPeers(
                config.listenPeerUrls().get(0), router, 1024, PeerTls.of(config).listeners(), null, () -> null, false));
        peers.serve();
        assertThat(addresses).hasSize(3);
        return addresses.stream()
                .map(address -> ((InetSocketAddress) address).getPort())
                .toList();
    }

    @AfterEach
    void stop() {
        stops.forEach(Runnable::run);
        loops.close();
    }

    /** Returns a client for each port and version, after its first request. */
    private List<Known> known(Authority.Issued presented, String host) {
        List<Known> known = new ArrayList<>();
        for (int port : ports) {
            for (String version : VERSIONS) {
                TlsClient client = new TlsClient(presented, version, host);
                assertThat(client.request(port)).as("%s %s", host, version).isEqualTo(FULL_HANDSHAKE);
                known.add(new Known(client, port));
            }
        }
        return known;
    }

    private static void assertAll(List<Known> known, TlsClient.Outcome expected) {
        assertThat(known.stream().map(one -> one.client().request(one.port()))).containsOnly(expected);
    }

    /** Connects now, and returns when the server has created the engines. The handshakes are left to the caller. */
    private List<Socket> connect(List<Known> known) throws IOException {
        List<Socket> sockets = new ArrayList<>();
        for (Known one : known) {
            sockets.add(new Socket("127.0.0.1", one.port()));
        }
        // Engines are created in the order of the connections.
        known(authority.client("later"), "etcd");
        return sockets;
    }

    private void assertRefused(List<Known> known, List<Socket> sockets) {
        int before = served.get();
        for (int i = 0; i < known.size(); i++) {
            assertThat(known.get(i).client().request(sockets.get(i))).isEqualTo(REFUSED);
        }
        assertThat(served).hasValue(before);
    }

    @Test
    void shouldServeAndResumeWhateverTheHostName() {
        Authority.Issued edwards = authority.issue("Ed25519", Authority.Use.CLIENT, "alice");
        for (String host : List.of("etcd-1.test", "etcd_1", "etcd.test.", "-etcd-")) {
            assertAll(known(edwards, host), RESUMED);
        }
    }

    @Test
    void shouldFindTheHostNameInAHelloOfTwoRecords() throws IOException {
        Socket splitting = new Socket("127.0.0.1", ports.get(0)) {
            @Override
            public OutputStream getOutputStream() throws IOException {
                return new FilterOutputStream(super.getOutputStream()) {
                    private boolean split;

                    @Override
                    public void write(byte[] bytes, int from, int length) throws IOException {
                        if (split) {
                            out.write(bytes, from, length);
                            return;
                        }
                        split = true;
                        int rest = length - 15;
                        out.write(new byte[] {22, 3, 3, 0, 10});
                        out.write(bytes, from + 5, 10);
                        out.write(new byte[] {22, 3, 3, (byte) (rest >> 8), (byte) rest});
                        out.write(bytes, from + 15, rest);
                    }
                };
            }
        };
        assertThat(new TlsClient(authority.client("alice"), "TLSv1.3", "etcd_1").request(splitting))
                .isEqualTo(FULL_HANDSHAKE);
    }

    @Test
    void shouldRefuseSessionsOfARevokedCertificate() throws IOException {
        Authority.Issued alice = authority.client("alice");
        List<Known> early = known(alice, "etcd");
        List<Known> late = known(alice, "etcd_1");
        List<Socket> waiting = connect(early);

        authority.writeRevocations(directory.resolve("crl"), alice);

        assertRefused(early, waiting);
        assertAll(late, REFUSED);
    }

    @Test
    void shouldRefuseSessionsOfARemovedAuthority() throws IOException {
        List<Known> early = known(authority.client("alice"), "etcd");
        List<Socket> waiting = connect(early);

        new Authority("other").write(directory.resolve("ca"));

        assertRefused(early, waiting);
    }

    @Test
    void shouldRefuseSessionsOfAnExpiredCertificateAndAcceptItsSuccessor() throws Exception {
        // The certificate must outlast four such rounds, on a machine of any speed. The first one loads the classes.
        known(authority.client("bob"), "etcd_1");
        long begin = System.nanoTime();
        known(authority.client("bob"), "etcd");
        Instant end = Instant.now().plusNanos(8 * (System.nanoTime() - begin)).plusSeconds(4);
        Authority.Issued alice = authority.client("alice", end);
        List<Known> early = known(alice, "etcd");
        List<Known> late = known(alice, "etcd_1");
        List<Known> renewed = known(alice, "etcd");
        renewed.forEach(one -> one.client().present(authority.client("alice")));
        List<Socket> waiting = connect(early);

        while (!Instant.now().isAfter(end)) {
            Thread.sleep(20);
        }

        assertAll(renewed, FULL_HANDSHAKE);
        assertRefused(early, waiting);
        assertAll(late, REFUSED);
    }

    @Test
    void shouldRefuseRenegotiationWithAndWithoutClientCertificates() throws IOException {
        ports.addAll(bind(false));
        TlsClient client = new TlsClient(authority.client("alice"), "TLSv1.2", "etcd");
        for (int port : ports) {
            try (SSLSocket socket = client.secure(new Socket("127.0.0.1", port))) {
                socket.startHandshake();
                assertThatThrownBy(() -> {
                            socket.startHandshake();
                            socket.getOutputStream()
                                    .write("GET /version HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                            if (socket.getInputStream().read() < 0) {
                                throw new IOException("closed");
                            }
                        })
                        .isInstanceOf(IOException.class);
            }
        }
    }
}
