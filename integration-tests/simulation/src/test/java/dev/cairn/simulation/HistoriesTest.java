package dev.cairn.simulation;

import dev.cairn.testing.Seed;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: a member whose history differs stops within two seconds, and is replaced only if it cannot have the only copy
 * of a write. That healthy members never stop is checked in all other simulations, by {@link SimReports}.
 *
 * <p>Method: {@link HistoryRun}.
 */
class HistoriesTest {
    private static final int SECONDS = Integer.getInteger("cairn.sim.seconds", 120) / 4;

    @ParameterizedTest
    @EnumSource
    void shouldStopTheMembersThatDiffer(HistoryRun.Kind kind) {
        for (long seed : Seed.isGiven() ? new long[] {Seed.choose()} : new long[] {1, 2, 3}) {
            run(kind, seed);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("simulation")
    void shouldDoSoWithFreshSeeds(HistoryRun.Kind kind) {
        long nanos = TimeUnit.SECONDS.toNanos(Seed.isGiven() ? 0 : SECONDS) / HistoryRun.Kind.values().length;
        Random fresh = new Random(Seed.choose());
        long longest = 0;
        int runs = 0;
        for (long end = System.nanoTime() + nanos; System.nanoTime() < end; runs++) {
            longest = Math.max(longest, run(kind, fresh.nextLong()));
        }
        System.out.println(kind + ": " + runs + " runs, stopped after at most " + longest / 1_000_000 + " ms");
    }

    private static long run(HistoryRun.Kind kind, long seed) {
        try {
            return new HistoryRun(seed).run(kind);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }
}
