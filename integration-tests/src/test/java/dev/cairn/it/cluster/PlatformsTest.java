package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: Cairn works on the JDKs and processors that the manual names. Method: real clusters on the JDKs that {@code
 * integration-tests/platforms/install} has unpacked. QEMU runs arm64 code with the stronger memory ordering of x86-64,
 * so it cannot show a missing barrier.
 */
@Tag("long")
@Tag("platforms")
@Timeout(900)
class PlatformsTest {
    private static final Path PLATFORMS = Path.of(System.getProperty(
            "cairn.platforms",
            Programs.repository().resolve("integration-tests/target/platforms").toString()));

    /** Enough for a build, and for a start under QEMU. */
    private static final Duration LIMIT = Duration.ofMinutes(6);

    private static final int KEYS = 300;

    @TempDir
    Path directory;

    /** The oldest comes first. */
    static List<Path> jdks() throws IOException {
        assumeTrue(Files.exists(PLATFORMS.resolve("finished")), "Skipped: run integration-tests/platforms/install");
        try (Stream<Path> files = Files.list(PLATFORMS)) {
            List<Path> jdks = files.filter(file -> file.getFileName().toString().startsWith("jdk-"))
                    .sorted()
                    .toList();
            assertThat(jdks).isNotEmpty();
            return jdks;
        }
    }

    private static String newestJdk() throws IOException {
        List<Path> jdks = jdks();
        return jdks.get(jdks.size() - 1).toString();
    }

    @ParameterizedTest
    @MethodSource("jdks")
    void shouldServeWithAClassCacheAndWithoutAWarningOfTheJvm(Path jdk) throws Exception {
        Path cache = directory.resolve("cache");
        Map<String, String> variables = Map.of("CAIRN_JAVA_HOME", jdk.toString(), "CAIRN_CACHE", cache.toString());
        Command.Result prepared = run(variables, "CAIRN_PREPARE=yes");
        assertThat(prepared.success() + prepared.err()).hasLineCount(1).contains("created the class cache");

        try (ProcessCluster cluster = bootstrapWith(variables)) {
            writeRestartAndCompare(cluster);
            for (int i = 0; i < cluster.size(); i++) {
                assertThat(maps(cluster.member(i))).contains(jdk.toRealPath().toString(), cache + "/classes-");
                assertThat(cluster.member(i).log().lines()).allMatch(line -> line.startsWith("{"));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("jdks")
    void shouldFollowADeclaredMemoryLimit(Path jdk) {
        Map<String, String> variables = Map.of(
                "CAIRN_JAVA_HOME",
                jdk.toString(),
                "CAIRN_CACHE",
                "off",
                "CAIRN_JAVA_OPTS",
                "-XX:+DisplayVMOutputToStdout -XX:+PrintCommandLineFlags -version");
        for (String variable : List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            assertHeap(224, run(variables, variable + "=-XX:MaxRAM=512m"));
        }
        String print = "CAIRN_JAVA_OPTS=" + variables.get("CAIRN_JAVA_OPTS");
        assertHeap(224, run(variables, print.replace("-version", "-XX:MaxRAM=512m -version")));
        assertHeap(768, run(variables, print.replace("-version", "-XX:MaxRAM=1g -XX:MaxRAMPercentage=75 -version")));
        assertThat(run(variables, "JDK_JAVA_OPTIONS=-XX:MaxRAM=much").exit()).isNotZero();
    }

    private static void assertHeap(long mebibytes, Command.Result result) {
        assertThat(result.success() + result.err())
                .contains("-XX:MaxHeapSize=" + (mebibytes << 20) + " ")
                .doesNotContain("warning");
    }

    static Stream<Path> jdksAndArm64() throws IOException {
        return Stream.concat(jdks().stream(), Stream.of(PLATFORMS.resolve("arm64")));
    }

    @ParameterizedTest
    @MethodSource("jdksAndArm64")
    void shouldServeTlsWithTheNativeCiphers(Path jdk) throws IOException {
        String url = "https://127.0.0.1:" + Ports.next();
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).reserve()) {
            start(server.withFlags("--auto-tls", "--listen-client-urls=" + server.clientUrl() + "," + url)
                    .withVariables(
                            Map.of("CAIRN_JAVA_HOME", jdk.toString(), "CAIRN_CACHE", "off", "CAIRN_PROFILE", "small")));
            List<String> get = List.of("curl", "--silent", "--show-error", "--insecure", url + "/version");
            assertThat(Command.run(get, LIMIT).success()).contains("etcdserver");
            assertThat(maps(server)).contains("CorrettoCryptoProvider.so");
            assertThat(server.log()).doesNotContain("failed to load the native ciphers");
        }
    }

    @Test
    void shouldServeWithoutUnsafe() throws Exception {
        try (ProcessCluster cluster = bootstrapWith(Map.of(
                "CAIRN_JAVA_HOME",
                newestJdk(),
                "CAIRN_CACHE",
                "off",
                "CAIRN_JAVA_OPTS",
                "--sun-misc-unsafe-memory-access=deny"))) {
            writeRestartAndCompare(cluster);
        }
    }

    @Test
    void shouldBuildAndServeInAFreshCheckout() throws Exception {
        Path checkout = Files.createDirectory(directory.resolve("checkout"));
        String copy = "git ls-files -z | tar --null --files-from=- -c | tar -x -C \"$0\"";
        Command.start(List.of("sh", "-c", copy, checkout.toString()), Map.of(), Programs.repository())
                .await(LIMIT)
                .success();
        try (ServerProcess server = ServerProcess.prepare(checkout.resolve("bin/etcd"), directory.resolve("server"))
                .withVariables(Map.of("CAIRN_JAVA_HOME", newestJdk(), "CAIRN_CACHE", "off"))) {
            start(server);
            assertThat(Command.run(Command.etcdctl(server, "put", "key", "value"), LIMIT)
                            .success())
                    .isEqualTo("OK\n");
        }
    }

    @Test
    void shouldMoveAStoreToArm64AndBack() throws Exception {
        assertThat(jdks()).isNotEmpty();
        // An emulated member is about twenty times slower.
        List<String> patient = List.of("--heartbeat-interval=500", "--election-timeout=5000");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, patient, ours(), ours(), ours())) {
            ServerProcess moved = cluster.member(0);
            write(cluster, "before/");

            moved.terminate(LIMIT);
            start(moved.withVariables(Map.of(
                    "CAIRN_JAVA_HOME",
                    PLATFORMS.resolve("arm64").toString(),
                    "CAIRN_CACHE",
                    "off",
                    "CAIRN_PROFILE",
                    "small")));
            assertThat(maps(moved)).contains("aarch64-linux-gnu.so");
            assertNoHoles(moved.dataDirectory().resolve("member/lmdb/lock.mdb"));
            cluster.makeLeader(0);
            write(cluster, "arm64/");
            moved.kill();
            start(moved);
            cluster.awaitEqualStores();

            moved.terminate(LIMIT);
            start(moved.withVariables(Map.of()));
            write(cluster, "after/");
            assertThat(cluster.values(0, "")).hasSize(3 * (KEYS + 1));
            assertThat(moved.log()).doesNotContain("reader table stays", "applied snapshot");
        }
    }

    /** A write to a hole in a mapped file kills the process if the disk is full. */
    private static void assertNoHoles(Path file) throws IOException {
        String blocks = Command.run(List.of("stat", "--format=%b", file.toString()), LIMIT)
                .success();
        assertThat(Long.parseLong(blocks.strip()) * 512).as("allocated bytes").isGreaterThanOrEqualTo(Files.size(file));
    }

    private Command.Result run(Map<String, String> variables, String assignment) {
        return Command.start(List.of("env", assignment, ours().toString()), variables, directory)
                .await(LIMIT);
    }

    private ProcessCluster bootstrapWith(Map<String, String> variables) {
        return ProcessCluster.bootstrap(
                directory, List.of(), member -> member.withVariables(variables), ours(), ours(), ours());
    }

    private static void start(ServerProcess server) {
        assertThat(server.tryStart(LIMIT)).as(server::logTail).isNull();
    }

    private static String maps(ServerProcess server) throws IOException {
        return Files.readString(Path.of("/proc/" + server.pid() + "/maps"));
    }

    /** The long value is compressed, which takes another native library. */
    private static void write(ProcessCluster cluster, String prefix) throws Exception {
        cluster.client(0).put(prefix, "long value ".repeat(1000));
        cluster.client(0).putMany(prefix, KEYS, 20);
        cluster.awaitEqualStores();
    }

    private static void writeRestartAndCompare(ProcessCluster cluster) throws Exception {
        cluster.awaitLeader();
        write(cluster, "before/");
        int hash = cluster.client(0).hashKv(0).getHash();

        cluster.member(0).kill();
        cluster.member(1).terminate(ProcessCluster.LIMIT);
        cluster.member(2).terminate(ProcessCluster.LIMIT);
        cluster.start(0, 1, 2);
        cluster.awaitEqualStores();
        assertThat(cluster.client(0).hashKv(0).getHash()).isEqualTo(hash);
        write(cluster, "after/");
        assertThat(cluster.values(1, "")).hasSize(2 * (KEYS + 1));
    }
}
