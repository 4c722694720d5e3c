package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.memory.MemoryUse;
import dev.cairn.simulation.plan.ExtraLoad;
import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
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
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("cairn.sim.seconds", 120));

    private static final int FIXED = 12;
    private static final int SEEDS_MAX = 100;

    /** A few runs make most of the calls, so fewer runs say too little about the sums. */
    private static final int FRESH_RUNS_LEAST = 300;

    /** About 13 % of the calls have no known outcome. The rest is room for chance. */
    private static final int UNKNOWN_PERCENT_MAX = 20;

    @Test
    void shouldKeepAllPromisesUnderFaults() {
        if (Seed.isGiven()) {
            System.out.println(run(Seed.choose()));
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
            if (Scenario.withoutLosses(seed) == Scenario.RETURNS) {
                outcomes.add(run(seed));
            }
        }
        // A simulation without events finds no bugs.
        assertThat(outcomes).anyMatch(outcome -> outcome.unknown() > 0);
        // Neither does one in which many requests have no known outcome.
        assertThat(unknownPercent(outcomes)).isLessThan(UNKNOWN_PERCENT_MAX);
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
        List<Simulation.Outcome> outcomes = Seed.during(TIME, FRESH_RUNS_LEAST)
                .mapToObj(SimulationTest::run)
                .toList();
        if (Seed.isGiven()) {
            return;
        }
        int runs = outcomes.size();
        long committed = sum(outcomes, Simulation.Outcome::committed);
        long snapshots = sum(outcomes, Simulation.Outcome::snapshots);
        long compactions = sum(outcomes, Simulation.Outcome::compactions);
        System.out.println("simulated " + runs + " clusters from fresh seeds: " + committed + " entries committed, "
                + snapshots + " snapshots installed, " + compactions + " compactions");
        // A simulation without events finds no bugs.
        assertThat(committed).isGreaterThan(150L * runs);
        assertThat(unknownPercent(outcomes)).isLessThan(UNKNOWN_PERCENT_MAX);
    }

    @Test
    void shouldFailIfAMemberCannotWrite() {
        PlantedBugs planted = PlantedBugs.FORWARDED_PROPOSAL_IGNORED;
        assertThatThrownBy(() -> new Simulation(1, planted.bug(), planted.scenario()).run(1))
                .rootCause()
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

    private static long sum(List<Simulation.Outcome> outcomes, ToLongFunction<Simulation.Outcome> figure) {
        return outcomes.stream().mapToLong(figure).sum();
    }

    private static double unknownPercent(List<Simulation.Outcome> outcomes) {
        return 100.0 * sum(outcomes, Simulation.Outcome::unknown) / sum(outcomes, Simulation.Outcome::operations);
    }

    private static LongStream seedsWith(Predicate<ExtraLoad> load, int count) {
        return LongStream.iterate(FIXED + 1, seed -> seed + 1)
                .filter(seed -> Scenario.withoutLosses(seed) == Scenario.ANY)
                .filter(seed -> load.test(ExtraLoad.draw(seed)))
                .limit(count);
    }

    private static Simulation.Outcome run(long seed) {
        return Seed.run(seed, _ -> new Simulation(seed).run());
    }
}
