package dev.cairn.bench;

import dev.cairn.bench.work.Figure;
import dev.cairn.bench.work.Target;
import dev.cairn.bench.work.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats results as one Markdown table, with a row for each figure of each workload. Stateless. */
final class Table {
    private Table() {}

    /** @param workloads in the order of the rows; workloads without results are omitted */
    static String of(List<Workload> workloads, Results results) {
        StringBuilder table = new StringBuilder(results.conditions()).append("\n\n");
        if (!results.failed().isEmpty()) {
            table.append("**Failed**: ")
                    .append(String.join("; ", results.failed()))
                    .append(".\n\n");
        }
        table.append("Values are medians. A ratio is the median of the ratios of the pairs, with its 95 %")
                .append(" confidence interval, or with the extremes of fewer than nine pairs.")
                .append(" A range that includes 1 gives no result.\n\n")
                .append("| workload | figure | Cairn | etcd | Cairn / etcd | target | |\n")
                .append("|---|---|--:|--:|---|---|---|\n");
        for (Workload workload : workloads) {
            results.of(workload.name()).ifPresent(measurement -> rows(table, workload, measurement));
        }
        return table.toString();
    }

    /** A figure with a target has a row even if it was not measured. */
    private static void rows(StringBuilder table, Workload workload, Results.Measurement measurement) {
        List<Figure> figures = Stream.concat(
                        measurement.figures().stream(),
                        workload.targets().stream().map(Target::figure))
                .distinct()
                .toList();
        String name = "**" + workload.name() + "**";
        for (Figure figure : figures) {
            Optional<Comparison> compared = Comparison.of(figure, measurement);
            List<Target> targets = workload.targets().stream()
                    .filter(target -> target.figure().equals(figure))
                    .toList();
            List<String> cells = new ArrayList<>(List.of(name, label(figure)));
            cells.add(number(compared.map(Comparison::ours).orElse(Double.NaN)));
            cells.add(number(compared.map(Comparison::etcd).orElse(Double.NaN)));
            cells.add(compared.map(Comparison::ratioWithSpread).orElse("–"));
            cells.add(targets.stream()
                    .map(target -> (target.ofRatio() ? "ratio " : "") + target.limit())
                    .collect(Collectors.joining(", ")));
            cells.add(targets.stream()
                    .map(target -> compared.map(medians -> verdict(target, medians, measurement))
                            .orElse("not measured"))
                    .collect(Collectors.joining(", ")));
            table.append("| ").append(String.join(" | ", cells)).append(" |\n");
            name = "";
        }
    }

    private static String verdict(Target target, Comparison medians, Results.Measurement measurement) {
        if (target.ofRatio() && Double.isNaN(medians.etcd())) {
            return "not measured";
        }
        String figure = target.figure().name();
        boolean allMet = measurement.pairs().stream()
                .filter(pair -> pair.ours().containsKey(figure))
                .allMatch(pair -> target.met(pair.ours(figure), pair.ratio(figure)));
        boolean isWithinRange = target.met(medians.ours(), medians.from()) != target.met(medians.ours(), medians.to());
        if (target.ofRatio() && !target.everyPair() && medians.pairsDisagree() && isWithinRange) {
            return "no result";
        }
        boolean met = target.everyPair() ? allMet : target.met(medians.ours(), medians.ratio());
        return met ? "met" : "**missed**";
    }

    private static String label(Figure figure) {
        return figure.unit().isEmpty() ? figure.name() : figure.name() + ", " + figure.unit();
    }

    static String number(double value) {
        if (Double.isNaN(value)) {
            return "–";
        }
        double size = Math.abs(value);
        boolean whole = size >= 100 || value == Math.rint(value);
        return String.format(Locale.ROOT, whole ? "%,.0f" : size < 10 ? "%.2f" : "%.1f", value);
    }
}
