package dev.cairn.simulation.reach;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.simulation.Search;
import dev.cairn.testing.ChildJvm;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.jacoco.agent.rt.RT;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.CoverageBuilder;
import org.jacoco.core.data.ExecutionData;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.core.tools.ExecFileLoader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs fresh seeds under JaCoCo, and fails if they no longer reach a line of {@code rare-paths.tsv}. A search that has
 * lost its way to a path passes, and would otherwise go unnoticed. The search itself records a seed that fails.
 */
class RarePathsTest {
    private static final int SECONDS = Integer.getInteger("cairn.reach.seconds", 300);

    /** A slow machine runs fewer seeds in that time, so the search is repeated while a path is missing. */
    private static final int SEARCHES_MAX = 3;

    /** A line of the product. */
    private record RarePath(String className, int line, String meaning) {
        boolean isReached(ExecutionDataStore executed) throws IOException {
            CoverageBuilder coverage = new CoverageBuilder();
            Analyzer analyzer = new Analyzer(executed, coverage);
            for (ExecutionData data : executed.getContents()) {
                String name = data.getName();
                if (name.endsWith("/" + className) || name.contains("/" + className + "$")) {
                    try (InputStream bytes = RarePath.class.getResourceAsStream("/" + name + ".class")) {
                        analyzer.analyzeClass(bytes, name);
                    }
                }
            }
            return coverage.getClasses().stream()
                    .anyMatch(type -> type.getLine(line).getInstructionCounter().getCoveredCount() > 0);
        }
    }

    @Test
    void shouldFindEachPathInTheSources() throws IOException {
        assertThat(paths()).isNotEmpty();
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    @Timeout(1200 * SEARCHES_MAX)
    void shouldReachEachPath(@TempDir Path directory) throws Exception {
        List<RarePath> missed = paths();
        Random seeds = new Random(Seed.choose());
        for (int searches = 0; searches < SEARCHES_MAX && !missed.isEmpty(); searches++) {
            ExecutionDataStore executed = search(directory, seeds.nextLong());
            for (RarePath path : List.copyOf(missed)) {
                if (path.isReached(executed)) {
                    missed.remove(path);
                }
            }
            System.out.println("paths that the search has not reached yet: " + missed);
        }
        assertThat(missed).as("paths that the search did not reach").isEmpty();
    }

    private static List<RarePath> paths() throws IOException {
        Map<String, Path> sources = new HashMap<>();
        for (Subject subject : Subject.ALL) {
            sources.putAll(subject.sources());
        }
        List<RarePath> paths = new ArrayList<>();
        for (String[] row : Rows.of("rare-paths.tsv")) {
            List<String> lines = Files.readAllLines(Objects.requireNonNull(sources.get(row[0]), row[0]));
            int[] found = IntStream.range(0, lines.size())
                    .filter(line -> lines.get(line).contains(row[1]))
                    .toArray();
            assertThat(found).as("lines of %s with %s", row[0], row[1]).hasSize(1);
            paths.add(new RarePath(row[0], found[0] + 1, row[2]));
        }
        return paths;
    }

    private static ExecutionDataStore search(Path directory, long seed) throws Exception {
        Path agent = Path.of(
                RT.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        Path executed = directory.resolve("search.exec");
        Path output = directory.resolve("search.log");
        List<String> options = List.of(
                // The search is bound by the CPU for minutes, so it needs the optimizing compiler.
                "-XX:TieredStopAtLevel=4",
                "-javaagent:" + agent + "=destfile=" + executed + ",includes=dev.cairn.*,excludes=dev.cairn.proto.*",
                "-Dcairn.seeds=" + seed);
        Process search = ChildJvm.of(options, Search.class, Integer.toString(SECONDS))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int status = search.waitFor();
            assertThat(status).as(Files.readString(output)).isZero();
        } finally {
            search.destroyForcibly();
        }
        ExecFileLoader loader = new ExecFileLoader();
        loader.load(executed.toFile());
        return loader.getExecutionDataStore();
    }
}
