package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a member accepts a token whose login it has not applied yet. Method: a fail point delays the login on a
 * follower. The read is serializable, so only the token makes it wait.
 */
@Timeout(180)
class SlowApplyTokenTest {
    @TempDir
    Path directory;

    @Test
    void shouldWaitForTheEntryOfAToken() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            int leader = cluster.awaitLeader();
            int follower = (leader + 1) % 3;
            cluster.ctl(follower, "put", "key", "value").success();
            cluster.ctl(follower, "user", "add", "root:secret").success();
            cluster.ctl(follower, "auth", "enable").success();
            FailPointControl.set(cluster.member(follower), "beforeApplyOneEntryNormal", "1*sleep(\"2s\")");

            String token = cluster.client(leader).logIn("root", "secret");

            RangeResponse read = cluster.client(follower)
                    .withToken(token)
                    .kv()
                    .range(rangeOf("key").setSerializable(true).build());
            assertThat(read.getKvs(0).getValue().toStringUtf8()).isEqualTo("value");
        }
    }
}
