package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class EtcdClockTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldEndExactlyTheLeasesThatAreDue(int members) {
        try (var etcd = EmbeddedEtcd.builder().members(members).start();
                var client = new TestClient(etcd.member(0))) {
            client.putWithLease("short", 300);
            long lease = client.putWithLease("long", 600);

            etcd.clock().advance(Duration.ofMinutes(5));

            for (EtcdMember member : etcd.members()) {
                assertThat(TestClient.get(member, "short")).isEmpty();
                assertThat(TestClient.get(member, "long")).isPresent();
            }
            assertThat(LeaseGrpc.newBlockingStub(client.channel())
                            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder()
                                    .setID(lease)
                                    .build())
                            .getTTL())
                    .isBetween(200L, 300L);
            assertThat(etcd.clock().now()).isAfter(Instant.now().plusSeconds(200));
        }
    }

    @Test
    void shouldEndLeasesAfterARestart() {
        try (var etcd = EmbeddedEtcd.start();
                var client = new TestClient(etcd.member(0))) {
            etcd.clock().advance(Duration.ofDays(1000));
            client.putWithLease("key", 600);
            etcd.member(0).restart();

            etcd.clock().advance(Duration.ofMinutes(1));
            assertThat(TestClient.get(etcd.member(0), "key")).isPresent();
            etcd.clock().advance(Duration.ofMinutes(10));
            assertThat(TestClient.get(etcd.member(0), "key")).isEmpty();
            assertThatThrownBy(() -> etcd.clock().advance(Duration.ofSeconds(-1)))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> etcd.clock().advance(Duration.ofDays(1_000_000)))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldEndTokens(boolean signed, @TempDir Path directory) throws IOException {
        String tokens = signed
                ? "jwt,sign-method=HS256,priv-key=" + Files.writeString(directory.resolve("key"), "k".repeat(64))
                : "simple";
        try (var etcd = EmbeddedEtcd.builder()
                        .option("auth-token", tokens)
                        .option("bcrypt-cost", "4")
                        .start();
                var client = new TestClient(etcd.member(0))) {
            client.enableAuthAndLogIn();
            client.put("key", "value");

            etcd.clock().advance(Duration.ofMinutes(6));

            assertThatThrownBy(() -> client.put("key", "value")).hasMessageContaining("invalid auth token");
        }
    }

    @Test
    void shouldEndKeysOfV2() throws Exception {
        try (var etcd = EmbeddedEtcd.builder().option("enable-v2", "true").start()) {
            assertThat(send(etcd, "PUT", "/v2/keys/key?value=1&ttl=600")).contains("\"ttl\"");
            etcd.clock().advance(Duration.ofSeconds(401));
            assertThat(send(etcd, "GET", "/v2/keys/key")).containsPattern("\"ttl\":1[0-9][0-9]");
            etcd.clock().advance(Duration.ofSeconds(200));
            assertThat(send(etcd, "GET", "/v2/keys/key")).contains("Key not found");
        }
    }

    private static String send(EmbeddedEtcd etcd, String method, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(etcd.clientUri().resolve(path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
