package dev.cairn.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.ChildJvm;
import dev.cairn.testing.Seed;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link BadApplication} in a JVM of its own, because it fills the heap. */
@Tag("long")
@Tag("faults")
class BadApplicationTest {
    @Test
    void shouldSurviveEachMisdeedOnOneNode(@TempDir Path directory) {
        Seed.forEach(1, random -> run(directory, random.nextLong(), 1, 1));
    }

    @Test
    void shouldSurviveManyMisdeedsInACluster(@TempDir Path directory) {
        Seed.forEach(2, random -> run(directory, random.nextLong(), 3, 2));
    }

    private static void run(Path parent, long seed, int nodes, int rounds) throws Exception {
        Path directory = Files.createTempDirectory(parent, "run");
        Path output = directory.resolve("output");
        Process process = ChildJvm.of(
                        List.of("-Xmx128m", "-XX:+UseSerialGC"),
                        BadApplication.class,
                        directory.toString(),
                        Long.toString(seed),
                        Integer.toString(nodes),
                        Integer.toString(rounds))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            boolean passed = process.waitFor(5, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(passed).as("%s", Files.readString(output)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }
}
