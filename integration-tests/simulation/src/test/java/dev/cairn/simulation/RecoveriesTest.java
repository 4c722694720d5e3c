package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.simulation.RecoveryRun.Absence;
import dev.cairn.simulation.RecoveryRun.Outcome;
import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: members that return after a recovery stand down, and a drill does not stop the cluster that it has copied.
 *
 * <p>Method: {@link RecoveryRun}, with the same options as {@link SimulationTest}.
 */
class RecoveriesTest {
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("cairn.sim.seconds", 120) / 20);
    private static final int SEEDS_MAX = 200;

    @Test
    void shouldLetExactlyOneSideGoOn() {
        if (Seed.isGiven()) {
            System.out.println(run(Seed.choose()));
            return;
        }
        Set<Outcome> missing = new HashSet<>();
        for (Absence absence : Absence.values()) {
            for (boolean forced : List.of(false, true)) {
                missing.add(new Outcome(absence, forced, absence != Absence.NONE));
            }
        }
        for (long seed = 1; seed <= SEEDS_MAX && !missing.isEmpty(); seed++) {
            missing.remove(run(seed));
        }
        assertThat(missing).isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds() {
        List<Outcome> outcomes =
                Seed.during(TIME, 1).mapToObj(RecoveriesTest::run).toList();
        System.out.println("simulated " + outcomes.size() + " recoveries from fresh seeds");
    }

    private static Outcome run(long seed) {
        return Seed.run(seed, _ -> new RecoveryRun(seed).run());
    }
}
