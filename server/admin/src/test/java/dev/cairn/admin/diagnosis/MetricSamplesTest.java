package dev.cairn.admin.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.cairnpb.Footprint;
import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.telemetry.metrics.Metrics;
import java.util.List;
import org.junit.jupiter.api.Test;

class MetricSamplesTest {
    private final ClientTable clients = new ClientTable(0);
    private final Metrics metrics = new Metrics();
    private final MetricSamples timeline = new MetricSamples(metrics, clients, 1000, 1_000_000_000);

    private void observe(boolean hasLeader, long millis) {
        timeline.observe(hasLeader, millis, millis * 1_000_000);
    }

    @Test
    void shouldShowQuantilesThenAnOutageThenAGap() {
        ClientTable.Client client = clients.of(null, null);
        for (int i = 0; i < 100; i++) {
            client.served(ClientTable.Kind.WRITE, i < 98 ? 200_000 : 100_000_000);
        }
        observe(true, 4900);
        observe(true, 5000);
        client.failed();
        observe(false, 7000);
        observe(true, 10_000);
        observe(true, 70_000);

        List<Sample> samples = timeline.samples();
        assertThat(samples).extracting(Sample::getMillis).containsExactly(4000L, 5000L, 60_000L);
        assertThat(samples).extracting(Sample::getErrors).containsExactly(0L, 1L, 0L);
        assertThat(samples).extracting(Sample::getLeaderless).containsExactly(false, true, false);
        assertThat(samples.get(0).getWriteLatency().getP50Micros()).isBetween(128L, 256L);
        assertThat(samples.get(0).getWriteLatency().getP99Micros()).isBetween(65_536L, 131_072L);
        assertThat(samples.get(1).getWriteLatency().getCount()).isZero();
    }

    @Test
    void shouldMeasureTheHeapItsCollectionsAndTheStore() {
        metrics.mvcc.dbTotalSizeInUseInBytes.set(4096);
        System.gc();
        observe(true, 5000);

        Footprint footprint = timeline.samples().get(0).getFootprint();
        assertThat(footprint.getHeapBytes()).isBetween(1L, footprint.getHeapCommittedBytes());
        assertThat(footprint.getCollections()).isPositive();
        assertThat(footprint.getDbBytesInUse()).isEqualTo(4096);
    }

    @Test
    void shouldKeepOneHour() {
        for (long millis = 5000; millis <= 7_200_000; millis += 5000) {
            observe(true, millis);
        }
        assertThat(timeline.samples())
                .hasSize(720)
                .first()
                .extracting(Sample::getEndMillis)
                .isEqualTo(3_605_000L);
    }
}
