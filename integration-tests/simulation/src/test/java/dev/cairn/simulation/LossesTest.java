package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.simulation.plan.Losses;
import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("cairn.sim.seconds", 120) / 4);

    private static final int FIXED = 12;
    private static final int SEEDS_MAX = 100;
    private static final int ROUNDS = 1;

    /** Fewer runs say too little about the number of repairs. */
    private static final int FRESH_RUNS_LEAST = 60;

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
            if (simulation(seed).mayLoseQuorum()) {
                outcomes.add(run(seed));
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
        List<Simulation.Outcome> outcomes =
                Seed.during(TIME, FRESH_RUNS_LEAST).mapToObj(LossesTest::run).toList();
        if (Seed.isGiven()) {
            return;
        }
        int runs = outcomes.size();
        long losses = outcomes.stream()
                .mapToLong(outcome -> outcome.inflicted().size())
                .sum();
        long replaced =
                outcomes.stream().mapToLong(Simulation.Outcome::replaced).sum();
        System.out.println("simulated " + runs + " clusters: " + losses + " losses, " + replaced + " members replaced");
        assertThat(replaced).isGreaterThan(runs / 2);
    }

    private static Simulation.Outcome run(long seed) {
        return Seed.run(seed, _ -> simulation(seed).run(ROUNDS));
    }

    private static Simulation simulation(long seed) {
        return new Simulation(seed, PlantedBug.NONE, Scenario.LOSSES);
    }
}
