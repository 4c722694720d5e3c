package dev.cairn.bench.work;

/**
 * A measured quantity: the name, unit and direction of a single number that a run yields. Immutable.
 *
 * @param name unique among the figures of a workload
 * @param moreIsBetter whether a target is a minimum or a maximum
 */
public record Figure(String name, String unit, boolean moreIsBetter) {
    /** A figure of which less is better, like most. */
    static Figure of(String name, String unit) {
        return new Figure(name, unit, false);
    }

    /** The same quantity in one part of a workload. */
    Figure in(String part) {
        return new Figure(part + ": " + name, unit, moreIsBetter);
    }
}
