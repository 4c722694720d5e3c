package dev.cairn.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Method: the sample runs in a JVM of its own, because the listener replaces the standard streams. */
@Timeout(60)
class QuietOutputTest {
    @Test
    void shouldShowOnlyTheOutputOfAFailedTest(@TempDir Path directory) throws Exception {
        Process process = ChildJvm.of(List.of("-Dcairn.output=failures", "-Dsample=true"), Sample.class)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();

        String shown = new String(process.getInputStream().readAllBytes(), UTF_8);

        assertThat(process.waitFor()).isZero();
        assertThat(shown).contains("log of the failure").doesNotContain("log of the success");
        assertThat(directory.resolve("target/test-output/" + process.pid() + ".log"))
                .content()
                .contains("log of the failure", "log of the success");
    }

    @EnabledIfSystemProperty(named = "sample", matches = "true")
    static class Sample {
        public static void main(String[] args) {
            LauncherFactory.create()
                    .execute(LauncherDiscoveryRequestBuilder.request()
                            .selectors(DiscoverySelectors.selectClass(Sample.class))
                            .build());
        }

        @Test
        void passes() {
            System.out.println("log of the success");
        }

        @Test
        void fails() {
            System.err.println("log of the failure");
            throw new AssertionError();
        }
    }
}
