package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static dev.cairn.proto.authpb.Permission.Type.READ;
import static dev.cairn.proto.authpb.Permission.Type.READWRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.Buckets;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthStatusRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: changes of users and roles do what their callers were told, on every member, whichever server that runs. The
 * role has a single key and the prefix of that name, for which etcd keeps the wider of two grants.
 */
@Timeout(180)
class RoleChangesTest {
    private static final String[] FLAGS = {"--bcrypt-cost=4", "--strict-reconfig-check=false"};

    @TempDir
    Path directory;

    @Test
    void shouldNarrowAGrantInAMixedClusterOnlyThroughCairn() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAGS), real(), ours())) {
            grantAndNarrow(cluster.client(0));
            assertThat(typesOfThePrefix(cluster.client(1))).containsExactly(READWRITE, READ);

            cluster.client(1).permit("app", prefix(READ));

            assertThat(typesOfThePrefix(cluster.client(0))).containsExactly(READ);

            cluster.client(1).permit("app", prefix(READ));
            assertThat(typesOfThePrefix(cluster.client(0)))
                    .as("after a repetition")
                    .containsExactly(READ);
            for (int round = 0; round < 10; round++) {
                cluster.client(1).permit("app", prefix(READWRITE));
                Parallel.forEach(
                        List.of(READ, Permission.Type.WRITE),
                        type -> cluster.client(1).permit("app", prefix(type)));
                assertThat(typesOfThePrefix(cluster.client(0)))
                        .as("after two at once")
                        .hasSize(1);
            }
            Buckets.awaitEqual(cluster);
        }
    }

    @Test
    void shouldNarrowAGrantInOneStepAndKeepItFromAnEtcdThatJoins() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAGS), ours())) {
            StubClient admin = cluster.client(0);
            grantAndNarrow(admin);
            long revision = admin.auth()
                    .authStatus(AuthStatusRequest.getDefaultInstance())
                    .getAuthRevision();
            assertThat(revision).as("one for each call, and the first").isEqualTo(5);

            int etcd = cluster.addVoter(real(), FLAGS);

            assertThat(typesOfThePrefix(cluster.client(etcd))).containsExactly(READ);
        }
    }

    @Test
    void shouldAcceptANewMemberAfterAMoveFromEtcd() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAGS), real())) {
            grantAndNarrow(cluster.client(0));
            cluster.restartAs(0, ours());

            int added = cluster.addVoter(ours(), FLAGS);

            assertThat(typesOfThePrefix(cluster.client(added))).containsExactly(READWRITE, READ);
            Buckets.awaitEqual(cluster);
        }
    }

    @Test
    void shouldLetOnlyOneOfSeveralLoginsChangeThePassword() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAGS), ours(), ours(), ours())) {
            StubClient admin = cluster.client(0);
            String password = "first";
            admin.addUser("root", password);
            admin.grantRole("root", "root");
            admin.enableAuth();
            for (int round = 0; round < 15; round++) {
                String token = admin.logIn("root", password);
                String name = "round " + round + " at m";
                List<String> acknowledged = new CopyOnWriteArrayList<>();
                Parallel.forEach(List.of(0, 1, 2), member -> {
                    if (changesPassword(cluster.member(member), token, name + member)) {
                        acknowledged.add(name + member);
                    }
                });
                assertThat(acknowledged).hasSize(1);
                password = acknowledged.getFirst();
            }
        }
    }

    private static boolean changesPassword(ServerProcess member, String token, String password) {
        try (StubClient client = StubClient.of(member)) {
            var _ = client.withToken(token)
                    .auth()
                    .userChangePassword(AuthUserChangePasswordRequest.newBuilder()
                            .setName("root")
                            .setPassword(password)
                            .build());
            return true;
        } catch (StatusRuntimeException e) {
            assertThat(e).hasMessageContaining("invalid auth token");
            return false;
        }
    }

    static void grantAndNarrow(StubClient admin) {
        admin.addRole("app");
        admin.permit("app", prefix(READWRITE).clearRangeEnd());
        admin.permit("app", prefix(READWRITE));
        admin.permit("app", prefix(READ));
    }

    static Permission.Builder prefix(Permission.Type type) {
        return Permission.newBuilder()
                .setPermType(type)
                .setKey(ByteString.copyFromUtf8("/app"))
                .setRangeEnd(ByteString.copyFromUtf8("/apq"));
    }

    static List<Permission.Type> typesOfThePrefix(StubClient client) {
        return client
                .auth()
                .roleGet(AuthRoleGetRequest.newBuilder().setRole("app").build())
                .getPermList()
                .stream()
                .filter(permission -> !permission.getRangeEnd().isEmpty())
                .map(Permission::getPermType)
                .toList();
    }
}
