package dev.cairn.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Method: samples fail in a launcher of their own, whose only listener writes to a temporary checkout. */
class FailedSeedsTest {
    private static final String COMMAND = ".ci/test " + FailedSeedsTest.class.getName();

    private final Properties original = (Properties) System.getProperties().clone();

    @TempDir
    private Path checkout;

    private FailedSeeds file;

    @BeforeEach
    void prepare() throws IOException {
        System.getProperties().keySet().removeIf(name -> name.toString().startsWith("cairn."));
        System.setProperty("cairn.seeds", "a text");
        System.setProperty("sample", "true");
        Files.createDirectory(checkout.resolve(".ci"));
        file = FailedSeeds.around(Files.createDirectories(checkout.resolve("server/module")));
    }

    @AfterEach
    void restore() {
        System.setProperties(original);
    }

    @Test
    void shouldListenToAllTests() {
        assertThat(ServiceLoader.load(TestExecutionListener.class))
                .hasAtLeastOneElementOfType(FailedSeedListener.class);
    }

    @Test
    void shouldRecordATestThatDoesNotMentionItsSeed() throws IOException {
        System.setProperty("cairn.volume", "full");
        List<String> line = run(Silent.class).getFirst();

        assertThat(Instant.parse(line.get(0))).isBeforeOrEqualTo(Instant.now());
        assertThat(line.subList(1, line.size()))
                .containsExactly(
                        FailedSeedsTest.class.getName() + " fails()",
                        Long.toString(Silent.seed),
                        "a text",
                        COMMAND + " '-Dcairn.seeds=a text' -Dcairn.volume=full",
                        "java.lang.IllegalStateException: two lines");
    }

    @Test
    void shouldRepeatOnlyTheSeedThatAFailureNames() throws IOException {
        assertThat(run(Naming.class).getFirst())
                .contains("-7", COMMAND + " -Dcairn.calls=3 -Dcairn.seed=-7 '-Dcairn.seeds=a text'");
    }

    @Test
    void shouldRepeatOnlyTheSeedThatIsTheArgument() throws IOException {
        assertThat(run(Parameterized.class))
                .singleElement()
                .satisfies(line -> assertThat(line).contains("1", COMMAND + " -Dcairn.seed=1 '-Dcairn.seeds=a text'"));
    }

    @Test
    void shouldRecordNeitherExpectedFailuresNorTestsWithoutSeeds() throws IOException {
        assertThat(run(Silent.class, Expecting.class, Plain.class)).hasSize(1);
    }

    @Test
    void shouldKeepAllLinesOfConcurrentWriters() throws IOException {
        String reason = "x".repeat(500);
        IntStream.range(0, 400)
                .parallel()
                .forEach(seed -> FailedSeeds.around(checkout).append("test", seed, "command", reason));

        assertThat(lines())
                .allMatch(line -> line.size() == 6 && line.getLast().equals(reason))
                .map(line -> line.get(2))
                .hasSize(400)
                .doesNotHaveDuplicates();
    }

    private List<List<String>> run(Class<?>... samples) throws IOException {
        for (Class<?> sample : samples) {
            LauncherFactory.create(LauncherConfig.builder()
                            .enableTestExecutionListenerAutoRegistration(false)
                            .build())
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(DiscoverySelectors.selectClass(sample))
                                    .build(),
                            new FailedSeedListener(file));
        }
        return lines();
    }

    private List<List<String>> lines() throws IOException {
        return Files.readAllLines(checkout.resolve("failed-seeds.log")).stream()
                .map(line -> List.of(line.split("\t", -1)))
                .toList();
    }

    @EnabledIfSystemProperty(named = "sample", matches = "true")
    static class Silent {
        static long seed;

        Silent() {
            seed = Seed.choose();
        }

        @Test
        void fails() {
            throw new IllegalStateException("two\nlines");
        }
    }

    @EnabledIfSystemProperty(named = "sample", matches = "true")
    static class Naming {
        @Test
        void fails() {
            throw new IllegalStateException(
                    "outer", new AssertionError("-Dcairn.other=1\nagain: " + Seed.replay(-7) + " -Dcairn.calls=3"));
        }
    }

    @EnabledIfSystemProperty(named = "sample", matches = "true")
    static class Parameterized {
        /** The seed that fails has the index 2, which is a seed too. */
        static LongStream seeds() {
            return Seed.of(List.of(2L, 1L), 1);
        }

        @ParameterizedTest
        @MethodSource("seeds")
        void fails(long seed) {
            assertThat(seed).isNotEqualTo(1);
        }
    }

    @EnabledIfSystemProperty(named = "sample", matches = "true")
    static class Expecting {
        @Test
        void passes() {
            assertThatThrownBy(() -> Seed.forEach(1, _ -> {
                        throw new IOException("planted");
                    }))
                    .hasMessageContaining("planted");
        }
    }

    @EnabledIfSystemProperty(named = "sample", matches = "true")
    static class Plain {
        @Test
        void fails() {
            throw new AssertionError();
        }
    }
}
