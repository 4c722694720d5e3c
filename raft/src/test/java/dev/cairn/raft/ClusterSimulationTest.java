package dev.cairn.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Goal: no sequence of faults makes the state of a group inconsistent, and the group works again after the faults end.
 *
 * <p>Method: simulated groups with different seeds. {@code -Dcairn.seed=<seed>} runs one of them again,
 * {@code -Dcairn.raft.seeds=<count>} sets their number, {@code -Dcairn.raft.events=<count>} sets their length.
 */
class ClusterSimulationTest {
    private static final int SEEDS = Integer.getInteger("cairn.raft.seeds", 400);
    private static final int EVENTS = Integer.getInteger("cairn.raft.events", 2_000);

    /** Seeds that have found errors. */
    private static final List<Long> FOUND = List.of(100L, 1151L, 1172L, 21914L, -4210041756711948015L);

    @Test
    void shouldKeepRaftsInvariantsUnderFaults() {
        if (Seed.isGiven()) {
            run(Seed.choose());
            return;
        }
        FOUND.forEach(ClusterSimulationTest::run);
        // Half of the seeds are the same in every run, the other half depend on cairn.seeds.
        for (long seed = 1; seed <= SEEDS / 2; seed++) {
            run(seed);
        }
        long committed =
                Seed.of(List.of(), SEEDS / 2).map(ClusterSimulationTest::run).sum();
        // A simulation in which nothing is committed finds no errors.
        assertThat(committed).isGreaterThan(SEEDS);
    }

    @Test
    void shouldBehaveIdenticallyForTheSameSeed() {
        for (long seed = 1; seed <= 20; seed++) {
            ClusterSimulation first = new ClusterSimulation(seed).digesting();
            first.run(EVENTS / 3);
            ClusterSimulation second = new ClusterSimulation(seed).digesting();
            second.run(EVENTS / 3);
            assertThat(second.trace()).as("trace of seed %s", seed).isEqualTo(first.trace());
            assertThat(second.traceDigest()).as("digest of seed %s", seed).isEqualTo(first.traceDigest());
        }
    }

    private static long run(long seed) {
        ClusterSimulation simulation = new ClusterSimulation(seed);
        try {
            simulation.run(EVENTS);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(
                    simulation + " failed; the end of what happened:\n" + simulation.trace()
                            + "run again: ./mvnw test -pl raft -Dtest=ClusterSimulationTest -Dcairn.seed="
                            + seed
                            + " -Dcairn.raft.events=" + EVENTS,
                    e);
        }
        return simulation.committedIndex();
    }
}
