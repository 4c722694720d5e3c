package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.simulation.RecoveryRun.Absence;
import dev.cairn.simulation.RecoveryRun.Outcome;
import dev.cairn.testing.Seed;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: members that return after a recovery stand down, and a drill does not stop the cluster that it has copied.
 *
 * <p>Method: {@link RecoveryRun}, with the same options as {@link SimulationTest}.
 */
class RecoveriesTest {
    private static final int SECONDS = Integer.getInteger("cairn.sim.seconds", 120) / 20;
    private static final int SEEDS_MAX = 200;

    @Test
    void shouldLetExactlyOneSideGoOn() {
        if (Seed.isGiven()) {
            System.out.println(new RecoveryRun(Seed.choose()).run());
            return;
        }
        Set<Outcome> missing = new HashSet<>();
        for (Absence absence : Absence.values()) {
            for (boolean forced : List.of(false, true)) {
                missing.add(new Outcome(absence, forced, absence != Absence.NONE));
            }
        }
        for (long seed = 1; seed <= SEEDS_MAX && !missing.isEmpty(); seed++) {
            missing.remove(new RecoveryRun(seed).run());
        }
        assertThat(missing).isEmpty();
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds() {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(Seed.isGiven() ? 0 : SECONDS);
        Random fresh = new Random(Seed.choose());
        int runs = 0;
        for (; System.nanoTime() < end; runs++) {
            new RecoveryRun(fresh.nextLong()).run();
        }
        System.out.println("simulated " + runs + " recoveries from fresh seeds");
    }
}
