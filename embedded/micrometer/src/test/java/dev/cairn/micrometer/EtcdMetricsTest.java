package dev.cairn.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdMember;
import dev.cairn.embedded.EtcdNode;
import dev.cairn.embedded.Metric;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class EtcdMetricsTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    private static void put(EmbeddedEtcd etcd) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(etcd.clientUri().resolve("/v3/kv/put"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.ofString())
                        .statusCode())
                .isEqualTo(200);
    }

    @Test
    void shouldBindANode(@TempDir Path directory) {
        try (var node = EtcdNode.builder().name("a").dataDirectory(directory).start();
                var metrics = new EtcdMetrics(node)) {
            metrics.bindTo(registry);
            node.client().put("k", "v");
            assertThat(registry.get("etcd.mvcc.put")
                            .tags("member", "a")
                            .functionCounter()
                            .count())
                    .isEqualTo(1);
            assertThat(registry.get("etcd.server.has.leader").gauge().value()).isEqualTo(1);
        }
    }

    @Test
    void shouldFollowAMemberThroughARestart() throws Exception {
        try (var etcd = EmbeddedEtcd.start();
                var metrics = new EtcdMetrics(etcd, "cluster", "a")) {
            metrics.bindTo(registry);
            put(etcd);
            // After a kill, the put may be applied again from the log, which counts as in etcd.
            etcd.member(0).stop();
            assertThat(registry.get("etcd.server.has.leader").gauge().value()).isNaN();
            etcd.member(0).restart();
            put(etcd);
            System.gc();

            assertThat(registry.get("etcd.mvcc.put")
                            .tags("member", "etcd0", "cluster", "a")
                            .functionCounter()
                            .count())
                    .isEqualTo(2);
            assertThat(registry.get("etcd.grpc.server.started")
                            .tag("grpc.method", "Put")
                            .functionCounter()
                            .count())
                    .isEqualTo(2);
            assertThat(registry.get("etcd.server.has.leader").gauge().value()).isEqualTo(1);
            assertThat(registry.get("etcd.mvcc.db.total.size").gauge().getId().getBaseUnit())
                    .isEqualTo("bytes");
            assertThat(registry.get("etcd.disk.wal.fsync.duration")
                            .functionTimer()
                            .count())
                    .isPositive();
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void shouldGiveEverySeriesItsOwnMeter() {
        try (var etcd = EmbeddedEtcd.builder().members(3).start();
                var metrics = new EtcdMetrics(etcd)) {
            etcd.members().forEach(EtcdMember::kill);
            List<Metric> series = new ArrayList<>();
            etcd.members().forEach(member -> member.addMetricListener(series::add));
            long split = series.stream()
                    .filter(each ->
                            each.type() == Metric.Type.HISTOGRAM && !each.name().endsWith("seconds"))
                    .count();

            metrics.bindTo(registry);

            assertThat(registry.getMeters()).hasSize(series.size() + (int) split);
        }
    }
}
