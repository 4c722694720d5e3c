package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.testing.Seed;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: the simulator finds the bugs that it was written for.
 *
 * <p>Method: each planted bug is simulated with increasing seeds, most of them with constant elections, until the check
 * that is meant for it fails. Other failures do not count, and the same seed must succeed without the bug.
 *
 * <p>{@code -Dcairn.bug=<name> -Dcairn.seed=<seed>} repeats a single run. By default the search begins at the seed
 * that is known to fail. A change of the core or the loops may change that seed; then {@code -Dcairn.bugs.all=true}
 * searches from seed 1 to find the new one.
 */
class PlantedBugsTest {
    private static final int SEEDS_MAX = 5000;

    @ParameterizedTest
    @EnumSource(PlantedBugs.class)
    void shouldFindTheBugByItsCheck(PlantedBugs planted) {
        assumeTrue(System.getProperty("cairn.bug", planted.name()).equals(planted.name()), "not selected");
        long first = Seed.isGiven() ? Seed.choose() : Boolean.getBoolean("cairn.bugs.all") ? 1 : planted.knownSeed();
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
            new Simulation(seed, bug, scenario).run(1);
            return null;
        } catch (AssertionError | RuntimeException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String line = String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
            return line.substring(0, Math.min(160, line.length()));
        }
    }
}
