package dev.cairn.http2;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class BandwidthProbesTest {
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private int acknowledged;
    private final BandwidthProbes probes = new BandwidthProbes(() -> acknowledged++, timers::add);

    @Test
    void shouldWaitForTheTimerWhileResponsesAreSmall() {
        for (int round = 0; round < 100; round++) {
            probes.beforeData(1000);
            probes.onProbe();
            probes.beforeData(1000);
            assertThat(acknowledged).isEqualTo(round);

            timers.remove().run();
            assertThat(acknowledged).isEqualTo(round + 1);
        }
    }

    @Test
    void shouldNotDelayTheMeasurementOfALongResponse() {
        probes.onProbe();
        probes.beforeData(Http2.MIN_FRAME_BYTES_MAX);
        assertThat(acknowledged).isEqualTo(1);

        probes.onProbe();
        assertThat(acknowledged).isEqualTo(2);

        timers.remove().run();
        assertThat(acknowledged).isEqualTo(2);
    }

    @Test
    void shouldAcknowledgeAFloodWithOneTimer() {
        for (int i = 0; i < 1000; i++) {
            probes.onProbe();
        }
        assertThat(timers).hasSize(1);

        timers.remove().run();
        assertThat(acknowledged).isEqualTo(1000);
    }
}
