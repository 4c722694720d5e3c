package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.simulation.plan.Losses;
import dev.cairn.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: no acknowledged write is lost when disks are emptied, restored or damaged, and the cluster is whole again
 * wherever a quorum of healthy members has remained.
 *
 * <p>Method: simulated clusters with {@link Losses}, with the same options as {@link SimulationTest}.
 */
class LossesTest {
    /** A quarter of the time of {@link SimulationTest}. */
    private static final int SECONDS = Integer.getInteger("cairn.sim.seconds", 120) / 4;

    private static final int FIXED = 12;
    private static final int SEEDS_MAX = 100;
    private static final int ROUNDS = 1;

    @Test
    void shouldKeepAllWritesAndRepairAllMembers() {
        if (Seed.isGiven()) {
            System.out.println(run(Seed.choose()));
            return;
        }
        List<Simulation.Outcome> outcomes = new ArrayList<>();
        for (long seed = 1; seed <= FIXED; seed++) {
            outcomes.add(run(seed));
        }
        // Few runs lose their quorum, and any change of the server changes which. Only some plans allow it at all.
        for (long seed = FIXED + 1;
                seed <= SEEDS_MAX && outcomes.stream().noneMatch(Simulation.Outcome::quorumLost);
                seed++) {
            Simulation simulation = simulation(seed);
            if (simulation.mayLoseQuorum()) {
                outcomes.add(run(simulation));
            }
        }
        assertThat(outcomes).flatMap(Simulation.Outcome::inflicted).contains(DiskFaults.Kind.values());
        assertThat(outcomes).anyMatch(outcome -> outcome.replaced() > 1);
        assertThat(outcomes).anyMatch(outcome -> outcome.replaced() > 0 && outcome.snapshots() > 0);
        assertThat(outcomes).anyMatch(Simulation.Outcome::quorumLost);
        assertThat(run(1)).as("a second run of one seed").isEqualTo(outcomes.get(0));
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds() {
        if (Seed.isGiven()) {
            return;
        }
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        Random fresh = new Random(Seed.choose());
        int runs = 0;
        long losses = 0;
        long replaced = 0;
        while (System.nanoTime() < end) {
            Simulation.Outcome outcome = run(fresh.nextLong());
            losses += outcome.inflicted().size();
            replaced += outcome.replaced();
            runs++;
        }
        System.out.println("simulated " + runs + " clusters: " + losses + " losses, " + replaced + " members replaced");
        assertThat(replaced).isGreaterThan(runs / 2);
    }

    private static Simulation.Outcome run(long seed) {
        return run(simulation(seed));
    }

    private static Simulation simulation(long seed) {
        return new Simulation(seed, PlantedBug.NONE, Simulation.Scenario.LOSSES);
    }

    private static Simulation.Outcome run(Simulation simulation) {
        try {
            return simulation.run(ROUNDS);
        } catch (AssertionError | RuntimeException e) {
            throw simulation.explain(e, LossesTest.class);
        }
    }
}
