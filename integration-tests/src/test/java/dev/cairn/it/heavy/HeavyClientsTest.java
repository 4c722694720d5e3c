package dev.cairn.it.heavy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Stopwatch;
import dev.cairn.it.heavy.Outcome.Failure;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: with 512 MiB or more, Cairn completes every load that etcd completes within the same limit. At any size, it
 * gives no wrong result, loses no lease that etcd keeps, stays within the limit, and serves afterwards. Method: a
 * {@link Load} runs on Cairn. If a client fails, it also runs on etcd, which must {@linkplain Outcome#excuses excuse}
 * that failure. A seed that needs an excuse is reported as skipped. It fails if all of its clients need one, or if more
 * than a fifth of the seeds do.
 *
 * <p>{@code -Dcairn.heavy.loads=N} sets the number of seeds, and {@code -Dcairn.heavy.etcd=true} runs each on etcd too.
 * After a failure, the logs of all processes are kept.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(1800)
class HeavyClientsTest {
    private static final int COMPARED_MIB_MIN = 512;
    private static final AtomicLong EXCUSED = new AtomicLong();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void shouldCompleteTheBriefLoad() throws IOException {
        completeBriefLoad(Programs.ours());
    }

    /** If the harness did not work with etcd, the comparison would excuse failures of Cairn. */
    @Test
    @Tag("long")
    @Tag("heavy")
    void shouldCompleteTheBriefLoadOnEtcd() throws IOException {
        completeBriefLoad(Programs.real("etcd"));
    }

    private void completeBriefLoad(Path program) throws IOException {
        long seed = Seed.choose();
        Outcome outcome = run("brief", program, Loads.brief(seed));
        assertThat(outcome).as("%s, logs in %s", Seed.replay(seed), directory).matches(Outcome::isComplete, "complete");
    }

    /** The first fixed load renews many leases at a follower, and the second does so through a proxy of 128 MiB. */
    static LongStream seeds() {
        return Seed.of(List.of(1076575469L, 1533411158L), Integer.getInteger("cairn.heavy.loads", 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("long")
    @Tag("heavy")
    void shouldCompleteWhatEtcdCompletes(long seed) throws IOException {
        Load load = Loads.draw(seed);
        String replay = Seed.replay(seed) + ", logs in " + directory;
        System.out.println("heavy: " + replay + ": " + load);

        Outcome cairn = run("cairn", Programs.ours(), load);

        assertThat(cairn.faults()).as("faults with %s", replay).isEmpty();
        assertThat(cairn.serversOverLimit())
                .as("servers over the limit with %s", replay)
                .isEmpty();
        List<Failure> failures = cairn.failures().stream()
                .filter(failure -> load.memoryMib() >= COMPARED_MIB_MIN || failure.kind() != Failure.Kind.REFUSED)
                .toList();
        if (!failures.isEmpty() || Boolean.getBoolean("cairn.heavy.etcd")) {
            Outcome etcd = run("etcd", Programs.real("etcd"), load);
            assertThat(failures)
                    .as("failures that etcd must excuse, with %s", replay)
                    .allMatch(etcd::excuses, "excused");
            assertThat(failures)
                    .as("nothing is compared if all clients fail on both, with %s", replay)
                    .hasSizeLessThan(load.clients().size());
            assertThat(EXCUSED.addAndGet(failures.isEmpty() ? 0 : 1))
                    .as("loads that were not compared, the last with %s: %s", replay, failures)
                    .isLessThanOrEqualTo(seeds().count() / 5);
            assumeTrue(failures.isEmpty(), () -> "Not compared, because etcd fails too: " + failures + ", " + replay);
        }
    }

    private Outcome run(String name, Path program, Load load) throws IOException {
        Stopwatch time = Stopwatch.createStarted();
        Outcome outcome = Trial.run(program, load, directory.resolve(name));
        System.out.println("heavy: " + name + " in " + time + ": " + outcome);
        return outcome;
    }
}
