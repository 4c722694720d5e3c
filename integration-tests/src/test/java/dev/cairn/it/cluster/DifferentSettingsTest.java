package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.proto.etcdserverpb.HashRequest;
import dev.cairn.testing.Ports;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: members with different settings store the same. Method: each member proposes the entries that a setting
 * concerns, and then the hashes of their whole stores are compared.
 */
@Timeout(300)
class DifferentSettingsTest {
    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    void shouldStoreTheSame() {
        try (ProcessCluster cluster =
                ProcessCluster.unstarted(directory, List.of("--strict-reconfig-check=false"), ours(), ours())) {
            cluster.member(1)
                    .withFlags(cluster.flags(
                            1,
                            "new",
                            "--strict-reconfig-check=false",
                            "--max-learners=2",
                            "--election-timeout=40000",
                            "--bcrypt-cost=4",
                            "--feature-gates=LeaseCheckpoint=true"));
            cluster.start(0, 1);

            // The minimum TTL is one and a half election timeouts.
            long lease = cluster.client(1).grant(1);
            assertThat(cluster.client(0).timeToLive(lease).getGrantedTTL()).isEqualTo(60);
            cluster.client(0).grant(59);
            cluster.ctl(0, "user", "add", "ada:word").success();
            cluster.ctl(1, "user", "add", "bob:word").success();
            cluster.changeUntilDone(0, addLearner());
            assertThat(cluster.ctl(0, addLearner()).err()).contains("too many learner members");
            cluster.changeUntilDone(1, addLearner());

            String members = cluster.ctlUntilDone(1, "member", "list");
            assertThat(members.lines()).hasSize(4);
            assertThat(cluster.ctlUntilDone(0, "member", "list")).isEqualTo(members);
            cluster.member(0).await("equal stores", LIMIT, () -> hash(cluster, 0) == hash(cluster, 1));

            // The cluster has more learners than this member would have added.
            cluster.member(0).kill();
            cluster.member(0).start();
        }
    }

    private static String[] addLearner() {
        return new String[] {"member", "add", "learner", "--learner", "--peer-urls=http://127.0.0.1:" + Ports.next()};
    }

    private static int hash(ProcessCluster cluster, int member) {
        return cluster.client(member)
                .maintenance()
                .hash(HashRequest.getDefaultInstance())
                .getHash();
    }
}
