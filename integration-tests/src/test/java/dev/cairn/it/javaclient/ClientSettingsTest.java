package dev.cairn.it.javaclient;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdClientBuilder;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.Watch;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.TcpRelay;
import dev.cairn.testing.tls.Authority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** TLS, users and the key prefix of the remote client, and what it says when they are wrong. */
@Timeout(180)
class ClientSettingsTest {
    private static final Duration LIMIT = ClientSuite.LIMIT;

    private final Authority authority = new Authority();

    @TempDir
    Path directory;

    static Stream<Path> servers() {
        return Stream.of(ours(), real());
    }

    private static void assertExplains(EtcdClientBuilder builder, String... parts) {
        try (EtcdClient client = builder.timeout(Duration.ofMillis(300)).connect()) {
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThatThrownBy(() -> client.get("/key"))
                            .isInstanceOf(EtcdException.class)
                            .hasMessageContainingAll(parts));
        }
    }

    private static EtcdClientBuilder to(String endpoint) {
        return EtcdClient.builder().endpoints(endpoint).timeout(LIMIT);
    }

    @Test
    @MostlyWaits
    void shouldFailInTimeAndBackOffWithoutAServer() throws Exception {
        String closed = "http://127.0.0.1:" + Ports.next();
        assertExplains(to(closed), closed, "cannot connect");
        try (TcpRelay relay = new TcpRelay(Ports.next());
                EtcdClient client =
                        to(relay.url()).timeout(Duration.ofSeconds(3)).connect()) {
            ClientSuite.assertFails(Reason.UNAVAILABLE, () -> client.put("/key", ""));
            assertThat(relay.accepted()).isBetween(1, 8);
        }
    }

    @ParameterizedTest
    @MostlyWaits
    @MethodSource("servers")
    void shouldUseMutualTlsAndReloadItsFiles(Path program) throws Exception {
        Path ca = directory.resolve("ca.crt");
        Path certificate = directory.resolve("client.crt");
        Path key = directory.resolve("client.key");
        authority.write(ca);
        Authority.write(
                authority.issue("member", "127.0.0.1"),
                directory.resolve("server.crt"),
                directory.resolve("server.key"));
        int port = Ports.next();
        String url = "https://127.0.0.1:" + port;
        try (ServerProcess server = ServerProcess.prepare(program, directory).reserve()) {
            server.withFlags(
                            "--listen-client-urls=" + server.clientUrl() + "," + url,
                            "--cert-file=" + directory.resolve("server.crt"),
                            "--key-file=" + directory.resolve("server.key"),
                            "--trusted-ca-file=" + ca,
                            "--client-cert-auth")
                    .start();
            assertExplains(to(url), url, "TLS has failed", "trustedCertificates()");
            assertExplains(to("localhost:" + port).trustedCertificates(ca), "TLS has failed", "add localhost");
            assertExplains(to(url).trustedCertificates(ca), url, "certificate");
            assertExplains(to("http://127.0.0.1:" + port), "https://");
            assertExplains(to("https://" + server.target()), "TLS");

            try (EtcdClient client = to(url).sslContext(authority.context(authority.client("anna")))
                    .connect()) {
                client.put("/key", "secured");
            }

            EtcdClientBuilder tunnelled =
                    to("localhost:" + port).sslContext(authority.context(authority.client("anna")));
            try (EtcdClient client = tunnelled.tlsServerName("127.0.0.1").connect()) {
                assertThat(client.get("/key")).isPresent();
            }
            assertExplains(
                    to(url).trustedCertificates(ca).tlsServerName("other.test"),
                    "not valid for other.test",
                    "tlsServerName()");

            Authority.write(authority.expired(Authority.Use.CLIENT, "anna"), certificate, key);
            assertExplains(
                    to(url).trustedCertificates(ca).certificate(certificate, key), certificate + " is valid only");
            Map<String, String> variables = Map.of(
                    "ETCDCTL_ENDPOINTS", "127.0.0.1:" + port,
                    "ETCDCTL_CACERT", ca.toString(),
                    "ETCDCTL_CERT", certificate.toString(),
                    "ETCDCTL_KEY", key.toString());
            try (EtcdClient client =
                    EtcdClient.builder().environment(variables).timeout(LIMIT).connect()) {
                ClientSuite.assertFails(
                        Reason.UNAVAILABLE,
                        () -> client.withTimeout(Duration.ofMillis(500)).get("/key"));
                Authority.Issued renewed = authority.client("anna");
                renewed.writeCertificate(certificate);
                Files.writeString(key, "\ufeff" + renewed.traditionalKeyPem().replace("\n", "\r\n"));
                assertThat(client.get("/key")).isPresent();
            }
        }
    }

    @ParameterizedTest
    @MostlyWaits
    @MethodSource("servers")
    void shouldLogInAgainAndStayBelowItsPrefix(Path program) throws Exception {
        try (ServerProcess server = ServerProcess.start(program, directory, "--bcrypt-cost=4")) {
            Consumer<String> etcdctl = line -> server.ctl(line.split(" ")).success();
            Stream.of(
                            "user add root:secret",
                            "user grant-role root root",
                            "user add shop:secret",
                            "role add shop",
                            "role grant-permission shop --prefix readwrite /shop/",
                            "user grant-role shop shop",
                            "put /shop0 outside",
                            "auth enable")
                    .forEach(etcdctl);
            String url = server.clientUrl();
            assertExplains(to(url), url, "demands a login");
            assertExplains(to(url).user("shop", "wrong"), url, "the login has failed", "credentials(Supplier)");
            assertExplains(to(url).user("shop", "secret"), url, "permission denied");

            EtcdClient client = to(url).user("shop", "secret")
                    .keyPrefix("/shop/")
                    .sessionTtl(Duration.ofSeconds(60))
                    .connect();
            try (EtcdClient root =
                    to(url).environment(Map.of("ETCDCTL_USER", "root:secret")).connect()) {
                BlockingQueue<Boolean> contact = new LinkedBlockingQueue<>();
                root.addQuorumListener(contact::add);
                await().atMost(LIMIT).until(() -> contact.contains(true));
                Lock lock = client.lock("lock");
                Watch<List<Event>> watch = client.watch(KeyRange.prefix("item"));
                // This ends all tokens.
                etcdctl.accept("--user=root:secret auth disable");
                etcdctl.accept("auth enable");
                client.commit(Txn.when(lock.held()).then(Op.put("item", "1")));

                assertThat(watch.take().get(0).key()).isEqualTo("item");
                assertThat(client.get(Query.prefix("")).toMap()).containsOnlyKeys("item", lock.key());
                client.close();
                assertWritesAfterLosingAPermission(url, etcdctl);
                assertThat(root.get(Query.prefix("")).toMap())
                        .doesNotContainKey("/shop/" + lock.key())
                        .containsKeys("/shop/item", "/shop0");
                ClientSuite.assertFails(Reason.CLOSED, () -> client.get("item"));
            } finally {
                client.close();
            }
        }
    }

    /** Attaching a key to a shared lease takes the permission for all other keys of that lease. */
    private static void assertWritesAfterLosingAPermission(String url, Consumer<String> etcdctl) {
        etcdctl.accept("--user=root:secret role grant-permission shop --prefix readwrite /former/");
        try (EtcdClient client = to(url).user("shop", "secret").connect()) {
            IntStream.range(0, 110).forEach(i -> client.put("/former/" + i, "", Duration.ofHours(1)));
            etcdctl.accept("--user=root:secret role revoke-permission shop --prefix /former/");
            assertThat(client.put("/shop/expiring", "", Duration.ofHours(1))).isPositive();
        }
    }
}
