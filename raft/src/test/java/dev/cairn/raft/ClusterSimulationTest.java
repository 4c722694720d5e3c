package dev.cairn.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Goal: no sequence of faults makes the state of a group inconsistent, and the group works again after the faults end.
 *
 * <p>Method: simulated groups with different seeds. {@code -Dcairn.raft.seed=<seed>} runs one of them again,
 * {@code -Dcairn.raft.seeds=<count>} sets their number, {@code -Dcairn.raft.events=<count>} sets their length.
 */
class ClusterSimulationTest {
    private static final int SEEDS = Integer.getInteger("cairn.raft.seeds", 400);
    private static final int EVENTS = Integer.getInteger("cairn.raft.events", 2_000);

    /** Seeds that have found errors. */
    private static final long[] FOUND = {100, 1151, 1172, 21914, -4210041756711948015L};

    @Test
    void shouldKeepRaftsInvariantsUnderFaults() {
        Long given = Long.getLong("cairn.raft.seed");
        if (given != null) {
            run(given);
            return;
        }
        for (long seed : FOUND) {
            run(seed);
        }
        // Half of the seeds are the same in every run, the other half are new.
        for (long seed = 1; seed <= SEEDS / 2; seed++) {
            run(seed);
        }
        Random fresh = new Random();
        long committed = 0;
        for (int i = 0; i < SEEDS / 2; i++) {
            committed += run(fresh.nextLong());
        }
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
                            + "run again: ./mvnw test -pl raft -Dtest=ClusterSimulationTest -Dcairn.raft.seed="
                            + seed
                            + " -Dcairn.raft.events=" + EVENTS,
                    e);
        }
        return simulation.committedIndex();
    }
}
