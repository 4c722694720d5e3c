package dev.cairn.admin.diagnosis;

import dev.cairn.loops.NanoClock;
import dev.cairn.loops.SharedResult;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Finding;
import dev.cairn.telemetry.metrics.CairnMetrics;
import dev.cairn.telemetry.metrics.Gauge;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Shows the findings as {@code cairn_findings}. A scrape gets those of the last diagnosis, and starts the next one in
 * the background. So it never waits for a peer, and a member that nobody scrapes does no work. Thread-safe.
 */
public final class FindingGauges {
    /** A little less than the usual scrape interval of 30 s, so that each such scrape renews the findings. */
    private static final Duration PAUSE = Duration.ofSeconds(25);

    private final CairnMetrics metrics;
    private final NanoClock clock;

    /** A series stays at 0 after its finding has ended. Confined to the one diagnosis that runs. */
    private final Map<Gauge, Long> counts = new HashMap<>();

    private volatile long diagnosedNanos;

    private FindingGauges(CairnMetrics metrics, NanoClock clock) {
        this.metrics = metrics;
        this.clock = clock;
        diagnosedNanos = clock.nanos();
    }

    /** @param diagnose must not block */
    public static void register(CairnMetrics metrics, Supplier<CompletionStage<Diagnosis>> diagnose, NanoClock clock) {
        FindingGauges gauges = new FindingGauges(metrics, clock);
        var renewal = new SharedResult<>(() -> diagnose.get().thenAccept(gauges::show), _ -> PAUSE.toNanos(), clock);
        metrics.findingsAgeSeconds.setSupplier(() -> {
            renewal.get();
            return (clock.nanos() - gauges.diagnosedNanos) / 1e9;
        });
    }

    private void show(Diagnosis diagnosis) {
        counts.replaceAll((_, _) -> 0L);
        for (Finding finding : diagnosis.getFindingsList()) {
            String severity = finding.getSeverity().name().toLowerCase(Locale.ROOT);
            counts.merge(metrics.findings.with(finding.getKind(), severity, finding.getRunbook()), 1L, Long::sum);
        }
        counts.forEach(Gauge::set);
        diagnosedNanos = clock.nanos();
    }
}
