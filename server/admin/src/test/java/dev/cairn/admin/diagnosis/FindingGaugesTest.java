package dev.cairn.admin.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.Finding.Severity;
import dev.cairn.telemetry.metrics.Metrics;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FindingGaugesTest {
    private static final String NOSPACE = "cairn_findings{kind=\"nospace\",severity=\"critical\",runbook=\"nospace\"} ";

    private final Metrics metrics = new Metrics();
    private final List<CompletableFuture<Diagnosis>> asked = new ArrayList<>();
    private long nanos;

    @Test
    void shouldDiagnoseOnlyWhenScrapedAndNeverLetAScrapeWait() {
        FindingGauges.register(
                metrics.cairn,
                () -> {
                    asked.add(new CompletableFuture<>());
                    return asked.getLast();
                },
                () -> nanos);
        assertThat(asked).isEmpty();
        assertThat(metrics.render()).doesNotContain(NOSPACE);
        asked.getLast()
                .complete(Diagnosis.newBuilder()
                        .addFindings(FindingKind.NOSPACE.finding(Severity.CRITICAL, "full"))
                        .build());
        assertThat(metrics.render()).contains(NOSPACE + "1\n");
        assertThat(asked).hasSize(1);

        nanos += TimeUnit.SECONDS.toNanos(30);
        assertThat(metrics.render()).contains(NOSPACE + "1\n", "cairn_findings_age_seconds 30\n");
        asked.getLast().completeExceptionally(new IllegalStateException());
        nanos += TimeUnit.SECONDS.toNanos(30);
        assertThat(metrics.render()).contains(NOSPACE + "1\n", "cairn_findings_age_seconds 60\n");
        asked.getLast().complete(Diagnosis.getDefaultInstance());
        assertThat(metrics.render()).contains(NOSPACE + "0\n");
    }
}
