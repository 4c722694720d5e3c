package dev.cairn.it.heavy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.heavy.Trial.Outcome;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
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
 * gives no wrong result, stays within the limit, and serves afterwards. Method: the same {@link Load} on both.
 *
 * <p>{@code -Dcairn.heavy.loads=N} sets the number of seeds. After a failure, the logs of all processes are kept.
 */
@Tag("cluster")
@EnabledOnOs(OS.LINUX)
@Timeout(1800)
class HeavyClientsTest {
    private static final int COMPARED_MIB_MIN = 512;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @Test
    void shouldCompleteTheBriefLoad() throws IOException {
        completeBriefLoad(Programs.ours());
    }

    /** If the harness did not work with etcd, the comparison would excuse every refusal. */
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

    static LongStream seeds() {
        return Seed.of(List.of(), Integer.getInteger("cairn.heavy.loads", 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("long")
    @Tag("heavy")
    void shouldCompleteWhatEtcdCompletes(long seed) throws IOException {
        Load load = Loads.draw(seed);
        String replay = Seed.replay(seed) + ", logs in " + directory;
        System.out.println("heavy: " + replay + ": " + load);
        boolean mustComplete = load.memoryMib() >= COMPARED_MIB_MIN
                && run("etcd", Programs.real("etcd"), load).isComplete();

        Outcome outcome = run("cairn", Programs.ours(), load);

        assertThat(outcome.faults()).as("faults with %s", replay).isEmpty();
        if (mustComplete) {
            assertThat(outcome.refusals())
                    .as("refusals of a load that etcd completes, with %s", replay)
                    .isEmpty();
        }
    }

    private Outcome run(String name, Path program, Load load) throws IOException {
        Outcome outcome = Trial.run(program, load, directory.resolve(name));
        System.out.println("heavy: " + name + ": " + outcome);
        return outcome;
    }
}
