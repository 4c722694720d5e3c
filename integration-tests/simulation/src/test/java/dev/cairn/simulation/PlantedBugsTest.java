package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.testing.Seed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
class PlantedBugsTest {
    private static final int SEEDS_MAX = 500;

    /** Where the last search found the effect of a bug that changes few runs. An outdated seed only costs time. */
    private static final Map<PlantedBugs, Long> FIRST_SEEDS = Map.of(
            PlantedBugs.LOG_NOT_TRUNCATED,
            35L,
            PlantedBugs.REPLACED_ENTRY_READ_BACK,
            5L,
            PlantedBugs.JOINS_WHOEVER_ANSWERS,
            6L,
            PlantedBugs.SERVED_DIRECTORY_REPLACED,
            3L,
            PlantedBugs.PASSING_FAULT_IS_FINAL,
            6L,
            PlantedBugs.SOURCE_NOT_VERIFIED,
            11L,
            PlantedBugs.TWIN_EVICTS_MEMBER,
            23L,
            PlantedBugs.JOIN_DELETES_OLD_FILES,
            12L);

    /** The endings of runs without a bug, by scenario and seed. */
    private static final Map<List<Object>, Object> CORRECT = new HashMap<>();

    /**
     * A change of the server can leave a bug without any effect. This notices it much sooner than the search, because
     * few runs are needed until one differs from the correct run in any event.
     */
    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void shouldChangeARun(PlantedBugs planted) {
        assumeSelected(planted);
        Scenario scenario = planted.scenario();
        long first = FIRST_SEEDS.getOrDefault(planted, 1L);
        for (long seed = first; seed < first + SEEDS_MAX; seed++) {
            long same = seed;
            Object ending = ending(seed, planted.bug(), scenario);
            // Like a bug and unlike PlantedBug.NONE, a new instance suppresses the history reports.
            if (ending instanceof String
                    || !ending.equals(CORRECT.computeIfAbsent(
                            List.of(scenario, seed), _ -> scenario.run(same, new PlantedBug(), 1)))) {
                System.out.println(planted + " changes the run of seed " + seed);
                return;
            }
        }
        throw new AssertionError(planted + " changes none of " + SEEDS_MAX + " runs");
    }

    @ParameterizedTest
    @MethodSource("ofOneRun")
    @Tag("long")
    @Tag("simulation")
    void shouldFindTheBugByItsCheck(PlantedBugs planted) {
        search(planted);
    }

    /** Each needs a certain pair of mishaps, and so many seeds. */
    @ParameterizedTest
    @MethodSource("ofMishaps")
    @Tag("long")
    @Tag("simulation")
    void shouldFindTheBugByTheRunWithoutTheFlag(PlantedBugs planted) {
        search(planted);
    }

    static Stream<PlantedBugs> ofOneRun() {
        return Stream.of(PlantedBugs.values()).filter(bug -> bug.scenario() != Scenario.MISHAPS);
    }

    static Stream<PlantedBugs> ofMishaps() {
        return Stream.of(PlantedBugs.values()).filter(bug -> bug.scenario() == Scenario.MISHAPS);
    }

    private static void assumeSelected(PlantedBugs planted) {
        assumeTrue(System.getProperty("cairn.bug", planted.name()).equals(planted.name()), "not selected");
    }

    private static void search(PlantedBugs planted) {
        assumeSelected(planted);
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
    private static @Nullable String run(long seed, PlantedBug bug, Scenario scenario) {
        return ending(seed, bug, scenario) instanceof String failure ? failure : null;
    }

    /** Returns the outcome of the run, or its failure as a line of text. */
    private static Object ending(long seed, PlantedBug bug, Scenario scenario) {
        try {
            return scenario.run(seed, bug, 1);
        } catch (AssertionError | RuntimeException e) {
            return Search.reason(e);
        }
    }
}
