package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Goal: a client closes a connection that drops all bytes, at whichever moment of a probe that begins. */
class DeadConnectionTest {
    /** At this speed, a response arrives 20 ms before its status. */
    private static final long BYTES_PER_SECOND = 1000;

    @Test
    void shouldKeepOnlyTheNewConnection() {
        for (int millis = 0; millis < 1200; millis += 10) {
            SimNetwork network = new SimNetwork(new Random(1));
            network.bytesPerSecond = BYTES_PER_SECOND;
            SimMember member = new SimMember(network, new SimStore(network, new SimLedger(), 1, 1));
            network.names.put("etcd", List.of(network.listen(() -> member)));
            network.startClient("etcd");
            network.runFor(Duration.ofSeconds(10).plusMillis(millis));

            network.channels.forEach(channel -> channel.blackHole = true);
            network.runFor(Duration.ofSeconds(30));

            assertThat(network.channels)
                    .as("connections after a loss at %d ms", millis)
                    .singleElement()
                    .matches(channel -> !channel.blackHole);
        }
    }
}
