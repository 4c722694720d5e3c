package dev.cairn.simulation;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** The kinds of run. {@link Search} and {@code SearchTest} run all of them, each with its share of the seeds. */
enum Scenario {
    ANY(4),
    /** Elections occur all the time. */
    STORM(4),
    /** The voters change quickly, while members fall behind and tear their writes. */
    CHANGES(2),
    /** Deposed leaders lead again, and serve followers from their files: see {@link ReturningLeaders}. */
    RETURNS(2),
    /** Members lose their data, and repair themselves. */
    LOSSES(1),
    /** Members have {@code --auto-join}, and their number changes: see {@link JoinFaults}. */
    JOINS(2),
    /** Two faults or slips of an operator occur. */
    MISHAPS(1),
    /** Some members come to hold another history. */
    HISTORIES(1),
    /** Members return after a recovery. */
    RECOVERIES(1);

    /** Each scenario as often as its share says. */
    static final List<Scenario> SHARES = Stream.of(values())
            .flatMap(scenario -> Collections.nCopies(scenario.share, scenario).stream())
            .toList();

    private final int share;

    Scenario(int share) {
        this.share = share;
    }

    /** The scenario that a search runs with this seed. */
    static Scenario of(long seed) {
        return SHARES.get(Math.floorMod(seed, SHARES.size()));
    }

    /** A scenario in which no member loses its data. */
    static Scenario withoutLosses(long seed) {
        return switch (Math.floorMod(seed, 8)) {
            case 0, 4 -> STORM;
            case 6 -> CHANGES;
            case 7 -> RETURNS;
            default -> ANY;
        };
    }

    /**
     * Returns the outcome of one run.
     *
     * @param bug has no effect on histories and recoveries
     * @param rounds how often the faults of a {@link Simulation} begin and end
     * @throws AssertionError if a check fails
     */
    Object run(long seed, PlantedBug bug, int rounds) {
        return switch (this) {
            case ANY, STORM, CHANGES, RETURNS, LOSSES, JOINS -> new Simulation(seed, bug, this).run(rounds);
            case MISHAPS -> MishapRun.compare(seed, bug);
            case HISTORIES -> new DivergenceRun(seed).run();
            case RECOVERIES -> new RecoveryRun(seed).run();
        };
    }
}
