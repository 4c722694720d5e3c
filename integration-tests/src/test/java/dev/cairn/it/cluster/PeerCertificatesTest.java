package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The peer port accepts the same certificates as etcd's: the same clients connect to both servers. */
@Timeout(600)
class PeerCertificatesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private final Map<String, SSLContext> clients = new LinkedHashMap<>();
    private final Authority authority;

    PeerCertificatesTest() throws GeneralSecurityException, IOException {
        authority = new Authority();
    }

    @BeforeEach
    void issue() throws GeneralSecurityException, IOException {
        authority.write(directory.resolve("ca.pem"));
        Authority.write(
                authority.issue("server", "127.0.0.1"),
                directory.resolve("server.pem"),
                directory.resolve("server.key"));
        client("no names", "a");
        client("the address", "a", "127.0.0.1");
        client("another address", "a", "10.0.0.1");
        client("a host with the address", "a", "localhost");
        client("an unknown host", "b", "nowhere.invalid");
        client("another address and a host with the address", "a", "10.0.0.1", "localhost");
        client("another address and an unknown host", "c", "10.0.0.1", "nowhere.invalid");
        client("a wildcard", "a", "*.invalid");
        client("another subject", "c", "127.0.0.1");
        client("two hosts", "c", "localhost", "h1.invalid");
    }

    private void client(String what, String commonName, String... alternatives)
            throws GeneralSecurityException, IOException {
        clients.put(what, authority.context(authority.issue(commonName, alternatives)));
    }

    @Test
    void shouldAcceptCertificatesThatMatchTheirAddress() {
        assertThat(taken())
                .containsExactly(
                        "no names",
                        "the address",
                        "a host with the address",
                        "another address and a host with the address",
                        "another subject",
                        "two hosts");
    }

    @Test
    void shouldAcceptCertificatesFromAnyAddressIfConfigured() {
        assertThat(taken("--peer-skip-client-san-verification")).containsExactlyElementsOf(clients.keySet());
    }

    @Test
    void shouldAcceptCertificatesWithAnAllowedSubject() {
        assertThat(taken("--peer-skip-client-san-verification", "--peer-cert-allowed-cn=x,b,c"))
                .containsExactly(
                        "an unknown host", "another address and an unknown host", "another subject", "two hosts");
    }

    @Test
    void shouldAcceptCertificatesForAnAllowedHost() {
        assertThat(taken("--peer-skip-client-san-verification", "--peer-cert-allowed-hostname=h1.invalid,10.0.0.1"))
                .containsExactly(
                        "another address",
                        "another address and a host with the address",
                        "another address and an unknown host",
                        "a wildcard",
                        "two hosts");
        assertThat(taken("--peer-cert-allowed-hostname=h1.invalid")).containsExactly("two hosts");
    }

    /** The doctor takes these warnings for wrong certificates. */
    @Test
    void shouldNotWarnOfAHandshakeThatThePeerCancels() throws GeneralSecurityException, IOException {
        byte userCanceled = 90;
        byte unknownCa = 48;
        try (ServerProcess member =
                ServerProcess.prepare(ours(), directory.resolve("member")).reserve()) {
            member.withFlags("--peer-auto-tls", "--listen-peer-urls=" + secure(member))
                    .start();
            for (byte[] alert : new byte[][] {{1, userCanceled}, {2, unknownCa}}) {
                try (Socket socket =
                        new Socket("127.0.0.1", URI.create(secure(member)).getPort())) {
                    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
                    engine.setUseClientMode(true);
                    ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
                    engine.wrap(ByteBuffer.allocate(0), hello);
                    socket.getOutputStream().write(hello.array(), 0, hello.position());
                    assertThat(socket.getInputStream().read())
                            .as("the start of the server's hello")
                            .isEqualTo(22);
                    socket.getOutputStream().write(new byte[] {21, 3, 3, 0, 2, alert[0], alert[1]});
                    socket.shutdownOutput();
                    socket.getInputStream().readAllBytes();
                }
            }

            member.await("the warning", PATIENCE, () -> member.log().contains("unknown_ca"));
            assertThat(member.log()).containsOnlyOnce("rejected connection on peer endpoint");

            // A request without TLS may carry a password.
            byte[] request = "GET /SECRET HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
            try (Socket socket =
                    new Socket("127.0.0.1", URI.create(member.peerUrl()).getPort())) {
                socket.getOutputStream().write(request);
                member.await(
                        "the warning", PATIENCE, () -> member.log().contains("does not look like a TLS handshake"));
            }
            assertThat(member.log()).doesNotContain("SECRET", HexFormat.of().formatHex(request));
        }
    }

    @Test
    void shouldRefuseRevokedCertificates() throws GeneralSecurityException, IOException {
        Authority.Issued revoked = authority.issue("a", "127.0.0.1");
        clients.put("revoked", authority.context(revoked));
        authority.writeRevocations(directory.resolve("crl"), revoked);
        assertThat(taken("--peer-crl-file=" + directory.resolve("crl")))
                .contains("the address")
                .doesNotContain("revoked");
    }

    @Test
    void shouldFormAClusterWithEtcdUnderAllRules() throws GeneralSecurityException, IOException {
        try (ProcessCluster cluster = ProcessCluster.empty(directory)) {
            for (Path server : List.of(real(), ours(), real())) {
                cluster.prepare(server);
            }

            for (int i = 0; i < 3; i++) {
                Path certificate = directory.resolve("m" + i + ".pem");
                Path key = directory.resolve("m" + i + ".key");
                Authority.write(authority.issue("member", "127.0.0.1", "h" + i + ".invalid"), certificate, key);
                cluster.member(i)
                        .withPeerTls(List.of(
                                "--peer-trusted-ca-file=" + directory.resolve("ca.pem"),
                                "--peer-client-cert-auth",
                                "--peer-cert-allowed-cn=other,member",
                                "--peer-cert-file=" + certificate,
                                "--peer-key-file=" + key));
            }
            for (int i = 0; i < 3; i++) {
                cluster.member(i).withFlags(cluster.flags(i, "new"));
            }
            cluster.start(0, 1, 2);
            cluster.makeLeader(1);
            cluster.ctlUntilDone(0, "put", "k", "v");
            cluster.awaitEqualStores();
        }
    }

    /** The clients whose certificates a member with these flags accepts; must be the same for both servers. */
    private List<String> taken(String... flags) {
        List<String> byEtcd = taken(real(), flags);
        assertThat(taken(ours(), flags)).isEqualTo(byEtcd);
        return byEtcd;
    }

    private List<String> taken(Path make, String... more) {
        try (ProcessCluster cluster = ProcessCluster.empty(directory)) {
            ServerProcess member = cluster.member(cluster.prepare(make));
            List<String> flags = new ArrayList<>(List.of(
                    "--initial-cluster=default=" + secure(member),
                    "--listen-peer-urls=" + secure(member),
                    "--initial-advertise-peer-urls=" + secure(member),
                    "--peer-trusted-ca-file=" + directory.resolve("ca.pem"),
                    "--peer-client-cert-auth",
                    "--peer-cert-file=" + directory.resolve("server.pem"),
                    "--peer-key-file=" + directory.resolve("server.key")));
            flags.addAll(List.of(more));
            member.withFlags(flags.toArray(String[]::new));
            cluster.start(0);
            List<String> taken = new ArrayList<>();
            clients.forEach((what, context) -> {
                if (responses(context, secure(member))) {
                    taken.add(what);
                }
            });
            if (taken.size() < clients.size()) {
                assertThat(member.logTail()).contains("rejected connection on peer endpoint");
            }
            return taken;
        } finally {
            // The next server starts without data.
            deleteData();
        }
    }

    private void deleteData() {
        try (var files = java.nio.file.Files.walk(directory.resolve("m0"))) {
            files.sorted(java.util.Comparator.reverseOrder()).map(Path::toFile).forEach(java.io.File::delete);
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private static boolean responses(SSLContext context, String url) {
        HttpClient client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(context)
                .connectTimeout(PATIENCE)
                .build();
        try {
            HttpResponse<String> response = client.send(
                    HttpRequest.newBuilder(URI.create(url + "/version"))
                            .timeout(PATIENCE)
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).isEqualTo(200);
            return true;
        } catch (java.net.http.HttpTimeoutException e) {
            throw new AssertionError("neither taken nor refused", e);
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static String secure(ServerProcess member) {
        return member.peerUrl().replaceFirst("^http:", "https:");
    }
}
