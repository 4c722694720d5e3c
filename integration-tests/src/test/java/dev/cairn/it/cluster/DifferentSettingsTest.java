package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.proto.etcdserverpb.HashRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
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
        try (Group group =
                Group.unstarted(directory, List.of("--strict-reconfig-check=false"), Group.ours(), Group.ours())) {
            group.member(1)
                    .withFlags(group.flags(
                            1,
                            "new",
                            "--strict-reconfig-check=false",
                            "--max-learners=2",
                            "--election-timeout=40000",
                            "--bcrypt-cost=4",
                            "--feature-gates=LeaseCheckpoint=true"));
            group.start(0, 1);

            // The minimum TTL is one and a half election timeouts.
            long lease = group.client(1).grant(1);
            assertThat(group.client(0).timeToLive(lease).getGrantedTTL()).isEqualTo(60);
            group.client(0).grant(59);
            group.ctl(0, "user", "add", "ada:word").success();
            group.ctl(1, "user", "add", "bob:word").success();
            group.changeUntilDone(0, addLearner());
            assertThat(group.ctl(0, addLearner()).err()).contains("too many learner members");
            group.changeUntilDone(1, addLearner());

            String members = group.ctlUntilDone(1, "member", "list");
            assertThat(members.lines()).hasSize(4);
            assertThat(group.ctlUntilDone(0, "member", "list")).isEqualTo(members);
            group.member(0).await("equal stores", Group.LIMIT, () -> hash(group, 0) == hash(group, 1));

            // The cluster has more learners than this member would have added.
            group.member(0).kill();
            group.member(0).start();
        }
    }

    private static String[] addLearner() {
        return new String[] {"member", "add", "learner", "--learner", "--peer-urls=http://127.0.0.1:" + Ports.next()};
    }

    private static int hash(Group group, int member) {
        return MaintenanceGrpc.newBlockingStub(group.client(member).channel())
                .hash(HashRequest.getDefaultInstance())
                .getHash();
    }
}
