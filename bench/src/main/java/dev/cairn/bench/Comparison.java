package dev.cairn.bench;

import dev.cairn.bench.work.Figure;
import dev.cairn.bench.work.Quantiles;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Compares one figure of one workload between the two servers. If etcd's value is missing or both are zero, the
 * ratio is {@link Double#NaN}; if only etcd's is zero, it is infinite. Immutable.
 *
 * @param ours the median of our server's values
 * @param etcd the median of etcd's values
 * @param ratio the median of the ratios per pair; the two runs of a pair follow each other, so the state of the machine
 *     affects both
 * @param from the lower end of the confidence interval of that median; see {@link #outliers}
 * @param to its upper end
 */
record Comparison(double ours, double etcd, double ratio, double from, double to) {
    /** Returns empty if no run of our server has the figure. */
    static Optional<Comparison> of(Figure figure, Results.Measurement measurement) {
        String name = figure.name();
        List<Results.Pair> pairs = measurement.pairs().stream()
                .filter(pair -> pair.ours().containsKey(name))
                .toList();
        if (pairs.isEmpty()) {
            return Optional.empty();
        }
        double[] ours = pairs.stream().mapToDouble(pair -> pair.ours(name)).toArray();
        double[] etcd = pairs.stream().mapToDouble(pair -> pair.etcd(name)).toArray();
        double[] ratios = pairs.stream()
                .mapToDouble(pair -> pair.ratio(name))
                .filter(ratio -> !Double.isNaN(ratio))
                // Pairs whose ratios are both shown as 1.00 do not disagree.
                .map(ratio -> Math.abs(ratio - 1) < 0.005 ? 1 : ratio)
                .sorted()
                .toArray();
        boolean none = ratios.length == 0;
        return Optional.of(new Comparison(
                Quantiles.median(ours),
                Quantiles.median(etcd),
                none ? Double.NaN : Quantiles.median(ratios),
                none ? Double.NaN : ratios[outliers(ratios.length)],
                none ? Double.NaN : ratios[ratios.length - 1 - outliers(ratios.length)]));
    }

    /**
     * How many ratios can be left out at each end, so that the rest still includes the true median with a probability
     * of 95 %, whatever their distribution. Up to eight pairs that is none, so the interval has their extremes.
     */
    static int outliers(int pairs) {
        int left = 0;
        double exactly = Math.pow(0.5, pairs);
        for (double atMost = exactly; atMost <= 0.025; atMost += exactly) {
            exactly = exactly * (pairs - left) / (left + 1);
            left++;
        }
        return Math.max(0, left - 1);
    }

    boolean hasRatio() {
        return !Double.isNaN(ratio);
    }

    /** Whether one end of the interval favours our server and the other favours etcd. The median is then no result. */
    boolean pairsDisagree() {
        return from < 1 && to > 1;
    }

    /** Formatted like {@code 2.31 (2.20–2.45)} or {@code no result (0.80–1.10)}. */
    String ratioWithSpread() {
        if (!hasRatio()) {
            return "–";
        }
        return (pairsDisagree() ? "no result" : text(ratio)) + " (" + text(from) + "–" + text(to) + ")";
    }

    private static String text(double ratio) {
        return Double.isInfinite(ratio) ? "∞" : String.format(Locale.ROOT, "%.2f", ratio);
    }
}
