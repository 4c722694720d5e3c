package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.load.Load;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the procedure of {@code docs/operate/migration.md} works while clients are running: from etcd to our server in
 * place, member by member, and back, in place or by replacing a member. Method: clients and watchers use all three
 * endpoints, and their complete history is checked: calls fail only with temporary errors, no write is lost, and no
 * event is missing, duplicated or out of order.
 */
@Timeout(600)
class MigrationTest {
    /** The number of requests answered between two steps. */
    private static final int RESPONSES = 200;

    /** Keeps the log so short that a joining member needs a snapshot. */
    private static final List<String> FLAGS = List.of("--snapshot-count=100", "--snapshot-catchup-entries=20");

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldMigrateToUsAndBackUnderLoad() {
        long seed = Seed.choose();
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, FLAGS, real(), real(), real());
                Load load = Load.start(cluster.targets(), seed)) {
            load.awaitMore(RESPONSES, LIMIT);
            for (int i = 0; i < 3; i++) {
                takeOver(cluster, i);
                load.awaitService(i, LIMIT);
                load.awaitMore(RESPONSES, LIMIT);
            }
            cluster.makeLeader(0);
            load.awaitMore(RESPONSES, LIMIT);
            for (int i = 0; i < 3; i++) {
                // Makes one of our members the leader, as long as there is one.
                cluster.makeLeader((i + 1) % 3);
                if (i == 1) {
                    replaceByEtcd(cluster, i);
                } else {
                    giveBack(cluster, i);
                }
                load.awaitService(i, LIMIT);
                load.awaitMore(RESPONSES, LIMIT);
            }
            System.out.println(load.finish(LIMIT));
            assertThat(load.longestFailing()).isLessThan(LIMIT);
            cluster.awaitEqualStores();
        } catch (AssertionError e) {
            throw new AssertionError("the same clients again: -Dcairn.seed=" + seed, e);
        }
    }

    /** Name, flags, addresses and data directory stay the same; only the program is replaced. */
    private static void takeOver(ProcessCluster cluster, int member) {
        assertThat(cluster.member(member).terminate(Duration.ofSeconds(30))).isIn(0, 143);
        cluster.member(member).withProgram(ours()).start();
        assertThat(cluster.member(member).logTail()).contains("taking over the data directory");
    }

    /** The same in the other direction, after the data directory has been exported. */
    private static void giveBack(ProcessCluster cluster, int member) {
        ServerProcess server = cluster.member(member);
        assertThat(server.terminate(Duration.ofSeconds(30))).isIn(0, 143);
        Etcdutl.ours("export", "--data-dir=" + server.dataDirectory()).success();
        server.withProgram(real());
        cluster.start(member);
    }

    /** Removes the member and adds an etcd without data at the same addresses. */
    private static void replaceByEtcd(ProcessCluster cluster, int member) {
        int asked = (member + 1) % 3;
        cluster.changeUntilDone(asked, "member", "remove", cluster.id(member));
        assertThat(cluster.member(member).awaitEnd(LIMIT)).isZero();
        cluster.changeUntilDone(
                asked,
                "member",
                "add",
                "m" + member,
                "--peer-urls=" + cluster.member(member).peerUrl());
        cluster.member(member)
                .withProgram(real())
                .withoutData()
                .withFlags(cluster.flags(member, "existing", FLAGS.toArray(String[]::new)));
        cluster.start(member);
        assertThat(List.of(cluster.member(member).logTail().split("\n")))
                .anyMatch(line -> line.contains("receiving database snapshot"));
    }
}
