package dev.cairn.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.raft.ClusterSimulation.Pace;
import dev.cairn.testing.Seed;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: no sequence of faults makes the state of a group inconsistent, and the group works again after the faults end.
 *
 * <p>Method: simulated groups with different seeds. {@code -Dcairn.seed=<seed>} runs one of them again,
 * {@code -Dcairn.raft.seeds=<count>} sets their number, {@code -Dcairn.raft.events=<count>} sets their length.
 */
class ClusterSimulationTest {
    private static final int SEEDS = Integer.getInteger("cairn.raft.seeds", 400);
    private static final int EVENTS = Integer.getInteger("cairn.raft.events", 2_000);

    /** A bug that needs several faults in a certain order shows in one of some thousand runs. */
    private static final int SEARCH_SEEDS = 50_000;

    /** Seeds that have found errors. */
    private static final List<Long> FOUND = List.of(100L, 1151L, 1172L, 21914L, -4210041756711948015L);

    @ParameterizedTest
    @EnumSource
    void shouldKeepRaftsInvariantsUnderFaults(Pace pace) {
        List<Long> fixed = Stream.concat(
                        FOUND.stream(), LongStream.rangeClosed(1, SEEDS / 2).boxed())
                .toList();
        Seed.of(fixed, 0).forEach(seed -> run(seed, pace));
    }

    /** This half of the seeds depends on {@code cairn.seeds}. */
    @ParameterizedTest
    @EnumSource
    @Tag("generated")
    void shouldDoSoWithDrawnSeeds(Pace pace) {
        long committed =
                Seed.of(List.of(), SEEDS / 2).map(seed -> run(seed, pace)).sum();
        if (Seed.isGiven()) {
            return;
        }
        // A simulation in which little is committed finds no errors. The runs commit more than twice this.
        assertThat(committed).isGreaterThan(10L * SEEDS);
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldKeepRaftsInvariantsUnderRareStalls() {
        Seed.of(List.of(), SEARCH_SEEDS).forEach(seed -> run(seed, Pace.STALLS));
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldFindVoteRequestsThatDoNotWaitForTheDisk() {
        find(ClusterSimulation::askingEarly);
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldFindCampaignsWithVotersThatAreTwoChangesOld() {
        find(ClusterSimulation::trustingCommitIndex);
    }

    @ParameterizedTest
    @EnumSource
    void shouldBehaveIdenticallyForTheSameSeed(Pace pace) {
        for (long seed = 1; seed <= 20; seed++) {
            ClusterSimulation first = new ClusterSimulation(seed, pace).digesting();
            first.run(EVENTS / 3);
            ClusterSimulation second = new ClusterSimulation(seed, pace).digesting();
            second.run(EVENTS / 3);
            assertThat(second.trace()).as("trace of seed %s", seed).isEqualTo(first.trace());
            assertThat(second.traceDigest()).as("digest of seed %s", seed).isEqualTo(first.traceDigest());
        }
    }

    /** Searches from seed 1 on until the planted bug breaks a safety property. That seed must pass without the bug. */
    private static void find(UnaryOperator<ClusterSimulation> plant) {
        for (long seed = 1; seed <= SEARCH_SEEDS; seed++) {
            try {
                plant.apply(new ClusterSimulation(seed, Pace.STALLS)).run(EVENTS);
            } catch (AssertionError e) {
                System.out.println("seed " + seed + ", " + e.getMessage());
                assertThat(e).hasMessageMatching("(leader completeness|election safety|commitment): .*");
                run(seed, Pace.STALLS);
                return;
            }
        }
        throw new AssertionError("the bug was not found with " + SEARCH_SEEDS + " seeds");
    }

    private static long run(long seed, Pace pace) {
        ClusterSimulation simulation = new ClusterSimulation(seed, pace);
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
