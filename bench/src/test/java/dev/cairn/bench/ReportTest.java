package dev.cairn.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.bench.work.Figure;
import dev.cairn.bench.work.Figures;
import dev.cairn.bench.work.Sample;
import dev.cairn.bench.work.Workload;
import dev.cairn.bench.work.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Ratios are computed per pair, since the state of the machine affects both runs of a pair. */
class ReportTest {
    private static final Workload PUT = Workloads.named("put, 1000 clients").orElseThrow();
    private static final Workload RESTART = Workloads.named("start, empty").orElseThrow();
    private static final Workload KUBERNETES = Workloads.named("Kubernetes").orElseThrow();
    private static final String EVENTS = "at saturation: event p99";
    private static final Workload ORDINARY =
            Workloads.named("Kubernetes, after ten minutes").orElseThrow();
    private static final Figure OVER = new Figure("over 50 ms", "", false);

    private static Sample sample(double perSecond, double p50) {
        return new Sample()
                .add(Figures.THROUGHPUT, perSecond)
                .add(Figures.CPU, 3)
                .add(Figures.P50, p50)
                .add(Figures.STEADY_P99, Double.NaN)
                .add(OVER, 0);
    }

    /** The machine was three times as fast during the last pair. */
    private static Results results() {
        Results results = new Results("a machine");
        results.put(
                PUT.name(),
                new Results.Measurement()
                        .add(sample(200, 0.5), sample(100, 1))
                        .add(sample(220, 0.7), sample(100, 1))
                        .add(sample(450, 0.6), sample(300, 1)));
        return results;
    }

    /** @param values ours and etcd's, for each pair */
    private static Results pairs(Workload workload, String name, String unit, double... values) {
        Figure figure = new Figure(name, unit, false);
        Results.Measurement measurement = new Results.Measurement();
        for (int i = 0; i < values.length; i += 2) {
            measurement.add(new Sample().add(figure, values[i]), new Sample().add(figure, values[i + 1]));
        }
        Results results = new Results("a machine");
        results.put(workload.name(), measurement);
        return results;
    }

    private static String table(Results results) {
        return Table.of(Workloads.all(), results);
    }

    @Test
    void shouldTellMediansAndTheSpreadOfTheRatios() {
        assertThat(table(results()))
                .startsWith("a machine\n")
                .contains(
                        "| **put, 1000 clients** | throughput, 1/s | 220 | 100 | 2.00 (1.50–2.20) | ratio ≥ 2 | met |")
                .contains("|  | CPU for 100k, s | 3 | 3 | 1.00 (1.00–1.00) | ratio ≤ 0.25 | **missed** |")
                .contains("|  | p50, ms | 0.60 | 1 | 0.60 (0.50–0.70) |  |  |")
                .contains("|  | over 50 ms | 0 | 0 | – |  |  |")
                .contains("|  | p99, ms | – | – | – | ratio ≤ 0.7 | not measured |")
                // NaN means that the figure was not measured.
                .doesNotContain("steady")
                // This workload has no results.
                .doesNotContain(RESTART.name());
    }

    @Test
    void shouldShowARunWithoutEtcd() {
        Results results = new Results("alone");
        results.put(PUT.name(), new Results.Measurement().add(sample(200, 0.5), new Sample()));

        assertThat(table(results)).contains("| throughput, 1/s | 200 | – | – | ratio ≥ 2 | not measured |");
    }

    @Test
    void shouldMissATargetForEveryPairByOnePair() {
        assertThat(table(pairs(ORDINARY, "a half: p99", "ms", 1, 10, 1, 10, 5, 10)))
                .contains("| 0.10 (0.10–0.50) | ratio ≤ 0.4 in every pair | **missed** |");
        assertThat(table(pairs(ORDINARY, "a half: p99", "ms", 1, 10, 1, 10, 4, 10)))
                .contains("| 0.10 (0.10–0.40) | ratio ≤ 0.4 in every pair | met |");
    }

    @Test
    void shouldCountThePairsInWhichEtcdHasZero() {
        String slow = "rolling restart: requests over 100 ms";
        assertThat(table(pairs(KUBERNETES, slow, "", 5, 0, 5, 0, 20, 10)))
                .contains("| ∞ (2.00–∞) | ratio ≤ 1 | **missed** |");
        assertThat(table(pairs(KUBERNETES, slow, "", 0, 0))).contains("| 0 | 0 | – | ratio ≤ 1 | met |");
    }

    @Test
    void shouldGiveNoResultIfThePairsDisagreeInDirection(@TempDir Path directory) throws IOException {
        Results mixed = pairs(KUBERNETES, EVENTS, "ms", 1, 10, 7, 10, 40, 10);
        assertThat(table(mixed)).contains("| no result (0.10–4.00) | ratio ≤ 1 | no result |");
        new Report(directory).write(Workloads.all(), mixed);
        assertThat(directory.resolve("kubernetes.svg")).content().doesNotContain(">0.70</text>");
    }

    @Test
    void shouldJudgeATargetOnWhichAllPairsAgree() {
        assertThat(table(pairs(ORDINARY, "a fifth: p50", "ms", 9, 10, 11, 10)))
                .contains("| no result (0.90–1.10) | ratio ≤ 0.8 | **missed** |");
        assertThat(table(pairs(ORDINARY, "a fifth: anonymous memory", "MiB", 9, 10, 11, 10)))
                .contains("| no result (0.90–1.10) | ratio ≤ 1.5 | met |");
    }

    @Test
    void shouldNotLetAFewOfManyPairsSpoilTheResult() {
        // The tables of the sign test give these ranks.
        assertThat(IntStream.of(1, 5, 8, 9, 15, 30).map(Comparison::outliers)).containsExactly(0, 0, 0, 1, 3, 9);
        Results results =
                pairs(KUBERNETES, EVENTS, "ms", 1, 10, 5, 10, 5, 10, 5, 10, 6, 10, 6, 10, 6, 10, 7, 10, 40, 10);
        assertThat(table(results)).contains("| 0.60 (0.50–0.70) | ratio ≤ 1 | met |");
    }

    @Test
    void shouldNameTheWorkloadsThatFailed() {
        Results results = results();
        results.fail(RESTART.name());
        assertThat(table(results)).contains("**Failed**: " + RESTART.name());
    }

    @Test
    void shouldReplaceAnEarlierReport(@TempDir Path directory) throws IOException {
        new Report(directory).write(Workloads.all(), results());
        Results later = pairs(ORDINARY, "a half: p99", "ms", 1, 4);
        new Report(directory).write(Workloads.all(), later);

        JsonObject json = JsonParser.parseString(Files.readString(directory.resolve("results.json")))
                .getAsJsonObject();
        assertThat(json.get("conditions").getAsString()).isEqualTo("a machine");
        assertThat(json.getAsJsonObject("workloads").keySet()).containsExactly(ORDINARY.name());
        assertThat(directory.resolve("table.md")).hasContent(table(later));
        assertThat(directory.resolve("ratios.svg")).content().doesNotContain(PUT.name());
        assertThat(directory.resolve("kubernetes.svg")).content().contains(">a half: p99</text>", ">0.25</text>");
    }

    @Test
    void shouldDrawEachWorkOnce(@TempDir Path directory) throws IOException {
        new Report(directory).write(Workloads.all(), results());
        assertThat(Files.readString(directory.resolve("ratios.svg")))
                .contains(">put, 1000 clients</text>", ">2.00</text>", ">1.00</text>")
                .doesNotContain(RESTART.name());
        assertThat(Files.readString(directory.resolve("latency.svg")))
                .contains(">put, 1000 clients</text>", ">0.60</text>");
    }
}
