package dev.cairn.bench.work;

import java.util.Locale;

/**
 * A target for a figure. Immutable.
 *
 * @param ofRatio whether the target applies to the ratio of our value to etcd's, or to our value alone
 * @param stretch a more ambitious target; {@link Double#NaN} if there is none
 * @param everyPair whether each pair must meet the target, instead of the median
 */
public record Target(Figure figure, boolean ofRatio, double bound, double stretch, boolean everyPair) {
    static Target ratio(Figure figure, double bound) {
        return new Target(figure, true, bound, Double.NaN, false);
    }

    static Target ours(Figure figure, double bound) {
        return new Target(figure, false, bound, Double.NaN, false);
    }

    Target stretchedTo(double further) {
        return new Target(figure, ofRatio, bound, further, everyPair);
    }

    Target inEveryPair() {
        return new Target(figure, ofRatio, bound, stretch, true);
    }

    /** @param ours our server's value; zero meets every upper bound, also where etcd's is zero too */
    public boolean met(double ours, double ratio) {
        double shown = ofRatio ? ratio : ours;
        return figure.moreIsBetter() ? shown >= bound : shown <= bound || ours == 0;
    }

    /** Formatted like {@code throughput ≥ 2}. */
    public String text() {
        return figure.name() + " " + limit();
    }

    /** The text without the name of the figure. */
    public String limit() {
        return (figure.moreIsBetter() ? "≥ " : "≤ ")
                + number(bound)
                + (ofRatio || figure.unit().isEmpty() ? "" : " " + figure.unit())
                + (Double.isNaN(stretch) ? "" : " (stretch " + number(stretch) + ")")
                + (everyPair ? " in every pair" : "");
    }

    private static String number(double value) {
        return value == Math.rint(value)
                ? String.format(Locale.ROOT, "%.0f", value)
                : String.format(Locale.ROOT, "%.2f", value).replaceAll("0+$", "");
    }
}
