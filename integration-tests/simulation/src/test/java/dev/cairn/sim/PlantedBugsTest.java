package dev.cairn.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: the simulator finds the bugs that it was written for.
 *
 * <p>Method: each planted bug is simulated with increasing seeds, most of them with constant elections, until a run
 * fails. {@code -Dcairn.bug=<name> -Dcairn.seed=<seed>} repeats a single run. By default the search begins at the seed
 * that is known to fail. A change of the core or the loops may change that seed; then {@code -Dcairn.bugs.all=true}
 * searches from seed 1 to find the new one.
 */
class PlantedBugsTest {
    private static final int SEEDS_MAX = 5000;

    @ParameterizedTest
    @EnumSource(PlantedBugs.class)
    void shouldFindTheBug(PlantedBugs planted) {
        String only = System.getProperty("cairn.bug");
        if (only != null && !only.equals(planted.name())) {
            return;
        }
        Long given = Long.getLong("cairn.seed");
        long first = given != null ? given : Boolean.getBoolean("cairn.bugs.all") ? 1 : planted.knownSeed();
        long last = given != null ? given : first + SEEDS_MAX;
        for (long seed = first; seed <= last; seed++) {
            String finding = run(seed, planted.bug(), planted.inStorms());
            if (finding != null) {
                System.out.println(planted + ": seed " + seed + ", " + finding);
                return;
            }
        }
        throw new AssertionError(planted + " was not found with seeds " + first + " to " + last);
    }

    /** The seeds that find a bug must succeed without it. */
    @Test
    void shouldFindNothingWhereNothingIs() {
        for (PlantedBugs planted : PlantedBugs.values()) {
            assertThat(run(planted.knownSeed(), PlantedBug.NONE, planted.inStorms()))
                    .as("seed %s without %s", planted.knownSeed(), planted)
                    .isNull();
        }
    }

    /** @return the failure, in one line; null if the run succeeded */
    private static @Nullable String run(long seed, PlantedBug bug, boolean storm) {
        try {
            new Simulation(seed, bug, storm).run(1);
            return null;
        } catch (AssertionError | RuntimeException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            String line = String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
            return line.substring(0, Math.min(160, line.length()));
        }
    }
}
