package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseLeasesRequest;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
class LifecycleTest {
    private static List<String> serverThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("etcd-"))
                .toList();
    }

    @AfterEach
    void assertNoThreadIsLeft() {
        assertThat(serverThreads()).isEmpty();
    }

    @Test
    void shouldKeepTwoServersApart() {
        try (var one = EmbeddedEtcd.start();
                var other = EmbeddedEtcd.start()) {
            TestClient.put(one.member(0), "key", "one");

            assertThat(TestClient.get(one.member(0), "key")).contains("one");
            assertThat(TestClient.get(other.member(0), "key")).isEmpty();
            assertThat(one.clientUri()).hasHost("127.0.0.1");
        }
    }

    @Test
    void shouldCloseWhilePausedAndInterrupted() {
        EmbeddedEtcd etcd = EmbeddedEtcd.builder().members(3).start();
        etcd.leader().pause();
        Thread.currentThread().interrupt();

        etcd.close();
        etcd.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThatThrownBy(() -> new Socket("127.0.0.1", etcd.clientUri().getPort()).close())
                .isInstanceOf(ConnectException.class);
        assertThatThrownBy(etcd::heal).isInstanceOf(IllegalStateException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "no-such-flag, 1, flag provided but not defined: -no-such-flag",
        "quota-backend-bytes, much, invalid value \"much\" for flag -quota-backend-bytes",
        "election-timeout, 10, should be at least as 5 times",
        "log-level, debug, SLF4J",
        "data-dir, here, dataDirectory()",
        "wal-dir, here, dataDirectory()",
        "name, same, several members are named same",
        "listen-client-urls, http://127.0.0.1:0, port 0",
        "initial-cluster, a=http://127.0.0.1:1, needs members(1)",
        "cert-file, missing.pem, KeyFile and CertFile",
        "auth-token, paper, unknown token type"
    })
    void shouldNameTheReasonOfAFailedStart(String option, String value, String reason) {
        assertThatThrownBy(EmbeddedEtcd.builder().members(2).option(option, value)::start)
                .isInstanceOf(EmbeddedEtcdException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void shouldStopTheFirstMembersIfThePortOfTheLastIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            var builder = EmbeddedEtcd.builder()
                    .members(3)
                    .option(2, "listen-client-urls", "http://127.0.0.1:" + taken.getLocalPort());

            assertThatThrownBy(builder::start).hasMessageContainingAll("cannot start etcd2", "address already in use");
        }
    }

    @Test
    void shouldContinueWithADataDirectory(@TempDir Path parent) {
        var builder = EmbeddedEtcd.builder().members(3).dataDirectory(parent.resolve("with blank, =sign"));
        try (var etcd = builder.start()) {
            TestClient.put(etcd.leader(), "key", "kept");
            assertThatThrownBy(builder::start).hasMessageContaining("in use");
        }
        try (var etcd = builder.start()) {
            assertThat(etcd.members())
                    .allSatisfy(
                            member -> assertThat(TestClient.get(member, "key")).contains("kept"));
        }
        assertThatThrownBy(builder.members(1)::start).hasMessageContaining("use members(3)");
    }

    @Test
    void shouldServeTlsFromMemory() throws IOException {
        try (var etcd = EmbeddedEtcd.builder()
                .members(2)
                .option("auto-tls", "true")
                .option("peer-auto-tls", "true")
                .start()) {
            var trusted = new ByteArrayInputStream(
                    etcd.member(0).selfSignedCertificate().getBytes(StandardCharsets.US_ASCII));
            try (var client = new TestClient(
                    etcd.member(0),
                    TlsChannelCredentials.newBuilder().trustManager(trusted).build())) {
                assertThat(client.put("key", "secret")).isEqualTo(2);
            }
            assertThat(etcd.clientUri()).hasScheme("https");
        }
    }

    @Test
    void shouldFormAClusterWithMembersElsewhere() {
        try (ReservedPorts ports = new ReservedPorts()) {
            List<String> urls = List.of("http://127.0.0.1:" + ports.reserve(), "http://127.0.0.1:" + ports.reserve());
            ports.beforeListening();
            IntFunction<EmbeddedEtcd> start = index -> EmbeddedEtcd.builder()
                    .option("name", "m" + index)
                    .option("listen-peer-urls", urls.get(index))
                    .option("initial-advertise-peer-urls", urls.get(index))
                    .option("initial-cluster", "m0=" + urls.get(0) + ",m1=" + urls.get(1))
                    .start();
            CompletableFuture<EmbeddedEtcd> starting = CompletableFuture.supplyAsync(() -> start.apply(0));
            try (var one = start.apply(1);
                    var other = starting.join()) {
                TestClient.put(one.member(0), "key", "shared");

                assertThat(other.compact()).isEqualTo(2);
                assertThatThrownBy(other::reset).hasMessageContaining("other members");
                other.member(0).kill();
                one.member(0).kill();
            }
        }
    }

    @Test
    void shouldRemoveEverythingInAReset() {
        try (var etcd = EmbeddedEtcd.builder()
                        .members(3)
                        .option("bcrypt-cost", "4")
                        .start();
                var root = new TestClient(etcd.leader());
                var next = new TestClient(etcd.leader())) {
            long revision = root.put("key", "old");
            root.putWithLease("leased", 600);
            root.enableAuthAndLogIn();
            etcd.raiseNoSpace();
            etcd.followers().get(0).kill();

            etcd.reset();

            assertThat(etcd.members())
                    .allSatisfy(
                            member -> assertThat(TestClient.get(member, "key")).isEmpty());
            assertThat(LeaseGrpc.newBlockingStub(next.channel())
                            .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                            .getLeasesList())
                    .isEmpty();
            assertThatThrownBy(() -> next.kv()
                            .range(TestClient.rangeOf("key")
                                    .setRevision(revision)
                                    .build()))
                    .hasMessageContaining("compacted");
            next.enableAuthAndLogIn();
            assertThat(next.put("key", "new")).isGreaterThan(revision);
        }
    }
}
