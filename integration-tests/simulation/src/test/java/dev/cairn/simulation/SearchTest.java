package dev.cairn.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: a short search of a fixed length finds no failure, whatever the text of {@code cairn.seeds}. It checks no
 * statistics. {@code -Dcairn.seed=<seed>} repeats a run of this test or of {@link Search}.
 */
class SearchTest {
    private static final int RUNS_PER_SHARE = 3;
    private static final Path SOURCES = Path.of("src/test/java/dev/cairn/simulation");

    @Test
    @Tag("slow")
    @Tag("generated")
    void shouldPassEachScenarioAsOftenAsItsShareSays() {
        int shares = Scenario.SHARES.size();
        long[] drawn = Seed.of(List.of(), RUNS_PER_SHARE * shares).toArray();
        for (int i = 0; i < drawn.length; i++) {
            // The remainder of a seed chooses its scenario.
            long seed = Seed.isGiven() ? drawn[i] : drawn[i] * shares + i % shares;
            System.out.println(Scenario.of(seed) + ": " + Seed.run(seed, _ -> Search.run(seed, PlantedBug.NONE)));
        }
    }

    /** Each kind of run begins with a scheduler of its own. */
    @Test
    void shouldHaveAScenarioForEachKindOfRun() throws IOException {
        List<String> kinds = new ArrayList<>();
        try (Stream<Path> files = Files.walk(SOURCES)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file).contains("new " + SimScheduler.class.getSimpleName() + "(")) {
                    kinds.add(file.getFileName().toString().replace(".java", ""));
                }
            }
        }
        String scenarios = Files.readString(SOURCES.resolve("Scenario.java"));
        assertThat(kinds)
                .isNotEmpty()
                .allSatisfy(kind -> assertThat(scenarios).containsPattern("-> (new )?" + kind + "\\b"));
        assertThat(Scenario.SHARES).contains(Scenario.values());
    }
}
