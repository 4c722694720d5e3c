package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.testing.Seed;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: the simulator finds the bugs that it was written for.
 *
 * <p>Method: each planted bug is simulated with increasing seeds, most of them with constant elections, until the check
 * that is meant for it fails. Other failures do not count, and the same seed must succeed without the bug.
 *
 * <p>No seed is known in advance, so the test does not depend on the order of events.
 * {@code -Dcairn.bug=<name> -Dcairn.seed=<seed>} repeats a single run.
 */
@Tag("long")
@Tag("simulation")
class PlantedBugsTest {
    private static final int SEEDS_MAX = 500;

    @ParameterizedTest
    @MethodSource("ofOneRun")
    void shouldFindTheBugByItsCheck(PlantedBugs planted) {
        search(planted);
    }

    /** Each needs a certain pair of mishaps, and so many seeds. */
    @ParameterizedTest
    @MethodSource("ofMishaps")
    void shouldFindTheBugByTheRunWithoutTheFlag(PlantedBugs planted) {
        search(planted);
    }

    static Stream<PlantedBugs> ofOneRun() {
        return Stream.of(PlantedBugs.values()).filter(bug -> bug.scenario() != Simulation.Scenario.MISHAPS);
    }

    static Stream<PlantedBugs> ofMishaps() {
        return Stream.of(PlantedBugs.values()).filter(bug -> bug.scenario() == Simulation.Scenario.MISHAPS);
    }

    private static void search(PlantedBugs planted) {
        assumeTrue(System.getProperty("cairn.bug", planted.name()).equals(planted.name()), "not selected");
        long first = Seed.isGiven() ? Seed.choose() : 1;
        long last = Seed.isGiven() ? first : first + SEEDS_MAX;
        String other = "none";
        for (long seed = first; seed <= last; seed++) {
            String failure = run(seed, planted.bug(), planted.scenario());
            if (failure != null && planted.isFoundBy(failure)) {
                System.out.println(planted + ": seed " + seed + ", " + failure);
                assertThat(run(seed, PlantedBug.NONE, planted.scenario()))
                        .as("seed %s without the bug", seed)
                        .isNull();
                return;
            }
            other = failure == null ? other : failure;
        }
        throw new AssertionError(
                planted + " was not found with seeds " + first + " to " + last + "; last other failure: " + other);
    }

    /** @return the failure, in one line; null if the run succeeded */
    private static @Nullable String run(long seed, PlantedBug bug, Simulation.Scenario scenario) {
        try {
            Search.run(seed, bug, scenario, 1);
            return null;
        } catch (AssertionError | RuntimeException e) {
            return Search.reason(e);
        }
    }
}
