package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: if a lease is revoked during a renewal, the renewal reports that it does not exist. Method: a fail point delays
 * the renewal.
 */
@Timeout(180)
class RevokedRenewalTest {
    private static final String PLACE = "beforeCheckpointInLeaseRenew";

    @TempDir
    Path directory;

    @Test
    void shouldNotFindALeaseThatIsRevokedMeanwhile() {
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).withFailPoints()) {
            server.start();
            try (StubClient renewing = StubClient.retrying(server);
                    StubClient revoking = StubClient.retrying(server)) {
                long lease = revoking.grant(60);

                FailPointControl.set(server, PLACE, "1*sleep(\"3s\")");
                CompletableFuture<Long> renewal = CompletableFuture.supplyAsync(() -> renewing.keepAlive(lease));
                await().atMost(LIMIT)
                        .until(() -> FailPointControl.call(server, "GET", PLACE + "/count", "")
                                .equals("200 1"));
                revoking.revoke(lease);
                assertThat(renewal.join()).isZero();
            }
        }
    }
}
