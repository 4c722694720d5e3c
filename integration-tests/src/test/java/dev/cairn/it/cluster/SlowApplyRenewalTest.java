package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a slow apply loop on the leader delays no renewal of a live lease, and a revoked lease is not renewed. Method:
 * a fail point delays a revocation on the leader, for less time than the watchdog allows.
 */
@Timeout(180)
@Tag("timed")
class SlowApplyRenewalTest {
    private static final long TTL = 600;

    @TempDir
    Path directory;

    @Test
    void shouldRenewAllButTheRevokedLease() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            int leading = cluster.awaitLeader();
            try (StubClient leader = StubClient.retrying(cluster.member(leading));
                    StubClient follower = StubClient.retrying(cluster.member((leading + 1) % 3))) {
                long living = leader.grant(TTL);
                long revoked = leader.grant(TTL);
                long revision = leader.put("key", "value", revoked);
                assertThat(follower.keepAlive(living)).isEqualTo(TTL);
                FailPointControl.set(cluster.member(leading), "beforeApplyOneEntryNormal", "1*sleep(\"4s\")");

                follower.revoke(revoked);

                assertThat(follower.keepAlive(living)).isEqualTo(TTL);
                assertThat(leader.revision()).as("the leader is still behind").isEqualTo(revision);
                assertThat(follower.keepAlive(revoked)).isZero();
            }
        }
    }
}
