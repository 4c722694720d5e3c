package dev.cairn.simulation;

import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: a member whose history differs stops within two seconds, and is replaced only if it cannot have the only copy
 * of a write. That healthy members never stop is checked in all other simulations, by {@link SimReports}.
 *
 * <p>Method: {@link DivergenceRun}.
 */
class DivergencesTest {
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("cairn.sim.seconds", 120) / 4);

    @ParameterizedTest
    @EnumSource
    void shouldStopTheMembersThatDiffer(DivergenceRun.Kind kind) {
        Seed.of(List.of(1L, 2L, 3L), 0).forEach(seed -> run(kind, seed));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds(DivergenceRun.Kind kind) {
        LongSummaryStatistics stops = Seed.during(TIME.dividedBy(DivergenceRun.Kind.values().length), 1)
                .map(seed -> run(kind, seed))
                .summaryStatistics();
        System.out.println(
                kind + ": " + stops.getCount() + " runs, stopped after at most " + stops.getMax() / 1_000_000 + " ms");
    }

    private static long run(DivergenceRun.Kind kind, long seed) {
        return Seed.run(seed, _ -> new DivergenceRun(seed).run(kind));
    }
}
