package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: with {@code --auto-join}, there are never two clusters and no acknowledged write is lost. When the faults end,
 * the listed members vote, and only a few runs need a person for that.
 *
 * <p>Method: simulated clusters with {@link JoinFaults}, with the same options as {@link SimulationTest}.
 */
class JoinsTest {
    /** A quarter of the time of {@link SimulationTest}. */
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("cairn.sim.seconds", 120) / 4);

    private static final int FIXED = 4;

    /** Few runs set a store aside, and each change to the order of events changes which ones. */
    private static final int FIXED_MAX = 40;

    /** Fewer runs say too little about the share that needs a person. */
    private static final int FRESH_RUNS_LEAST = 300;

    @Test
    void shouldKeepOneClusterWhileItsSizeChanges() {
        if (Seed.isGiven()) {
            System.out.println(run(Seed.choose()));
            return;
        }
        List<Simulation.Outcome> outcomes = new ArrayList<>();
        boolean setAside = false;
        for (long seed = 1; seed <= FIXED || !setAside && seed <= FIXED_MAX; seed++) {
            Simulation.Outcome outcome = run(seed);
            outcomes.add(outcome);
            setAside |= outcome.joins().setAside() > 0;
        }
        // A simulation without events finds no bugs.
        assertThat(outcomes).anyMatch(outcome -> outcome.joins().resizes() > 1);
        assertThat(outcomes).anyMatch(outcome -> outcome.joins().setAside() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.operations() - outcome.unknown() > 100);
        assertThat(run(1)).as("a second run of one seed").isEqualTo(outcomes.get(0));
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds() {
        List<Simulation.Outcome> outcomes =
                Seed.during(TIME, FRESH_RUNS_LEAST).mapToObj(JoinsTest::run).toList();
        if (Seed.isGiven()) {
            return;
        }
        Map<Operator.Remedy, Integer> remedies = new TreeMap<>();
        outcomes.stream()
                .flatMap(outcome -> outcome.joins().remedies().stream().distinct())
                .forEach(remedy -> remedies.merge(remedy, 1, Integer::sum));
        long quorumLost =
                outcomes.stream().filter(Simulation.Outcome::quorumLost).count();
        System.out.println("simulated " + outcomes.size() + " clusters: " + quorumLost
                + " lost their quorum, and these needed a person: " + remedies);
        assertThat(outcomes).anyMatch(outcome -> outcome.joins().losses() > 0);
        // About 4 % do. The rest is room for chance.
        assertThat(outcomes)
                .filteredOn(outcome ->
                        outcome.quorumLost() || !outcome.joins().remedies().isEmpty())
                .hasSizeLessThan(outcomes.size() / 8);
    }

    private static Simulation.Outcome run(long seed) {
        return Seed.run(seed, _ -> new Simulation(seed, PlantedBug.NONE, Scenario.JOINS).run(1));
    }
}
