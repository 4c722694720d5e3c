package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Users and tokens where more than one member is involved. */
@Tag("slow")
@Timeout(120)
class ClusterAuthTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static EmbeddedEtcd.Builder three() {
        return EmbeddedEtcd.builder().members(3).option("bcrypt-cost", "4");
    }

    @Test
    void shouldTakeUsersFromASnapshotAndEndTheTokensOfAChangedPassword() {
        try (var etcd = three().option("snapshot-catchup-entries", "5")
                        .option("snapshot-count", "10")
                        .start();
                var root = new TestClient(etcd.leader())) {
            EtcdMember behind = etcd.followers().get(0);
            List<Metric> metrics = new CopyOnWriteArrayList<>();
            behind.addMetricListener(metrics::add);
            root.enableAuthAndLogIn();
            addAdministrator(root, "alice");
            try (var client = new TestClient(behind)) {
                Channel alice = login(client, "alice");
                assertThat(read(alice)).isZero();

                etcd.isolate(behind);
                AuthGrpc.newBlockingStub(root.channel())
                        .userChangePassword(AuthUserChangePasswordRequest.newBuilder()
                                .setName("alice")
                                .setPassword("another")
                                .build());
                addAdministrator(root, "bob");
                for (int i = 0; i < 120; i++) {
                    root.put("key", "x".repeat(100_000));
                }
                etcd.heal();

                await().atMost(LIMIT).ignoreExceptions().until(() -> read(login(client, "bob")) == 1);
                assertThat(metrics)
                        .anyMatch(metric ->
                                metric.name().equals("etcd_network_snapshot_receive_success") && metric.value() > 0);
                assertThatThrownBy(() -> read(alice)).hasMessageContaining("invalid auth token");
            }
        }
    }

    /** Only the leader knows that the learner is behind, and it tells that only to an administrator. */
    @Test
    void shouldForwardTheTokenOfAPromotionToTheLeader() {
        try (var etcd = three().option("strict-reconfig-check", "false").start();
                var root = new TestClient(etcd.followers().get(0))) {
            root.enableAuthAndLogIn();
            long learner = addLearner(root);

            assertThatThrownBy(() -> promote(root, learner)).hasMessageContaining("in sync with leader");
        }
    }

    /** A certificate cannot be forwarded. With etcd, such a promotion times out. */
    @Test
    void shouldForwardThePromotionOfAnAdministratorWithACertificate(@TempDir Path directory) throws Exception {
        Authority authority = new Authority();
        authority.write(directory.resolve("ca.crt"));
        for (String name : List.of("member", "root", "app")) {
            Authority.write(
                    authority.issue(name, "127.0.0.1", "localhost"),
                    directory.resolve(name + ".crt"),
                    directory.resolve(name + ".key"));
        }
        try (var etcd = three().option("strict-reconfig-check", "false")
                        .option("cert-file", directory.resolve("member.crt").toString())
                        .option("key-file", directory.resolve("member.key").toString())
                        .option("trusted-ca-file", directory.resolve("ca.crt").toString())
                        .option("client-cert-auth", "true")
                        .start();
                var login = new TestClient(etcd.leader(), certificate(directory, "root"));
                var root = new TestClient(etcd.followers().get(0), certificate(directory, "root"));
                var app = new TestClient(etcd.followers().get(0), certificate(directory, "app"))) {
            login.enableAuthAndLogIn();
            long learner = addLearner(login);

            assertThatThrownBy(() -> promote(root, learner)).hasMessageContaining("in sync with leader");
            assertThatThrownBy(() -> promote(app, learner)).hasMessageContaining("user name not found");
        }
    }

    private static ChannelCredentials certificate(Path directory, String name) throws IOException {
        return TlsChannelCredentials.newBuilder()
                .trustManager(directory.resolve("ca.crt").toFile())
                .keyManager(
                        directory.resolve(name + ".crt").toFile(),
                        directory.resolve(name + ".key").toFile())
                .build();
    }

    private static long addLearner(TestClient client) {
        return ClusterGrpc.newBlockingStub(client.channel())
                .memberAdd(MemberAddRequest.newBuilder()
                        .addPeerURLs("http://127.0.0.1:" + Ports.next())
                        .setIsLearner(true)
                        .build())
                .getMember()
                .getID();
    }

    private static void promote(TestClient client, long learner) {
        ClusterGrpc.newBlockingStub(client.channel())
                .memberPromote(MemberPromoteRequest.newBuilder().setID(learner).build());
    }

    /** The password is the name. */
    private static void addAdministrator(TestClient root, String name) {
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(root.channel());
        auth.userAdd(
                AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser(name)
                .setRole("root")
                .build());
    }

    private static Channel login(TestClient client, String name) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                AuthGrpc.newBlockingStub(client.channel())
                        .authenticate(AuthenticateRequest.newBuilder()
                                .setName(name)
                                .setPassword(name)
                                .build())
                        .getToken());
        return ClientInterceptors.intercept(client.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static long read(Channel channel) {
        return KVGrpc.newBlockingStub(channel)
                .range(TestClient.rangeOf("key").build())
                .getCount();
    }
}
