package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.load.Load;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a cluster of the last release upgrades member by member while clients run, and a member can go back. Method:
 * the release is built from its commit in this repository. The complete history of clients and watchers is checked.
 */
@Timeout(1200)
@Tag("long")
@Tag("mixes")
class RollingUpgradeTest {
    private static final String RELEASE = "ece3277e";
    private static final Duration BUILD_LIMIT = Duration.ofMinutes(15);

    /** The number of requests answered between two steps. */
    private static final int RESPONSES = 200;

    @TempDir
    Path directory;

    private static Path released() throws IOException {
        Path checkout = Programs.repository().resolve("integration-tests/target/release-" + RELEASE);
        // The launcher of a checkout builds at its first start.
        String build = "git archive " + RELEASE + " | tar -x -C \"$0\" && \"$0/bin/etcdutl\" version";
        List<String> command =
                List.of("sh", "-c", build, Files.createDirectories(checkout).toString());
        Command.start(command, Map.of(), Programs.repository())
                .await(BUILD_LIMIT)
                .success();
        return checkout.resolve("bin/etcd");
    }

    @Test
    void shouldUpgradeUnderLoad() throws IOException {
        Path old = released();
        long seed = Seed.choose();
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, old, old, old);
                Load load = Load.start(cluster.targets(), seed)) {
            for (int member = 0; member < 3; member++) {
                restartAs(cluster, member, ours(), load);
            }
            restartAs(cluster, 0, old, load);
            System.out.println(load.finish(LIMIT));
            cluster.awaitEqualStores();
        } catch (AssertionError e) {
            throw new AssertionError("the same clients again: -Dcairn.seed=" + seed, e);
        }
    }

    /** Afterwards the member leads, and then its neighbour, so that each build leads the other. */
    private static void restartAs(ProcessCluster cluster, int member, Path program, Load load) {
        cluster.restartAs(member, program);
        load.awaitService(member, LIMIT);
        for (int leader : List.of(member, (member + 1) % 3)) {
            cluster.makeLeader(leader);
            load.awaitMore(RESPONSES, LIMIT);
        }
    }

    /** The release replaces a grant that etcd adds to the role, and its entries look like etcd's. */
    @Test
    void shouldAgreeOnNarrowedGrantsBeforeDuringAndAfterTheUpgrade() throws IOException {
        Path old = released();
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, old, old, old)) {
            RoleChangesTest.grantAndNarrow(cluster.client(0));
            for (int upgraded = 0; upgraded < 3; upgraded++) {
                cluster.restartAs(upgraded, ours());
                for (int member = 0; member < 3; member++) {
                    cluster.client(member).permit("app", RoleChangesTest.prefix(Permission.Type.READWRITE));
                    cluster.client(member).permit("app", RoleChangesTest.prefix(Permission.Type.READ));
                }
            }
            cluster.addVoter(ours());

            for (int member = 0; member < cluster.size(); member++) {
                assertThat(RoleChangesTest.typesOfThePrefix(cluster.client(member)))
                        .containsExactly(Permission.Type.READ);
                assertThat(cluster.member(member).log()).doesNotContain("data differs");
            }
        }
    }

    @Test
    void shouldAcceptTheTokensOfTheOtherBuild() throws IOException {
        List<String> flags = List.of("--bcrypt-cost=4");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, released(), ours())) {
            StubClient admin = cluster.client(0);
            admin.addUser("root", "secret");
            admin.addRole("root");
            admin.grantRole("root", "root");
            admin.enableAuth();
            for (int issuer = 0; issuer < 2; issuer++) {
                String token = cluster.client(issuer).logIn("root", "secret");
                cluster.client(issuer).withToken(token).put("key", "of m" + issuer);
                StubClient other = cluster.client(1 - issuer).withToken(token);
                assertThat(other.values("key", "")).containsExactly("of m" + issuer);
            }
        }
    }
}
