package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.FailPointControl;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a slow apply loop on the leader delays no renewal of a live lease, and a revoked lease is not renewed. Method:
 * a fail point delays a revocation on the leader, for less time than the watchdog allows.
 */
@Timeout(180)
class SlowApplyRenewalTest {
    private static final long TTL = 600;

    @TempDir
    Path directory;

    @Test
    void shouldRenewAllButTheRevokedLease() {
        try (Group group =
                Group.bootstrapWithFailPoints(directory, List.of(), Group.ours(), Group.ours(), Group.ours())) {
            int leading = group.awaitLeader();
            try (Client leader = new Client(group.member(leading));
                    Client follower = new Client(group.member((leading + 1) % 3))) {
                long living = leader.grant(TTL);
                long revoked = leader.grant(TTL);
                long revision = leader.put("key", "value", revoked);
                assertThat(follower.keepAlive(living)).isEqualTo(TTL);
                FailPointControl.set(group.member(leading), "beforeApplyOneEntryNormal", "1*sleep(\"4s\")");

                follower.revoke(revoked);

                assertThat(follower.keepAlive(living)).isEqualTo(TTL);
                assertThat(leader.revision()).as("the leader is still behind").isEqualTo(revision);
                assertThat(follower.keepAlive(revoked)).isZero();
            }
        }
    }
}
