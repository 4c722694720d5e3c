package dev.cairn.it.tls;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.cairn.client.EtcdClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Shows that the Java client, v2 discovery and the gRPC proxy get etcd's rules from {@code DialTls}.
 * {@link CertificateComparisonTest} compares the rules themselves.
 */
@Timeout(180)
class DialersTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Authority authority = new Authority();

    @TempDir
    Path directory;

    @Test
    void shouldApplyTheDatesOfATrustedAuthorityInTheJavaClient() throws Exception {
        Authority expired = new Authority(
                "expired",
                Instant.now().minusSeconds(60),
                List.of(Extension.create(Extension.basicConstraints, true, new BasicConstraints(true))));
        expired.write(file("ca.crt"));
        Authority.write(expired.issue("member", "127.0.0.1"), file("server.crt"), file("server.key"));
        String url = "https://127.0.0.1:" + Ports.next();
        try (ServerProcess server = ServerProcess.prepare(real(), directory).reserve()) {
            withTls(server, url, "").start();
            try (EtcdClient client = EtcdClient.builder()
                    .endpoints(url)
                    .trustedCertificates(file("ca.crt"))
                    .timeout(Duration.ofMillis(300))
                    .connect()) {
                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThatThrownBy(() -> client.get("/key"))
                                .hasMessageContaining("x509: certificate has expired"));
            }
        }
    }

    @Test
    void shouldTrustTheAuthoritiesOfTheSystemInV2Discovery() throws Exception {
        authority.write(file("ca.crt"));
        HttpsServer service = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        service.setHttpsConfigurator(new HttpsConfigurator(authority.context(authority.server("EC", "127.0.0.1"))));
        service.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(404, 0);
                exchange.getResponseBody().write("{\"errorCode\":100}".getBytes(StandardCharsets.UTF_8));
            }
        });
        service.start();
        String client = "http://127.0.0.1:" + Ports.next();
        String peer = "http://127.0.0.1:" + Ports.next();
        try {
            Command.Result result = Command.start(
                            List.of(
                                    ours().toString(),
                                    "--listen-client-urls=" + client,
                                    "--advertise-client-urls=" + client,
                                    "--listen-peer-urls=" + peer,
                                    "--initial-advertise-peer-urls=" + peer,
                                    "--discovery=https://127.0.0.1:"
                                            + service.getAddress().getPort() + "/token"),
                            Map.of("SSL_CERT_FILE", file("ca.crt").toString()),
                            directory)
                    .await(LIMIT);
            assertThat(result.err()).contains("discovery: size key not found");
        } finally {
            service.stop(0);
        }
    }

    @Test
    void shouldPresentARenewedCertificateInTheGrpcProxy() throws Exception {
        authority.write(file("ca.crt"));
        Authority.write(authority.issue("member", "127.0.0.1"), file("server.crt"), file("server.key"));
        Authority.write(new Authority("former").nameless(), file("proxy.crt"), file("proxy.key"));
        String url = "https://127.0.0.1:" + Ports.next();
        String address = "127.0.0.1:" + Ports.next();
        try (ServerProcess server = ServerProcess.prepare(real(), directory).reserve()) {
            withTls(server, url, file("ca.crt").toString()).start();
            Command proxy = Command.start(
                    List.of(
                            ours().toString(),
                            "grpc-proxy",
                            "start",
                            "--listen-addr=" + address,
                            "--advertise-client-url=" + address,
                            "--endpoints=" + url,
                            "--cacert=" + file("ca.crt"),
                            "--cert=" + file("proxy.crt"),
                            "--key=" + file("proxy.key")),
                    Map.of(),
                    directory);
            try {
                List<String> put = List.of(
                        Programs.real("etcdctl").toString(),
                        "--endpoints=" + address,
                        "--command-timeout=1s",
                        "put",
                        "key",
                        "value");
                await().atMost(LIMIT)
                        .until(() -> Command.run(put, LIMIT).exit() != 0
                                && server.log().contains("unknown authority"));

                Authority.write(authority.nameless(), file("proxy.crt"), file("proxy.key"));

                await().atMost(LIMIT).until(() -> Command.run(put, LIMIT).exit() == 0);
            } finally {
                proxy.kill();
            }
        }
    }

    private ServerProcess withTls(ServerProcess server, String url, String clientAuthorities) {
        return server.withFlags(
                "--listen-client-urls=" + server.clientUrl() + "," + url,
                "--cert-file=" + file("server.crt"),
                "--key-file=" + file("server.key"),
                "--trusted-ca-file=" + clientAuthorities);
    }

    private Path file(String name) {
        return directory.resolve(name);
    }
}
