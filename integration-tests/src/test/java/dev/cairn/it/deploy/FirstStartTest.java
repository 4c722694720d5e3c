package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the first start in a checkout builds the server once, shows its progress, says what it lacks, and never runs a
 * part of a build. Method: a fake JDK and a fake Maven. {@code PlatformsTest} runs a real build.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(120)
class FirstStartTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** It stops after a part of the distribution for as long as the file "pause" exists. */
    private static final String MAVEN = """
            echo "$@" >>builds
            echo '[INFO] Building cairn-raft 0.1.0-SNAPSHOT      [7/30]'
            mkdir -p deploy/target/dist/cairn-1/lib
            echo $$ >pid.new && mv pid.new pid
            while [ -e pause ]; do sleep 0.05; done
            : >deploy/target/dist/cairn-1/lib/cairn.jar
            """;

    private static final String SERVED = "dist/cairn-1/lib/cairn.jar dev.cairn.server.Main";

    @TempDir
    Path checkout;

    @BeforeEach
    void makeCheckout() throws IOException {
        Command.run(List.of("cp", "-R", Programs.repository().resolve("bin").toString(), checkout.toString()), LIMIT)
                .success();
        script("mvnw", MAVEN);
        script("jdk/bin/java", "echo \"$@\"");
        script("jdk/bin/javac", "");
        Files.writeString(checkout.resolve("jdk/release"), "JAVA_VERSION=\"25\"\n");
    }

    private void script(String name, String text) throws IOException {
        Path file = checkout.resolve(name);
        Files.createDirectories(file.getParent());
        Files.setPosixFilePermissions(
                Files.writeString(file, "#!/bin/sh\n" + text), PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /** The output has both streams. */
    private Command start() {
        return Command.start(
                List.of("sh", "-c", "exec bin/etcd 2>&1"),
                Map.of("CAIRN_JAVA_HOME", checkout.resolve("jdk").toString(), "CAIRN_CACHE", "off"),
                checkout);
    }

    private Command startAndPause() throws IOException {
        Files.createFile(checkout.resolve("pause"));
        Command first = start();
        assertThat(first.awaitLines(3, LIMIT)).contains("./mvnw -B package", "[INFO] Building cairn-raft");
        await().atMost(LIMIT).until(() -> Files.exists(checkout.resolve("pid")));
        return first;
    }

    private ProcessHandle maven() throws IOException {
        return ProcessHandle.of(
                        Long.parseLong(Files.readString(checkout.resolve("pid")).strip()))
                .orElseThrow();
    }

    @Test
    void shouldBuildOnceWithoutTestsForSeveralStarts() throws IOException {
        Command first = startAndPause();
        Command second = start();
        assertThat(second.awaitLines(1, LIMIT)).contains("waiting for another start");
        Files.delete(checkout.resolve("pause"));

        assertThat(first.await(LIMIT).success()).contains(SERVED);
        assertThat(second.await(LIMIT).success()).contains(SERVED);
        assertThat(start().await(LIMIT).success()).contains(SERVED).doesNotContain("building");
        assertThat(Files.readAllLines(checkout.resolve("builds")))
                .singleElement()
                .asString()
                .contains("-Dmaven.test.skip");
    }

    @Test
    void shouldRepeatABuildThatWasKilled() throws IOException {
        Command first = startAndPause();
        first.kill();
        maven().destroyForcibly();
        first.await(LIMIT);

        Files.delete(checkout.resolve("pause"));
        assertThat(start().await(LIMIT).success()).contains("building", SERVED);
    }

    @Test
    void shouldWaitForTheBuildOfAStartThatWasKilled() throws IOException {
        startAndPause().kill();
        try {
            Command second = start();
            assertThat(second.awaitLines(1, LIMIT)).contains("waiting for another start");
            assertThat(Files.readAllLines(checkout.resolve("builds"))).hasSize(1);
            Files.delete(checkout.resolve("pause"));
            assertThat(second.await(LIMIT).success()).contains(SERVED);
        } finally {
            Files.deleteIfExists(checkout.resolve("pause"));
        }
    }

    @Test
    void shouldShowWhyABuildHasFailedAndRepeatIt() throws IOException {
        script("mvnw", MAVEN + "echo '[ERROR] Could not transfer artifact'; exit 1");
        assertThat(assertRefused("Could not transfer artifact", "the build failed"))
                .doesNotContain(SERVED);

        script("mvnw", MAVEN);
        assertThat(start().await(LIMIT).success()).contains("./mvnw -B package", SERVED);
    }

    @Test
    void shouldSayThatItNeedsACompiler() throws IOException {
        Files.delete(checkout.resolve("jdk/bin/javac"));
        assertRefused("Cairn needs Java 25 or later with bin/javac");
    }

    @Test
    void shouldSayThatItCannotWriteToTheCheckout() throws IOException {
        Files.createFile(checkout.resolve("deploy"));
        assertRefused("cannot write to " + checkout.resolve("deploy/target"));
    }

    private String assertRefused(String... texts) {
        Command.Result result = start().await(LIMIT);
        assertThat(result.out()).contains(texts);
        assertThat(result.exit()).isOne();
        return result.out();
    }
}
