package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
 * Method: real servers. A real training takes half a minute of CPU, so they use the cache that all tests share, and
 * create theirs with a JDK whose training is fake.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(360)
class ClassCacheTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** Runs the real JVM, except for the training, which does not end while the file "java.endless" exists. */
    private static final String JAVA = """
            #!/bin/sh
            for argument; do
                case $argument in
                    -XX:AOTMode=record) [ ! -e "$0.endless" ] || exec sleep 600; exit ;;
                    -XX:AOTCacheOutput=*) echo classes >"${argument#*=}"; exit ;;
                esac
            done
            exec '%s/bin/java' "$@"
            """.formatted(System.getProperty("java.home"));

    @TempDir
    Path directory;

    private void script(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        assertThat(Files.writeString(file, text).toFile().setExecutable(true)).isTrue();
    }

    /** The path of the JDK is part of the name of a cache, so the cache of the distribution does not fit. */
    private Map<String, String> withoutCache() throws IOException {
        script("jdk/bin/java", JAVA);
        Files.copy(Path.of(System.getProperty("java.home"), "release"), directory.resolve("jdk/release"));
        return Map.of(
                "CAIRN_JAVA_HOME",
                directory.resolve("jdk").toString(),
                "CAIRN_CACHE",
                directory.resolve("cache").toString());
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

    private static boolean isTraining(ProcessHandle process) {
        return process.info().arguments().map(List::of).orElse(List.of()).contains("600");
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
    void shouldCreateTheCacheWhileItServesAndNoLonger() throws Exception {
        Map<String, String> variables = withoutCache();
        Path endless = Files.createFile(directory.resolve("jdk/bin/java.endless"));
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory.resolve("server"))
                .withVariables(variables)) {
            server.start();
            assertThat(cacheFiles()).noneMatch(name -> name.startsWith("classes-"));
            server.await(
                    "the training",
                    LIMIT.multipliedBy(2),
                    () -> descendants(server).stream().anyMatch(ClassCacheTest::isTraining));
            assertThat(cacheFiles()).singleElement().asString().startsWith("training.");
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
                            variables,
                            directory)
                    .await(LIMIT);
            assertThat(second.success() + second.err()).isEmpty();

            server.signal("KILL");
            server.awaitEnd(LIMIT);
            server.await("the end of " + makers, LIMIT, () -> makers.stream().allMatch(ClassCacheTest::hasEnded));
            assertThat(cacheFiles()).isEmpty();

            // At the lowest priority, the test would take as long as the machine is busy.
            script("nice", "#!/bin/sh\nshift 2\nexec \"$@\"\n");
            Files.delete(endless);
            server.through("env", "PATH=" + directory + ":" + System.getenv("PATH"))
                    .start();
            server.await("the result", LIMIT, () -> server.log().contains(" the class cache"));
            assertThat(server.log()).contains("\"msg\":\"created the class cache");
            server.await("no child process", LIMIT, () -> descendants(server).isEmpty());
            assertThat(cacheFiles()).singleElement().asString().matches("classes-\\d+-\\d+-\\d+");
        }
    }

    private Command.Result run(String options, String... command) {
        return Command.start(List.of(command), Map.of("CAIRN_JAVA_OPTS", options), directory)
                .await(LIMIT);
    }

    @Test
    void shouldUseOneCacheForAllStarts() {
        String etcd = Programs.ours().toString();
        // This takes time only for another build than that of the checkout.
        Command.run(List.of("env", "CAIRN_PREPARE=yes", etcd), LIMIT.multipliedBy(4))
                .success();
        for (String options :
                List.of("-XX:MaxRAM=2g", "-XX:MaxRAM=128m", "-Xms64m", "-XX:+UseParallelGC", "-XX:+UseG1GC")) {
            // With another flag before it, the script takes this for the start of a server.
            assertThat(run(options + " -Xlog:class+load", etcd, "--name=m", "--version")
                            .success())
                    .as(options)
                    .contains(" dev.cairn.server.Main source: shared objects file");
        }
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory.resolve("tls")).reserve()) {
            String url = "https://" + server.target();
            server.withFlags("--auto-tls", "--listen-client-urls=" + url, "--advertise-client-urls=" + url)
                    .withJavaOptions("-Xlog:class+load")
                    .start();
            assertThat(server.log().lines().filter(line -> line.contains(" dev.cairn.transport.tls.ServerTls source")))
                    .singleElement()
                    .asString()
                    .contains("shared objects file");
        }
        Command.Result tool = run("-Xlog:class+load", etcd + "utl", "snapshot", "--help");
        assertThat(tool.success())
                .contains("Manages snapshot files.", "dev.cairn.files.ProcessName source: shared objects file");
        assertThat(tool.err()).isEmpty();
        // The cache would not fit into this heap.
        run("-Xmx8m", etcd + "utl", "snapshot", "--help").success();
    }
}
