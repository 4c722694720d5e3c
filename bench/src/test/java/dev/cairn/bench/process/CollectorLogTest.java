package dev.cairn.bench.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.bench.process.CollectorLog.Pause;
import dev.cairn.testing.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the logs of real JVMs, whose format differs between collectors and releases. */
class CollectorLogTest {
    /** Collects once, and ends when the log shows it: a JVM may exit before its background thread has written. */
    static final class Collecting {
        private Collecting() {}

        public static void main(String[] arguments) throws IOException {
            System.gc();
            CollectorLog log = new CollectorLog(Path.of(arguments[0]));
            for (int i = 0; i < 1000 && log.pauses().orElse(List.of()).isEmpty(); i++) {
                Waiting.pause(10);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Serial", "Parallel", "G1", "Z"})
    void shouldFindThePausesOfEachCollector(String collector, @TempDir Path directory) throws Exception {
        CollectorLog log = new CollectorLog(directory);
        ProcessBuilder java = ChildJvm.of(
                List.of("-XX:+Use" + collector + "GC", "-Xmx64m", "-Xlog:disable"),
                Collecting.class,
                directory.toString());
        log.enableIn(java.environment());
        long began = System.currentTimeMillis();
        assertThat(java.start().waitFor()).isZero();

        List<Pause> pauses = log.pauses().orElseThrow();
        assertThat(pauses).isNotEmpty().allSatisfy(pause -> {
            assertThat(pause.endMillis()).isBetween(began, System.currentTimeMillis());
            assertThat(pause.millis()).isBetween(0.0, (double) System.currentTimeMillis() - began);
        });
        // ZGC collects the whole heap concurrently.
        assertThat(pauses.stream().filter(Pause::full)).hasSize(collector.equals("Z") ? 0 : 1);
    }

    @Test
    void shouldTellNoLogFromNoPauses(@TempDir Path directory) throws IOException {
        CollectorLog log = new CollectorLog(directory);
        assertThat(log.pauses()).isEmpty();
        Files.writeString(directory.resolve("gc-1.log"), "[1798257600000ms] Using Serial\n");
        assertThat(log.pauses()).hasValue(List.of());
    }
}
