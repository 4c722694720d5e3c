package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: no start waits for the class cache, its creation ends with the server, and one cache serves all later starts.
 * Method: real servers with an empty directory for the cache.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(360)
class ClassCacheTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    /** The path of the JDK is part of the name of a cache, so the cache of the distribution does not fit. */
    private Map<String, String> variables(String options) {
        return Map.of(
                "CAIRN_JAVA_HOME",
                System.getProperty("java.home") + "/.",
                "CAIRN_CACHE",
                directory.resolve("cache").toString(),
                "CAIRN_JAVA_OPTS",
                options);
    }

    private List<String> cacheFiles() throws IOException {
        if (!Files.exists(directory.resolve("cache"))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory.resolve("cache"))) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }

    private static List<ProcessHandle> descendants(ServerProcess server) {
        return ProcessHandle.of(server.pid()).orElseThrow().descendants().toList();
    }

    private static boolean isJava(ProcessHandle process) {
        return process.info().command().orElse("").endsWith("/java");
    }

    /** The fields of /proc/PID/stat from the state on; none if the process has ended. */
    private static List<String> stat(ProcessHandle process) {
        try {
            String text = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
            return List.of(text.substring(text.lastIndexOf(')') + 2).split(" "));
        } catch (IOException e) {
            return List.of();
        }
    }

    /** The first process of the machine decides when an orphan that has ended leaves the table. */
    private static boolean hasEnded(ProcessHandle process) {
        return stat(process).stream().findFirst().orElse("Z").equals("Z");
    }

    @Test
    void shouldCreateOneCacheForAllStartsWhileItServes() throws Exception {
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("server"))
                .withVariables(variables(""))) {
            server.start();
            assertThat(cacheFiles()).noneMatch(name -> name.startsWith("classes-"));
            // The script also runs a JVM to ask for its version. It takes the lock, and creates its directory, after
            // that.
            server.await(
                    "the training", LIMIT, () -> cacheFiles().stream().anyMatch(name -> name.startsWith("training.")));
            server.await(
                    "a second JVM", LIMIT, () -> descendants(server).stream().anyMatch(ClassCacheTest::isJava));
            List<ProcessHandle> makers = descendants(server);
            assertThat(makers)
                    .as("nice values")
                    .allMatch(maker -> stat(maker).get(16).equals("19"));

            // Another server leaves the work to the first.
            Command.Result second = Command.start(
                            List.of(
                                    "env",
                                    "CAIRN_PREPARE=background",
                                    Programs.ours().toString()),
                            variables(""),
                            directory)
                    .await(LIMIT);
            assertThat(second.success() + second.err()).isEmpty();

            server.signal("KILL");
            server.awaitEnd(LIMIT);
            server.await("the end of " + makers, LIMIT, () -> makers.stream().allMatch(ClassCacheTest::hasEnded));
            assertThat(cacheFiles()).isEmpty();

            // At the lowest priority, the test would take as long as the machine is busy.
            Path nice = Files.writeString(directory.resolve("nice"), "#!/bin/sh\nshift 2\nexec \"$@\"\n");
            assertThat(nice.toFile().setExecutable(true)).isTrue();
            server.through("env", "PATH=" + directory + ":" + System.getenv("PATH"))
                    .start();
            server.await("the result", LIMIT.multipliedBy(3), () -> server.log().contains(" the class cache"));
            assertThat(server.log()).contains("\"msg\":\"created the class cache");
            server.await("no child process", LIMIT, () -> descendants(server).isEmpty());
            assertThat(cacheFiles()).singleElement().asString().matches("classes-\\d+-\\d+-\\d+");
        }
        for (String options :
                List.of("-XX:MaxRAM=2g", "-XX:MaxRAM=128m", "-Xms64m", "-XX:+UseParallelGC", "-XX:+UseG1GC")) {
            // With another flag before it, the script takes this for the start of a server.
            Command.Result start = Command.start(
                            List.of(Programs.ours().toString(), "--name=m", "--version"),
                            variables(options + " -Xlog:class+load"),
                            directory)
                    .await(LIMIT);
            assertThat(start.success().lines().filter(line -> line.contains(" dev.cairn.server.Main source")))
                    .as(options)
                    .singleElement()
                    .asString()
                    .contains("shared objects file");
        }
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory.resolve("tls")).reserve()) {
            String url = "https://" + server.target();
            server.withFlags("--auto-tls", "--listen-client-urls=" + url, "--advertise-client-urls=" + url)
                    .withVariables(variables("-Xlog:class+load"))
                    .start();
            assertThat(server.log().lines().filter(line -> line.contains(" dev.cairn.transport.tls.ServerTls source")))
                    .singleElement()
                    .asString()
                    .contains("shared objects file");
        }
        Command.Result tool = Command.start(
                        List.of(Programs.ours() + "utl", "snapshot", "--help"),
                        variables("-Xlog:class+load"),
                        directory)
                .await(LIMIT);
        assertThat(tool.success())
                .contains("Manages snapshot files.", "dev.cairn.files.ProcessName source: shared objects file");
        assertThat(tool.err()).isEmpty();
        // The cache would not fit into this heap.
        Command.start(List.of(Programs.ours() + "utl", "snapshot", "--help"), variables("-Xmx8m"), directory)
                .await(LIMIT)
                .success();
        assertDamageCostsOnlyTime();
    }

    /** The JVM crashes if it maps a cache with this damage. */
    private void assertDamageCostsOnlyTime() throws IOException {
        Path cache = directory.resolve("cache").resolve(cacheFiles().get(0));
        byte[] bytes = Files.readAllBytes(cache);
        Arrays.fill(bytes, bytes.length / 8, bytes.length / 2, (byte) 0x55);
        Files.delete(cache);
        Files.write(cache, bytes);
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("damaged"))
                .withVariables(variables(""))) {
            server.start();
            assertThat(server.log()).contains(cache + " is damaged");
        }
    }
}
