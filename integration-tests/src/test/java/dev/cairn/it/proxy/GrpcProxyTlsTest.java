package dev.cairn.it.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.TlsClient;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** TLS on both sides of our gRPC proxy, and the error messages for invalid TLS settings. */
@Timeout(180)
class GrpcProxyTlsTest {
    private final Authority authority = new Authority();

    @TempDir
    Path directory;

    private Path file(String name) {
        return directory.resolve(name);
    }

    /** A server that requires client certificates, together with the certificate files. */
    private ServerProcess secured() throws Exception {
        authority.write(file("ca.pem"));
        Authority.write(authority.issue("server", "127.0.0.1"), file("server.pem"), file("server.key"));
        Authority.write(authority.issue("client", "127.0.0.1"), file("client.pem"), file("client.key"));
        Authority.write(authority.nameless(), file("proxy.pem"), file("proxy.key"));
        authority.writeRevocations(file("crl"));
        new Authority().write(file("other-ca.pem"));
        ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)
                .withClientTls(List.of(
                        "--cert-file=" + file("server.pem"),
                        "--key-file=" + file("server.key"),
                        "--trusted-ca-file=" + file("ca.pem"),
                        "--client-cert-auth"));
        server.start();
        return server;
    }

    @Test
    void shouldUseTlsOnBothSides() throws Exception {
        try (ServerProcess server = secured();
                ProxyProcess proxy = ProxyProcess.start(
                        Programs.ours(),
                        "grpc-proxy",
                        directory,
                        "--endpoints=" + server.target(),
                        "--advertise-client-url=",
                        "--cacert=" + file("ca.pem"),
                        "--cert=" + file("proxy.pem"),
                        "--key=" + file("proxy.key"),
                        "--trusted-ca-file=" + file("ca.pem"),
                        "--client-crl-file=" + file("crl"),
                        "--cert-file=" + file("server.pem"),
                        "--key-file=" + file("server.key"))) {
            String[] secure = {
                "--insecure-transport=false",
                "--cacert=" + file("ca.pem"),
                "--cert=" + file("client.pem"),
                "--key=" + file("client.key")
            };
            assertThat(proxy.etcdctl(with(secure, "put", "a", "1")).success()).isEqualTo("OK\n");
            assertThat(proxy.etcdctl(with(secure, "get", "a")).success()).isEqualTo("a\n1\n");
            // Without an advertised address, the proxy returns the member list of the cluster.
            assertThat(proxy.etcdctl(with(secure, "member", "list")).success()).contains(server.target());

            assertThat(proxy.etcdctl("--dial-timeout=2s", "--command-timeout=2s", "get", "a")
                            .exit())
                    .as("a client without a certificate")
                    .isNotZero();
            int port = proxy.port();
            assertChecksResumedSessions(port);
            assertClosesRevokedConnection(port);
        }
    }

    private void assertClosesRevokedConnection(int port) throws IOException {
        Authority.Issued bob = authority.client("bob");
        try (Socket open = new TlsClient(bob, "TLSv1.3", "localhost").secure(new Socket("127.0.0.1", port))) {
            open.getOutputStream()
                    .write("GET /nothing HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(open.getInputStream().read()).isEqualTo('H');
            authority.writeRevocations(file("crl"), bob);
            assertThat(open.getInputStream().readAllBytes()).asString().contains("404");
        }
    }

    /** The certificate is revoked between the start of a connection and its handshake. */
    private void assertChecksResumedSessions(int port) throws IOException {
        for (String version : List.of("TLSv1.2", "TLSv1.3")) {
            Authority.Issued alice = authority.client("alice");
            TlsClient client = new TlsClient(alice, version, "etcd_1");
            try (Socket waiting = new Socket("127.0.0.1", port)) {
                assertThat(client.request(port)).isEqualTo(TlsClient.Outcome.FULL_HANDSHAKE);
                assertThat(client.request(port)).isEqualTo(TlsClient.Outcome.RESUMED);
                authority.writeRevocations(file("crl"), alice);
                assertThat(client.request(waiting)).isEqualTo(TlsClient.Outcome.REFUSED);
            }
        }
    }

    @Test
    void shouldGenerateACertificateWithAutoTls() throws Exception {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory.resolve("plain"));
                ProxyProcess proxy = ProxyProcess.start(
                        Programs.ours(),
                        "grpc-proxy",
                        directory,
                        "--endpoints=" + server.target(),
                        "--auto-tls",
                        "--data-dir=" + file("proxy-data"))) {
            assertThat(proxy.etcdctl("--insecure-transport=false", "--insecure-skip-tls-verify", "put", "a", "1")
                            .success())
                    .isEqualTo("OK\n");
            assertThat(Files.exists(file("proxy-data/fixtures/proxy/cert.pem"))).isTrue();
        }
    }

    @Test
    void shouldNotExpectItsCertificateToCoverTheAddressOfItsListener() throws Exception {
        Authority.write(authority.issue("proxy", "proxy.test"), file("proxy.pem"), file("proxy.key"));
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory.resolve("plain"));
                ProxyProcess proxy = ProxyProcess.start(
                        Programs.ours(),
                        "grpc-proxy",
                        directory,
                        "--endpoints=" + server.target(),
                        "--cert-file=" + file("proxy.pem"),
                        "--key-file=" + file("proxy.key"))) {
            assertThat(proxy.log()).doesNotContain("certificate is not valid");
        }
    }

    @Test
    void shouldNotTrustMembersOfAnotherAuthority() throws Exception {
        try (ServerProcess server = secured();
                ProxyProcess distrusting = ProxyProcess.start(
                        Programs.ours(),
                        "grpc-proxy",
                        directory,
                        "--endpoints=" + server.target(),
                        "--cacert=" + file("other-ca.pem"),
                        "--cert=" + file("proxy.pem"),
                        "--key=" + file("proxy.key"));
                ProxyProcess careless = ProxyProcess.start(
                        Programs.ours(),
                        "grpc-proxy",
                        directory,
                        "--endpoints=https://" + server.target(),
                        "--insecure-skip-tls-verify",
                        "--cert=" + file("proxy.pem"),
                        "--key=" + file("proxy.key"))) {
            assertThat(distrusting
                            .etcdctl("--dial-timeout=2s", "--command-timeout=3s", "put", "a", "1")
                            .exit())
                    .isNotZero();
            assertThat(careless.etcdctl("put", "a", "1").success()).isEqualTo("OK\n");
        }
    }

    @Test
    void shouldRefuseACertificateThatNamesAUser() throws Exception {
        Authority.write(authority.issue("root"), file("named.pem"), file("named.key"));
        for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
            Command.Result result = Command.start(
                            List.of(
                                    program.toString(),
                                    "grpc-proxy",
                                    "start",
                                    "--listen-addr=127.0.0.1:0",
                                    "--advertise-client-url=",
                                    "--cert=" + file("named.pem"),
                                    "--key=" + file("named.key")),
                            Map.of(),
                            directory)
                    .input("")
                    .await(Duration.ofSeconds(60));
            assertThat(result.exit()).isEqualTo(1);
            assertThat(result.err()).contains("cert has non empty Common Name (root): " + file("named.pem") + "\n");
        }
    }

    private static String[] with(String[] flags, String... arguments) {
        String[] all = java.util.Arrays.copyOf(flags, flags.length + arguments.length);
        System.arraycopy(arguments, 0, all, flags.length, arguments.length);
        return all;
    }
}
