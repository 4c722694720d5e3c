package dev.cairn.bench;

import dev.cairn.bench.work.Figure;
import dev.cairn.bench.work.Figures;
import dev.cairn.bench.work.Group;
import dev.cairn.bench.work.Target;
import dev.cairn.bench.work.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The directory of a report: all measurements in {@code results.json}, their {@code table.md}, and the plots
 * {@code kubernetes.svg}, {@code ratios.svg} and {@code latency.svg}. Writing replaces an earlier report.
 */
final class Report {
    private static final Figure EVENT_P99 = new Figure("event p99", "ms", false);

    private final Path directory;

    Report(Path directory) {
        this.directory = directory;
    }

    /** @param workloads in the order of the rows */
    void write(List<Workload> workloads, Results results) throws IOException {
        Files.createDirectories(directory);
        results.write(directory.resolve("results.json"));
        Files.writeString(directory.resolve("table.md"), Table.of(workloads, results));
        Plot amounts = new Plot(
                "Cairn compared with etcd 3.7: throughput and CPU (etcd = 1)",
                List.of("throughput (more is better)", "CPU (less is better)"));
        Plot latencies = new Plot(
                "Cairn compared with etcd 3.7: latency (etcd = 1, less is better)",
                List.of("p50", "p99, or that of events", "p99 at a steady rate"));
        for (Workload workload : workloads) {
            results.of(workload.name()).ifPresent(measurement -> {
                amounts.add(
                        workload.name(),
                        List.of(ratio(measurement, Figures.THROUGHPUT), ratio(measurement, Figures.CPU)));
                double p99 = ratio(measurement, Figures.P99);
                latencies.add(
                        workload.name(),
                        List.of(
                                ratio(measurement, Figures.P50),
                                Double.isNaN(p99) ? ratio(measurement, EVENT_P99) : p99,
                                ratio(measurement, Figures.STEADY_P99)));
            });
        }
        Files.writeString(directory.resolve("ratios.svg"), amounts.svg());
        Files.writeString(directory.resolve("latency.svg"), latencies.svg());
        Files.writeString(
                directory.resolve("kubernetes.svg"),
                kubernetes(workloads, results).svg());
    }

    /** The figures of the Kubernetes workloads that have a target for their ratio. */
    private static Plot kubernetes(List<Workload> workloads, Results results) {
        Plot plot = new Plot(
                "Cairn compared with etcd 3.7 under Kubernetes' load (etcd = 1)",
                List.of("more is better", "less is better"));
        for (Workload workload : workloads) {
            Optional<Results.Measurement> measurement = results.of(workload.name());
            if (workload.group() == Group.KUBERNETES && measurement.isPresent()) {
                workload.targets().stream()
                        .filter(Target::ofRatio)
                        .map(Target::figure)
                        .forEach(figure -> {
                            double ratio = ratio(measurement.get(), figure);
                            plot.add(
                                    figure.name(),
                                    figure.moreIsBetter() ? List.of(ratio, Double.NaN) : List.of(Double.NaN, ratio));
                        });
            }
        }
        return plot;
    }

    private static double ratio(Results.Measurement measurement, Figure figure) {
        return Comparison.of(figure, measurement)
                .filter(compared -> !compared.pairsDisagree())
                .map(Comparison::ratio)
                .orElse(Double.NaN);
    }
}
