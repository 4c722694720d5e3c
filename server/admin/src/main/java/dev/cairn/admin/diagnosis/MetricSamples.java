package dev.cairn.admin.diagnosis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.proto.cairnpb.Footprint;
import dev.cairn.proto.cairnpb.Latency;
import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.proto.cairnpb.TimelineRequest;
import dev.cairn.telemetry.metrics.Distribution;
import dev.cairn.telemetry.metrics.Metrics;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The rates, latencies, errors and sizes of the last hour. One thread observes; any thread reads. Samples end at
 * multiples of {@link #INTERVAL} on the wall clock, so that those of all members line up.
 */
public final class MetricSamples {
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final long SAMPLES_MAX = Duration.ofHours(1).dividedBy(INTERVAL);

    /** ZGC and Shenandoah also report their cycles, during which the process runs. */
    private final List<GarbageCollectorMXBean> pauses = ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .toList();

    private final Metrics metrics;
    private final ClientTable clients;

    @GuardedBy("samples")
    private final Deque<Sample> samples = new ArrayDeque<>();

    // Confined to the thread that observes.
    private Totals last;
    private boolean leaderless;

    private record Totals(
            long wallMillis,
            long nanos,
            long changes,
            long errors,
            long collections,
            long collectionMillis,
            Distribution writes,
            Distribution reads,
            Distribution syncs) {}

    MetricSamples(Metrics metrics, ClientTable clients, long wallMillis, long nowNanos) {
        this.metrics = metrics;
        this.clients = clients;
        last = totals(wallMillis, nowNanos);
    }

    private Totals totals(long wallMillis, long nowNanos) {
        return new Totals(
                wallMillis,
                nowNanos,
                metrics.mvcc.putTotal.value() + metrics.mvcc.deleteTotal.value(),
                clients.errors.sum(),
                pauses.stream()
                        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                        .sum(),
                pauses.stream()
                        .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                        .sum(),
                clients.writeSeconds.distribution(),
                clients.readSeconds.distribution(),
                metrics.disk.walFsyncDurationSeconds.distribution());
    }

    /** Call several times a second. */
    void observe(boolean hasLeader, long wallMillis, long nowNanos) {
        leaderless |= !hasLeader;
        if (wallMillis / INTERVAL.toMillis() == last.wallMillis() / INTERVAL.toMillis()) {
            return;
        }
        Totals now = totals(wallMillis, nowNanos);
        Distribution writes = now.writes().since(last.writes());
        Distribution reads = now.reads().since(last.reads());
        Distribution syncs = now.syncs().since(last.syncs());
        Sample sample = Sample.newBuilder()
                .setEndMillis(wallMillis)
                .setMillis(Math.max(1, TimeUnit.NANOSECONDS.toMillis(nowNanos - last.nanos())))
                .setWrites(now.changes() - last.changes())
                .setReads(reads.count())
                .setWriteMicros(micros(writes.mean()))
                .setReadMicros(micros(reads.mean()))
                .setSyncMicros(micros(syncs.mean()))
                .setWriteLatency(latency(writes))
                .setReadLatency(latency(reads))
                .setSyncLatency(latency(syncs))
                .setErrors(now.errors() - last.errors())
                .setLeaderless(leaderless)
                .setFootprint(footprint(now))
                .build();
        last = now;
        leaderless = false;
        synchronized (samples) {
            if (samples.size() == SAMPLES_MAX) {
                samples.removeFirst();
            }
            samples.addLast(sample);
        }
    }

    private Footprint footprint(Totals now) {
        Runtime runtime = Runtime.getRuntime();
        long committed = runtime.totalMemory();
        return Footprint.newBuilder()
                .setHeapBytes(committed - runtime.freeMemory())
                .setHeapCommittedBytes(committed)
                .setCollections(now.collections() - last.collections())
                .setCollectionMillis(now.collectionMillis() - last.collectionMillis())
                .setDbBytes((long) metrics.mvcc.dbTotalSizeInBytes.value())
                .setDbBytesInUse((long) metrics.mvcc.dbTotalSizeInUseInBytes.value())
                .build();
    }

    static Latency latency(Distribution seconds) {
        return Latency.newBuilder()
                .setCount(seconds.count())
                .setP50Micros(micros(seconds.quantile(0.5)))
                .setP99Micros(micros(seconds.quantile(0.99)))
                .build();
    }

    private static long micros(double seconds) {
        return Math.round(1e6 * seconds);
    }

    /** The samples within the period that the request asks for. */
    public static List<Sample> select(List<Sample> samples, TimelineRequest request) {
        long nowMillis = System.currentTimeMillis();
        return samples.stream()
                .filter(sample ->
                        request.getLastMillis() <= 0 || nowMillis - sample.getEndMillis() <= request.getLastMillis())
                .toList();
    }

    /** The oldest first. */
    public List<Sample> samples() {
        synchronized (samples) {
            return List.copyOf(samples);
        }
    }
}
