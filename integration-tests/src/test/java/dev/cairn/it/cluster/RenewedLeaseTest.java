package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.ProcessCluster.poll;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.it.kit.LeaseKeeper;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a lease whose holder renews it outlives what happens in the member, and one without a holder still ends.
 * Method: the only member of a cluster is disturbed for longer than the TTL.
 */
@Timeout(120)
class RenewedLeaseTest {
    private static final long TTL = 4;

    @TempDir
    Path directory;

    @Test
    void shouldOutliveEachStallOfItsMember() {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).withFailPoints()) {
            server.start();
            try (StubClient client = StubClient.retrying(server);
                    LeaseKeeper keeper = new LeaseKeeper(client)) {
                long kept = client.grant(TTL);
                keeper.keep(kept);
                Consumer<String> check = stall -> {
                    long left = client.grant(TTL);
                    poll("the end of the lease without a holder")
                            .until(() -> client.timeToLive(left).getTTL() < 0);
                    assertThat(keeper.confirms(kept))
                            .as("the lease lives after %s", stall)
                            .isTrue();
                };

                FailPointControl.set(server, "beforeCommit", "1*sleep(\"12s\")");
                client.put("flushed", "");
                poll("the end of the stall").until(() -> server.log().contains("loop makes progress again"));
                check.accept("a slow sync of the store");

                FailPointControl.set(server, "beforeRangeStreamChunk", "1*sleep(\"6s\")");
                client.kv().rangeStream(rangeOf("flushed").build()).forEachRemaining(chunk -> {});
                check.accept("a stall of the event loop");

                server.signal("STOP");
                Uninterruptibles.sleepUninterruptibly(TTL + 1, TimeUnit.SECONDS);
                server.signal("CONT");
                check.accept("a pause of the process");
            }
        }
    }
}
