package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: with {@code --auto-repair}, no history ends with less data or less availability than without it.
 *
 * <p>Method: {@link MishapRun}, with the same options as {@link SimulationTest}.
 */
class MishapsTest {
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("cairn.sim.seconds", 120) / 4);

    @Test
    void shouldNeverEndWorseWithTheFlag() {
        if (Seed.isGiven()) {
            System.out.println(run(Seed.choose()));
            return;
        }
        // These have failed: a restored member beside an empty cluster, an older copy that a quorum needs, a late
        // volume beside a leader that differs, a late volume that was restored just before, two damaged voters
        // that fail to send a learner the store, a member whose ID was removed in another bootstrap, an idle twin,
        // and a follower that rejects an entry which it has acknowledged.
        LongStream found = LongStream.of(
                270136349926146L,
                15847879486834L,
                45065654802466L,
                1224709315920518771L,
                4041184742995076652L,
                -4432807369341307312L,
                6588766981577134173L,
                2825890641972526810L);
        List<MishapRun.Outcome> outcomes = LongStream.concat(LongStream.rangeClosed(1, 8), found)
                .mapToObj(MishapsTest::run)
                .toList();
        assertThat(outcomes).anyMatch(outcome -> outcome.replaced() > 0 && outcome.serving() >= 3);
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds() {
        Seed.during(TIME, 1).forEach(MishapsTest::run);
    }

    private static MishapRun.Outcome run(long seed) {
        return Seed.run(seed, _ -> MishapRun.compare(seed, PlantedBug.NONE));
    }
}
