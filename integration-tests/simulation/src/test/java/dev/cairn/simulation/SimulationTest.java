package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.memory.MemoryUse;
import dev.cairn.simulation.plan.ExtraLoad;
import dev.cairn.testing.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: no sequence of faults makes a cluster lose, reorder or invent data, and the cluster works again after the
 * faults have ended.
 *
 * <p>Method: simulated clusters from seeds. {@code -Dcairn.seed=<seed>} repeats one of them,
 * {@code -Dcairn.sim.seconds=<seconds>} simulates new ones for this time.
 */
class SimulationTest {
    private static final int SECONDS = Integer.getInteger("cairn.sim.seconds", 120);

    private static final int FIXED = 12;
    private static final int SEEDS_MAX = 100;

    @Test
    void shouldKeepAllPromisesUnderFaults() {
        Long given = Long.getLong("cairn.seed");
        if (given != null) {
            System.out.println(run(given));
            return;
        }
        List<Simulation.Outcome> outcomes = new ArrayList<>();
        for (long seed = 1; seed <= FIXED; seed++) {
            outcomes.add(run(seed));
        }
        // Few runs have these loads.
        seedsWith(load -> load.large() && load.quotaBytes() != ExtraLoad.NO_QUOTA, 2)
                .forEach(seed -> outcomes.add(run(seed)));
        seedsWith(ExtraLoad::floods, 1).forEach(seed -> outcomes.add(run(seed)));
        seedsWith(ExtraLoad::users, 3).forEach(seed -> outcomes.add(run(seed)));
        // Other faults interrupt the returning leaders in some runs, and any change of the server changes in which.
        for (long seed = FIXED + 1;
                seed <= SEEDS_MAX && outcomes.stream().allMatch(outcome -> outcome.readPastReplaced() == 0);
                seed++) {
            if (Simulation.Scenario.of(seed) == Simulation.Scenario.RETURNS) {
                outcomes.add(run(seed));
            }
        }
        // A simulation without events finds no bugs.
        assertThat(outcomes).anyMatch(outcome -> outcome.unknown() > 0);
        // Neither does one in which many requests have no known outcome.
        assertThat(outcomes.stream().mapToLong(Simulation.Outcome::unknown).sum())
                .isLessThan(outcomes.stream()
                                .mapToLong(Simulation.Outcome::operations)
                                .sum()
                        / 5);
        assertThat(outcomes).anyMatch(outcome -> outcome.terms() > 3);
        assertThat(outcomes).anyMatch(outcome -> outcome.lostMessages() > 100);
        assertThat(outcomes).anyMatch(outcome -> outcome.losses() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.changes() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.snapshots() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.readPastReplaced() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.compactions() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.refusals() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.alarms() > 0);
        assertThat(outcomes).anyMatch(outcome -> outcome.quotaRefusals() > 0);
        assertThat(outcomes).flatMap(Simulation.Outcome::overdrawn).contains(MemoryUse.LOG, MemoryUse.STORE);
        assertThat(outcomes).anyMatch(outcome -> outcome.renewals() > 100);
        assertThat(outcomes).anyMatch(outcome -> outcome.locks() > 1);
        assertThat(outcomes).allMatch(outcome -> outcome.told() > 0);
    }

    /** In this run, clients only write, and the only member is down whenever the alarm could be cleared. */
    @Test
    void shouldComeToRestIfAnAlarmRefusesEveryWrite() {
        assertThat(run(100292378984155L).committed()).isPositive();
    }

    /** In this run, the last voter leads and commits before an append of the removed leader arrives. */
    @Test
    void shouldNotStopTheLastVoterForALateAppend() {
        assertThat(run(8753790360880027017L).changes()).isPositive();
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldKeepAllPromisesWithFreshSeeds() {
        if (Seed.isGiven()) {
            return;
        }
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        Random fresh = new Random(Seed.choose());
        int runs = 0;
        long committed = 0;
        long snapshots = 0;
        long compactions = 0;
        while (System.nanoTime() < end) {
            Simulation.Outcome outcome = run(fresh.nextLong());
            committed += outcome.committed();
            snapshots += outcome.snapshots();
            compactions += outcome.compactions();
            runs++;
        }
        System.out.println("simulated " + runs + " clusters from fresh seeds: " + committed + " entries committed, "
                + snapshots + " snapshots installed, " + compactions + " compactions");
        // A simulation without events finds no bugs.
        assertThat(committed).isGreaterThan(50L * runs);
    }

    @Test
    void shouldFailIfAMemberCannotWrite() {
        PlantedBugs planted = PlantedBugs.FORWARDED_PROPOSAL_IGNORED;
        assertThatThrownBy(() -> new Simulation(1, planted.bug(), planted.scenario()).run(1))
                .hasMessageContainingAll("progress", "a write at");
    }

    @Test
    void shouldDoTheSameForTheSameSeed() {
        for (long seed = 1; seed <= 2; seed++) {
            Simulation.Outcome first = run(seed);
            Simulation.Outcome second = run(seed);
            assertThat(second).as("seed %s", seed).isEqualTo(first);
        }
    }

    private static LongStream seedsWith(Predicate<ExtraLoad> load, int count) {
        return LongStream.iterate(FIXED + 1, seed -> seed + 1)
                .filter(seed -> Simulation.Scenario.of(seed) == Simulation.Scenario.ANY)
                .filter(seed -> load.test(ExtraLoad.draw(seed)))
                .limit(count);
    }

    private static Simulation.Outcome run(long seed) {
        Simulation simulation = new Simulation(seed);
        try {
            return simulation.run();
        } catch (AssertionError | RuntimeException e) {
            throw simulation.explain(e, SimulationTest.class);
        }
    }
}
