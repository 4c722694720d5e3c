package dev.cairn.it.past;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.testing.Seed;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.opentest4j.TestAbortedException;

/**
 * Goal: whatever a cluster of etcd has been through, Cairn reports the same members, keys, leases, users and alarms.
 * Method: the real releases live through a seeded {@link Past}. Then the cluster moves member by member, and by
 * snapshot.
 */
@Timeout(600)
class GeneratedPastsTest {
    private static final int MANY = Integer.getInteger("cairn.pasts", 50);
    private static final AtomicInteger FAILED_IN_ETCD = new AtomicInteger();

    @TempDir
    Path directory;

    /** The first two pasts go through all five releases. The third ends in an early 3.5, with a learner. */
    @ParameterizedTest
    @ValueSource(longs = {2065509512, 1472489233, 1979958632})
    @MostlyWaits
    void shouldMoveAFewPasts(long seed) {
        liveAndMove(seed, Runnable::run);
    }

    static LongStream seeds() {
        return Seed.of(List.of(), MANY);
    }

    /** The old releases have faults that end a cluster. Such a past leaves nothing to move. */
    @ParameterizedTest
    @MethodSource("seeds")
    @MostlyWaits
    @Tag("long")
    @Tag("mixes")
    void shouldMoveManyPasts(long seed) {
        liveAndMove(seed, life -> {
            try {
                life.run();
            } catch (AssertionError | RuntimeException e) {
                assertThat(FAILED_IN_ETCD.incrementAndGet())
                        .as("pasts that etcd has not survived: %s", e)
                        .isLessThanOrEqualTo(MANY / 5);
                throw new TestAbortedException("etcd has not survived its past: " + e.getMessage(), e);
            }
        });
    }

    private void liveAndMove(long seed, Executor etcd) {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        Past past = new Past(random);
        try (OldCluster cluster = new OldCluster(directory, past.first(), random)) {
            etcd.execute(() -> past.live(cluster));
            if (cluster.release() == Release.V35_EARLY && cluster.nodes().size() > 1) {
                // Members of that release move one at a time only if all users have this role.
                cluster.writes().grantRootToAll();
            }
            Move.removeFormerMembers(cluster);
            Move move = new Move(cluster);
            move.memberByMember(() -> Move.Ending.values()[random.nextInt(Move.Ending.values().length)]);
            move.bySnapshot(
                    random.nextBoolean() ? Release.CAIRN : Release.values()[random.nextInt(Release.values().length)]);
        } finally {
            System.err.println(Seed.replay(seed) + ": " + past);
        }
    }
}
