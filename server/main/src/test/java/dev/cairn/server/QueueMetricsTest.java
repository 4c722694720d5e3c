package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.meter.QueueMetrics;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.WatcherAdmission;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.OverloadListener;
import dev.cairn.serving.PortMemory;
import dev.cairn.telemetry.metrics.CairnMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metrics of a whole member about its queues and its storage. */
class QueueMetricsTest {
    /** Every bounded queue in docs/internals/threads.md that exists in a member's process. */
    private static final List<String> QUEUES = List.of(
            "proposals",
            "member-changes",
            "linearizable-reads",
            "raft-messages",
            "log-appends",
            "apply",
            "etcd-ask",
            "etcd-peer-file",
            "etcd-segment",
            "etcd-read",
            "etcd-probe",
            "etcd-slow",
            "etcd-backup",
            "etcd-store",
            "etcd-profile",
            "etcd-scrape",
            "etcd-password",
            "etcd-check",
            "etcd-decode",
            "etcd-tls",
            "etcd-dial",
            "etcd-names");

    private static final List<String> WEIGHED = List.of(
            "proposals",
            "large-proposals",
            "raft-messages",
            "log-appends",
            "leases",
            "users",
            "watch-events",
            "store-overlay");

    private final MemoryPlan plan = MemoryPlan.ofHeap(96 << 20);
    private final PortMemory port = new PortMemory(plan, OverloadListener.NONE);

    /** Repeats the step until it returns false, and returns the queues that the alert and the doctor then report. */
    private Set<String> nearlyFullAfter(BooleanSupplier step) {
        CairnMetrics metrics = new Metrics().cairn;
        new QueueMetrics(metrics).register(plan);
        assertThat(metrics.nearlyFullQueues()).isEmpty();
        boolean admitted = true;
        while (admitted) {
            admitted = step.getAsBoolean();
        }
        return metrics.nearlyFullQueues();
    }

    private ConnectionMemory connect(Runnable disconnect) {
        return ConnectionMemory.open(port, null, Runnable::run, check -> {}, disconnect);
    }

    @Test
    void shouldReportThatLongRequestsWait() {
        assertThat(nearlyFullAfter(() -> connect(() -> {}).toReceive().request(1 << 20, () -> {})))
                .containsExactly("requests");
    }

    @Test
    void shouldReportThatLongReadsWait() {
        assertThat(nearlyFullAfter(() -> plan.account(MemoryUse.RESPONSES).tryTake(1 << 20)))
                .containsExactly("responses");
    }

    @Test
    void shouldReportThatIdleConnectionsAreRefused() {
        AtomicBoolean refused = new AtomicBoolean();
        assertThat(nearlyFullAfter(() -> connect(() -> refused.set(true)) != null && !refused.get()))
                .containsExactly("connections");
    }

    @Test
    void shouldReportThatWatchersAreRefused() {
        WatcherAdmission.Share stream = new WatcherAdmission(plan).newShare(null);
        assertThat(nearlyFullAfter(() -> stream.tryTake(100_000))).contains("connections");
    }

    @Test
    void shouldShowSizeAndLimitOfEveryQueue(@TempDir Path directory) throws Exception {
        try (RunningMember member = new RunningMember(directory)) {
            var ignored = KVGrpc.newBlockingStub(member.anonymous())
                    .put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("a"))
                            .build());
            String metrics = member.metrics();
            for (String queue : QUEUES) {
                assertThat(metrics)
                        .contains("cairn_queue_entries{queue=\"" + queue + "\"} ")
                        .containsPattern("cairn_queue_entries_max\\{queue=\"" + queue + "\"} [1-9]");
            }
            for (String queue : WEIGHED) {
                assertThat(metrics)
                        .contains("cairn_queue_bytes{queue=\"" + queue + "\"} ")
                        .containsPattern("cairn_queue_bytes_max\\{queue=\"" + queue + "\"} [1-9]");
            }
            assertThat(metrics)
                    .contains("cairn_queue_entries_max{queue=\"proposals\"} 10000\n")
                    .contains("cairn_slow_readers_dropped_total 0\n")
                    .containsPattern("cairn_lmdb_page_size_bytes [1-9]")
                    .containsPattern("cairn_lmdb_pages [1-9]")
                    .containsPattern("cairn_lmdb_pages_free \\d")
                    .containsPattern("cairn_lmdb_map_size_bytes [1-9]")
                    .containsPattern("cairn_lmdb_readers \\d")
                    .containsPattern("cairn_lmdb_readers_max [1-9]");
        }
    }
}
