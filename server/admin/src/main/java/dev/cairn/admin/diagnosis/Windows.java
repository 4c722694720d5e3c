package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Window;
import dev.cairn.telemetry.metrics.Distribution;
import dev.cairn.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What a member has done in the last ten seconds, the last minute and the last ten minutes. Each window may be up to
 * one {@link #TICK} longer. Thread-safe.
 */
final class Windows {
    static final Duration TICK = Duration.ofSeconds(5);
    static final Duration PULSE = Duration.ofMillis(100);

    static final int SHORT_SECONDS = 10;
    static final int MINUTE_SECONDS = 60;
    static final int LONG_SECONDS = 600;

    /** The shortest delay that counts as a pause. Shorter delays occur on any busy machine. */
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(300);

    private record Totals(
            Distribution reads,
            Distribution writes,
            Distribution others,
            Map<String, Long> failures,
            Map<String, Long> rejections,
            Map<String, Long> costlyCalls,
            Distribution syncs,
            Distribution commits,
            long failedProposals,
            long pausedNanos,
            long bytes,
            long expiredLeases) {}

    private final Metrics metrics;
    private final ClientTable clients;
    private final Map<Integer, Lookback<Totals>> pasts = new TreeMap<>();
    private final AtomicLong pausedNanos = new AtomicLong();

    // Confined to the thread of the pulse.
    private boolean pulsing;
    private long pulseNanos;

    Windows(Metrics metrics, ClientTable clients) {
        this.metrics = metrics;
        this.clients = clients;
        Totals first = totals();
        for (int seconds : List.of(SHORT_SECONDS, MINUTE_SECONDS, LONG_SECONDS)) {
            pasts.put(seconds, new Lookback<>(seconds / (int) TICK.toSeconds(), first));
        }
    }

    /**
     * Call this every {@link #PULSE}, on a thread that waits for nothing else. A late call then means that the whole
     * process was paused.
     */
    void pulse(long nowNanos) {
        long late = nowNanos - pulseNanos - PULSE.toNanos();
        if (pulsing && late >= PAUSE_NANOS_MIN) {
            pausedNanos.addAndGet(late);
        }
        pulsing = true;
        pulseNanos = nowNanos;
    }

    void tick() {
        Totals now = totals();
        pasts.values().forEach(past -> past.add(now));
    }

    private Totals totals() {
        return new Totals(
                clients.readSeconds.distribution(),
                clients.writeSeconds.distribution(),
                clients.otherSeconds.distribution(),
                clients.failures.totals(),
                clients.rejections.totals(),
                clients.costlyCalls.totals(),
                metrics.disk.walFsyncDurationSeconds.distribution(),
                metrics.disk.backendCommitDurationSeconds.distribution(),
                metrics.server.proposalsFailedTotal.value(),
                pausedNanos.get(),
                (long) metrics.mvcc.dbTotalSizeInUseInBytes.value(),
                metrics.server.leaseExpiredTotal.value());
    }

    List<Window> report() {
        return pasts.entrySet().stream()
                .map(past -> since(past.getValue().oldest(), past.getKey()))
                .toList();
    }

    private Window since(Totals before, int seconds) {
        Totals now = totals();
        Distribution syncs = now.syncs().since(before.syncs());
        return Window.newBuilder()
                .setSeconds(seconds)
                .setReads(MetricSamples.latency(now.reads().since(before.reads())))
                .setWrites(MetricSamples.latency(now.writes().since(before.writes())))
                .setOthers(MetricSamples.latency(now.others().since(before.others())))
                .addAllFailures(clients.failures.since(before.failures()))
                .addAllRejections(clients.rejections.since(before.rejections()))
                .addAllCostlyCalls(clients.costlyCalls.since(before.costlyCalls()))
                .setSyncs(MetricSamples.latency(syncs))
                .setLongestSyncMicros(Math.round(1e6 * syncs.quantile(1)))
                .setCommits(MetricSamples.latency(now.commits().since(before.commits())))
                .setFailedProposals(now.failedProposals() - before.failedProposals())
                .setPausedMillis(TimeUnit.NANOSECONDS.toMillis(now.pausedNanos() - before.pausedNanos()))
                .setGrowthBytes(now.bytes() - before.bytes())
                .setExpiredLeases(now.expiredLeases() - before.expiredLeases())
                .build();
    }
}
