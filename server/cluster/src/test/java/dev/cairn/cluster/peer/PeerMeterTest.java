package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.telemetry.metrics.Metrics;
import org.junit.jupiter.api.Test;

class PeerMeterTest {
    private final Metrics metrics = new Metrics();
    private final PeerMeter meter = new PeerMeter(metrics.network, metrics.disk.backendSnapshotDurationSeconds, 1);

    @Test
    void shouldCountBytesForEachPeerAndDirection() {
        for (int round = 0; round < 2; round++) {
            meter.sent(0xa, 1);
            meter.sent(0xb, 10);
            meter.received(0xa, 100);
        }

        assertThat(metrics.network.peerSentBytesTotal.with("a").value()).isEqualTo(2);
        assertThat(metrics.network.peerSentBytesTotal.with("b").value()).isEqualTo(20);
        assertThat(metrics.network.peerReceivedBytesTotal.with("a").value()).isEqualTo(200);
        assertThat(metrics.network.peerReceivedBytesTotal.find("b")).isNull();
    }
}
