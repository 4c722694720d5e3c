package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(120)
class FaultsTest {
    private static EmbeddedEtcd.Builder three() {
        return EmbeddedEtcd.builder()
                .members(3)
                .option("heartbeat-interval", "50")
                .option("election-timeout", "500");
    }

    private static void assertNoLinearizableRead(EtcdMember member) {
        try (var client = new TestClient(member)) {
            assertThatThrownBy(() -> client.kv()
                            .withDeadlineAfter(300, TimeUnit.MILLISECONDS)
                            .range(TestClient.rangeOf("key").build()))
                    .hasMessageContaining("DEADLINE_EXCEEDED");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"kill", "stop", "pause", "isolate"})
    void shouldElectASuccessorAndCatchUp(String fault) {
        try (var etcd = three().start()) {
            EtcdMember first = etcd.leader();
            TestClient.put(first, "key", "before");
            switch (fault) {
                case "kill" -> first.kill();
                case "stop" -> first.stop();
                case "pause" -> first.pause();
                default -> etcd.isolate(first);
            }
            if (first.isRunning()) {
                assertNoLinearizableRead(first);
            }

            assertThat(etcd.leader()).isNotSameAs(first);
            TestClient.put(etcd.leader(), "key", "after");
            etcd.heal();

            assertThat(TestClient.get(first, "key")).contains("after");
        }
    }

    @Test
    void shouldKeepAcknowledgedWritesWhenAllMembersAreKilledUnderLoad() {
        try (var etcd = three().start();
                var client = new TestClient(etcd.leader())) {
            AtomicInteger acknowledged = new AtomicInteger();
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
                while (true) {
                    client.put("key", Integer.toString(acknowledged.get() + 1));
                    acknowledged.incrementAndGet();
                }
            });
            await().atMost(Duration.ofMinutes(1)).until(() -> acknowledged.get() > 300);

            etcd.members().forEach(EtcdMember::kill);
            assertThatThrownBy(writer::join).hasCauseInstanceOf(StatusRuntimeException.class);
            etcd.member(0).restart();
            assertThatThrownBy(etcd::leader).hasMessageContaining("no majority");
            etcd.member(1).restart();

            assertThat(Integer.parseInt(TestClient.get(etcd.member(0), "key").orElseThrow()))
                    .isBetween(acknowledged.get(), acknowledged.get() + 1);
        }
    }

    @Test
    void shouldInstallASnapshotInMemoryAndBoundTheLog() {
        try (var etcd = EmbeddedEtcd.builder()
                        .members(3)
                        .option("snapshot-catchup-entries", "5")
                        .option("snapshot-count", "10")
                        .start();
                var client = new TestClient(etcd.leader())) {
            EtcdMember behind = etcd.followers().get(0);
            List<Metric> metrics = new CopyOnWriteArrayList<>();
            behind.addMetricListener(metrics::add);
            behind.kill();
            String value = "x".repeat(100_000);
            for (int i = 0; i < 120; i++) {
                client.put("key", i + value);
            }

            behind.restart();
            behind.restart();

            assertThat(TestClient.get(behind, "key")).contains(119 + value);
            assertThat(metrics)
                    .anyMatch(metric ->
                            metric.name().equals("etcd_network_snapshot_receive_success") && metric.value() > 0);
            await().until(() -> {
                client.put("other", "leads to the next snapshot");
                try (Stream<Path> segments = Files.list(etcd.leader().config().walDir())) {
                    return segments.count() <= 6;
                }
            });
        }
    }

    @Test
    void shouldRefuseWritesWithoutSpace() {
        try (var etcd = EmbeddedEtcd.builder()
                        .option("quota-backend-bytes", "1000000")
                        .start();
                var client = new TestClient(etcd.member(0))) {
            etcd.raiseNoSpace();
            assertThatThrownBy(() -> client.put("key", "value")).hasMessageContaining("database space exceeded");
            etcd.clearAlarms();
            assertThat(client.put("key", "value")).isEqualTo(etcd.compact());

            await().untilAsserted(() -> assertThatThrownBy(() -> client.put("key", "x".repeat(400_000)))
                    .hasMessageContaining("database space exceeded"));
        }
    }

    @Test
    void shouldRepeatFaultsFromASeed() {
        assertThat(faultsOf(7)).isEqualTo(faultsOf(7)).isNotEqualTo(faultsOf(8));
    }

    private static List<String> faultsOf(long seed) {
        try (var etcd = three().seed(seed).start()) {
            List<String> history =
                    new ArrayList<>(List.of(etcd.leader() + " " + etcd.leader().id()));
            for (int round = 0; round < 3; round++) {
                history.add(etcd.injectFault().toString());
                etcd.heal();
            }
            return history;
        }
    }

    @Test
    void shouldStopARemovedMember() {
        try (var etcd = three().option("strict-reconfig-check", "false").start();
                var client = new TestClient(etcd.leader())) {
            EtcdMember removed = etcd.followers().get(0);
            ClusterGrpc.newBlockingStub(client.channel())
                    .memberRemove(
                            MemberRemoveRequest.newBuilder().setID(removed.id()).build());

            await().until(() -> !removed.isRunning());
            assertThat(etcd.followers()).hasSize(1);
            assertThatThrownBy(etcd::reset).hasMessageContaining("other members");
        }
    }

    @Test
    void shouldStopAMemberWhoseDiskFailsAndSayWhy() throws IOException {
        try (var etcd = EmbeddedEtcd.builder().option("snapshot-count", "1").start()) {
            Path directory = etcd.member(0).config().memberDir();
            Files.move(directory, directory.resolveSibling("gone"));

            await().ignoreException(StatusRuntimeException.class).until(() -> {
                if (etcd.member(0).isRunning()) {
                    TestClient.put(etcd.member(0), "key", "value");
                }
                return !etcd.member(0).isRunning();
            });
            assertThatThrownBy(etcd::leader)
                    .hasMessageContaining("etcd0 has failed")
                    .hasCauseInstanceOf(IOException.class);
        }
    }
}
