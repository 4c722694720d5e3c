package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.testing.Seed;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: the JVM's settings follow the limits of the machine, and the user's options override them. Method: a real JVM
 * prints its settings and ends; {@code -XX:MaxRAM} and {@code -XX:ActiveProcessorCount} stand for the limits.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(180)
class JvmOptionsTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String PRINT =
            " -XX:+DisplayVMOutputToStdout -XX:+PrintFlagsFinal -XshowSettings:properties -version";

    /** Unlike after {@code -version}, the JVM also reads the options that the script puts after the user's. */
    private static final String DRY_RUN = " -XX:+DisplayVMOutputToStdout -XX:+PrintFlagsFinal --dry-run";

    @TempDir
    Path directory;

    /** Without a class cache, whose loading would take most of the time. */
    private Command.Result print(String variable, String options, String... launcher) {
        return run(PRINT, variable, options, launcher);
    }

    private Command.Result run(String ending, String variable, String options, String... launcher) {
        Map<String, String> variables =
                new HashMap<>(Map.of("CAIRN_CACHE", "off", "CAIRN_PROFILE", "", "CAIRN_JAVA_OPTS", ending));
        variables.merge(variable, options, (last, own) -> own + last);
        List<String> command = new ArrayList<>(List.of(launcher));
        command.add(Programs.ours().toString());
        return Command.start(command, variables, directory).await(LIMIT);
    }

    /** The path of the JDK is part of the name of a cache, so none that exists is found. */
    private Command.Result printBeforeTheFirstCache(String variable, String options) throws IOException {
        Path jdk = Files.createTempDirectory(directory, "jdk");
        for (String name : List.of("bin", "lib", "release")) {
            Files.createSymbolicLink(jdk.resolve(name), Path.of(System.getProperty("java.home"), name));
        }
        return print(variable, options, "env", "CAIRN_CACHE=" + directory.resolve("cache"), "CAIRN_JAVA_HOME=" + jdk);
    }

    private static String flag(Command.Result result, String name) {
        Matcher value = Pattern.compile(" " + name + " += (\\S*)").matcher(result.success());
        assertThat(value.find()).as(name).isTrue();
        return value.group(1);
    }

    private static long mebibytes(Command.Result result, String name) {
        return Long.parseLong(flag(result, name)) >> 20;
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # memory, cores, heap, collector, highest compiler, may create the class cache
            128m,     2,     36,   Serial,    1, false
            256m,     2,     96,   Serial,    4, false
            512m,     2,     224,  Serial,    4, false
            1g,       8,     384,  Serial,    4, true
            1536m,    2,     512,  Serial,    4, true
            4g,       2,     1024, Serial,    4, true
            16g,      16,    2048, Serial,    4, true
            """)
    void shouldFollowTheLimits(String memory, int cores, long heap, String collector, String tier, boolean creates)
            throws IOException {
        Command.Result result = printBeforeTheFirstCache(
                "CAIRN_JAVA_OPTS", "-XX:MaxRAM=" + memory + " -XX:ActiveProcessorCount=" + cores);
        assertThat(mebibytes(result, "MaxHeapSize")).isEqualTo(heap);
        assertThat(flag(result, "Use" + collector + "GC")).isEqualTo("true");
        assertThat(flag(result, "TieredStopAtLevel")).isEqualTo(tier);
        assertThat(result.err().contains("cairn.cache.script")).isEqualTo(creates);
        assertThat(result.err()).doesNotContain("needs at least");
    }

    @Test
    void shouldFollowTheLimitOfItsControlGroup() throws IOException {
        String limit = String.valueOf(512 << 20);
        Command.Result result = printWithLimit("memory", "memory.limit_in_bytes", limit, limit);
        assertThat(mebibytes(result, "MaxHeapSize")).isEqualTo(224);
    }

    @ParameterizedTest
    @CsvSource({"25000, 50000", "100000, 5000"})
    void shouldCompileLaterWithLessThanACore(String quota, String threshold) throws IOException {
        Command.Result result = printWithLimit("cpu", "cpu.cfs_quota_us", quota, quota + " 100000");
        assertThat(flag(result, "Tier4InvocationThreshold")).isEqualTo(threshold);
        assertThat(flag(result, "TieredStopAtLevel")).isEqualTo("4");
    }

    /** The file with the limit of the test's own control group is hidden by another, in a private mount namespace. */
    private Command.Result printWithLimit(String controller, String v1File, String v1Limit, String v2Limit)
            throws IOException {
        List<Path> files = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of("/proc/self/cgroup"))) {
            String[] fields = line.split(":", 3);
            for (String group : List.of(fields[2], "")) {
                if (List.of(fields[1].split(",")).contains(controller)) {
                    files.add(Path.of("/sys/fs/cgroup", controller, group, v1File));
                } else if (fields[1].isEmpty()) {
                    files.add(Path.of("/sys/fs/cgroup", group, controller + ".max"));
                }
            }
        }
        files.removeIf(file -> !Files.exists(file));
        assumeTrue(
                !files.isEmpty()
                        && Command.run(List.of("sh", "-c", "unshare -m true"), LIMIT)
                                        .exit()
                                == 0,
                "Skipped: needs root and a control group with the controller " + controller);
        Files.writeString(directory.resolve("limit"), (files.get(0).endsWith(v1File) ? v1Limit : v2Limit) + "\n");
        return print(
                "CAIRN_JAVA_OPTS",
                "",
                "unshare",
                "-m",
                "--propagation=private",
                "sh",
                "-c",
                "mount --bind limit \"$0\" && exec \"$1\"",
                files.get(0).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CAIRN_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"})
    void shouldLetTheUserOverrideItsOptions(String variable) {
        Command.Result small = print(variable, "-Xmx128m -XX:InlineSmallCode=2000");
        assertThat(mebibytes(small, "MaxHeapSize")).isEqualTo(128);
        assertThat(flag(small, "InlineSmallCode")).isEqualTo("2000");
        Command.Result large = print(variable, "-XX:MaxRAM=8g -XX:MaxRAMPercentage=75 -XX:+UseG1GC -Xlog:gc");
        assertThat(mebibytes(large, "MaxHeapSize")).isEqualTo(6144);
        assertThat(large.out()).contains("Using G1");
    }

    /** The script reads all variables as one list, so one variable stands for all. */
    @Test
    void shouldMakeWayForTheUsersHeapCollectorAndCache() throws IOException {
        String variable = "JAVA_TOOL_OPTIONS";
        assertThat(mebibytes(print(variable, "-Xmx128m -XX:+UseParallelGC"), "MaxHeapSize"))
                .isEqualTo(128);
        assertThat(mebibytes(print(variable, "-Xms3g"), "InitialHeapSize")).isEqualTo(3072);
        assertThat(print(variable, "-XX:+UseZGC -Xlog:gc", "env", "CAIRN_CACHE=")
                        .success())
                .contains("Using The Z Garbage Collector");
        assertThat(printBeforeTheFirstCache(variable, "-Xshare:off").err()).doesNotContain("cairn.cache.script");
    }

    /** With either option, JDK 25 can zero the first four bytes of a copied array (JDK-8380060). */
    @ParameterizedTest
    @EnabledForJreRange(maxVersion = 26)
    @ValueSource(strings = {"CAIRN_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
    void shouldKeepTheObjectHeadersWithWhichArraysAreCopiedCorrectly(String variable) throws IOException {
        Command.Result asked = print(variable, "-XX:+UseCompactObjectHeaders -XX:-UseCompressedClassPointers");
        assertThat(flag(asked, "UseCompactObjectHeaders")).isEqualTo("false");
        assertThat(asked.out()).doesNotContainPattern("UseCompressedClassPointers += false");
        assertThat(asked.err())
                .contains("ignoring -XX:+UseCompactObjectHeaders", "ignoring -XX:-UseCompressedClassPointers");

        Path file = Files.writeString(
                directory.resolve("options"), "-XX:+UseCompactObjectHeaders -XX:-UseCompressedClassPointers");
        Command.Result fromFile = run(DRY_RUN, variable, "-XX:VMOptionsFile=" + file);
        assertThat(flag(fromFile, "UseCompactObjectHeaders")).isEqualTo("false");
        assertThat(fromFile.out()).doesNotContainPattern("UseCompressedClassPointers += false");
    }

    /** Goal: the script reads options where the JVM does. Method: the same options with random quotes and blanks. */
    @Test
    @EnabledForJreRange(maxVersion = 26)
    void shouldSplitOptionsAsTheJvmDoes() {
        long seed = Seed.choose();
        Random random = new Random(seed);
        List<String> options = new ArrayList<>(List.of("-XX:-UseCompressedClassPointers", "-XX:+UseG1GC"));
        options.replaceAll(option -> {
            String quote = random.nextBoolean() ? "'" : "\"";
            int from = random.nextInt(option.length());
            return option.substring(0, from) + quote + option.substring(from) + quote;
        });
        options.add("-XX:OnError=\"report -Xmx64m -javaagent:x -XX:+UseSerialGC\"");
        Collections.shuffle(options, random);
        String value = String.join(List.of(" ", "\t", "\r", "\r\n").get(random.nextInt(4)), options) + "\r";

        Command.Result result = print("JAVA_TOOL_OPTIONS", value);
        assertThat(result.out()).as(Seed.replay(seed)).doesNotContainPattern("UseCompressedClassPointers += false");
        assertThat(flag(result, "UseG1GC")).isEqualTo("true");
        assertThat(Long.parseLong(flag(result, "MaxHeapSize"))).isGreaterThan(64L << 20);
        assertThat(result.out()).contains("report -Xmx64m -javaagent:x -XX:+UseSerialGC");
    }

    @Test
    void shouldLeaveTheMembersLogAndDebuggerToTheMember() {
        Path log = directory.resolve("gc.log");
        String options = "-Xlog:gc:file=" + log + " -Xrunjdwp:transport=none";
        for (String command : List.of("utl version", " gateway --help")) {
            List<String> line =
                    List.of("sh", "-c", "exec \"$0\"" + command, Programs.ours().toString());
            Command.start(line, Map.of("JAVA_TOOL_OPTIONS", options), directory)
                    .await(LIMIT)
                    .success();
        }
        assertThat(log).doesNotExist();
    }

    /** A tool keeps the optimizing compiler, without which a large restore takes half as long again. */
    @ParameterizedTest
    @CsvSource({"' --version', 1, 5000", "utl version, 1, 5000", "utl hashkv, 4, 50000"})
    void shouldCompileLessForAShortCommand(String command, String tier, String threshold) {
        Command.Result result = print("CAIRN_JAVA_OPTS", "", "sh", "-c", "exec \"$0\"" + command);
        assertThat(flag(result, "TieredStopAtLevel")).isEqualTo(tier);
        assertThat(flag(result, "Tier4InvocationThreshold")).isEqualTo(threshold);
    }

    @ParameterizedTest
    @CsvSource({
        "' --version', config.Options",
        "utl version, etcdutl.DefragCommand",
        "utl snapshot status none, logback.classic.Logger"
    })
    void shouldNotLoadWhatAShortCommandDoesNotNeed(String command, String unneeded) {
        List<String> line =
                List.of("sh", "-c", "exec \"$0\"" + command, Programs.ours().toString());
        Map<String, String> variables =
                Map.of("CAIRN_CACHE", "off", "CAIRN_JAVA_OPTS", "-Xlog:class+load -XX:-DisplayVMOutputToStderr");
        assertThat(Command.start(line, variables, directory).await(LIMIT).out())
                .contains(".Main source")
                .doesNotContain(unneeded + " source", "java.sql.");
    }

    @Test
    void shouldUseTheParallelCollectorIfAsked() {
        assertThat(flag(print("CAIRN_GC", "parallel"), "UseParallelGC")).isEqualTo("true");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldFitAToolIntoWhatTheMemberLeavesFree(int version) throws IOException {
        Command.Result beside = printToolInPod(version, 216, 0);
        assertThat(mebibytes(beside, "MaxHeapSize")).isEqualTo(88);
        assertThat(mebibytes(beside, "InitialHeapSize")).isEqualTo(16);
        assertThat(flag(beside, "TieredStopAtLevel")).isEqualTo("1");

        assertThat(mebibytes(printToolInPod(version, 4, 0), "MaxHeapSize"))
                .as("without a member")
                .isEqualTo(256);
        assertThat(mebibytes(printToolInPod(version, 4, 396), "MaxHeapSize"))
                .as("alone with a snapshot in a tmpfs")
                .isEqualTo(256);

        Command.Result refused = printToolInPod(version, 300, 100);
        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.out()).isEmpty();
        assertThat(refused.err()).contains("uses 400 of 512 MiB", "a container of its own");
    }

    @ParameterizedTest
    @CsvSource({
        "' --version', etcd Version",
        "' --help', --data-dir",
        "utl version, etcdutl version",
        "utl --version, (Cairn "
    })
    void shouldPrintVersionAndHelpInAPodThatHasNoRoomForATool(String command, String text) throws IOException {
        Command.Result result = runInPod(2, 470, 0, command, "-XX:+PrintFlagsFinal -XX:-DisplayVMOutputToStderr");
        assertThat(result.exit()).as(result.err()).isZero();
        assertThat(result.out() + result.err()).contains(text);
        assertThat(mebibytes(result, "MaxHeapSize")).isEqualTo(8);
        assertThat(flag(result, "UseCompiler")).isEqualTo("false");
        assertThat(flag(runInPod(2, 440, 0, command, DRY_RUN), "UseCompiler")).isEqualTo("true");

        assertThat(runInPod(2, 490, 0, command, "").err()).contains("uses 490 of 512 MiB");
    }

    private Command.Result printToolInPod(int version, long processMebibytes, long tmpfsMebibytes) throws IOException {
        return runInPod(version, processMebibytes, tmpfsMebibytes, "utl doctor", DRY_RUN);
    }

    /**
     * Runs a command with a member's heap options. In a private mount namespace, files stand for a control group of 512
     * MiB, of which the page cache fills all that is not used.
     *
     * @param command what follows "etcd" in the command line
     */
    private Command.Result runInPod(
            int version, long processMebibytes, long tmpfsMebibytes, String command, String moreOptions)
            throws IOException {
        assumeTrue(Command.run(List.of("sh", "-c", "unshare -m true"), LIMIT).exit() == 0, "Skipped: needs root");
        boolean v1 = version == 1;
        long limit = 512 << 20;
        long halfOfCache = (limit - ((processMebibytes + tmpfsMebibytes) << 20)) / 2;
        Path group = Files.createDirectories(directory.resolve(v1 ? "groups/memory/pod" : "groups"));
        Files.writeString(directory.resolve("own"), v1 ? "4:memory:/pod/container\n" : "0::/\n");
        Files.writeString(group.resolve(v1 ? "memory.limit_in_bytes" : "memory.max"), limit + "\n");
        Files.writeString(group.resolve(v1 ? "memory.usage_in_bytes" : "memory.current"), limit + "\n");
        String cache = "active_file " + halfOfCache + "\ninactive_file " + halfOfCache + "\n";
        String stat = (v1 ? "rss " : "anon ") + (processMebibytes << 20) + "\n" + cache;
        Files.writeString(group.resolve("memory.stat"), v1 ? stat + stat.replaceAll("(?m)^", "total_") : stat);
        String script =
                "mount --bind groups /sys/fs/cgroup && mount --bind own /proc/$$/cgroup && exec \"$0\"" + command;
        String options = "-Xms256m -Xmx256m -XX:-UseContainerSupport " + moreOptions;
        return Command.start(
                        List.of(
                                "unshare",
                                "-m",
                                "--propagation=private",
                                "sh",
                                "-c",
                                script,
                                Programs.ours().toString()),
                        Map.of("CAIRN_PROFILE", "", "CAIRN_JAVA_OPTS", options),
                        directory)
                .await(LIMIT);
    }

    @Test
    void shouldRecognizeOptionsInQuotes() {
        Command.Result result = print("JDK_JAVA_OPTIONS", "\"-XX:+UseG1GC\" '-XX:MaxRAM=512m'");
        assertThat(flag(result, "UseG1GC")).isEqualTo("true");
        assertThat(mebibytes(result, "MaxHeapSize")).isEqualTo(224);
    }

    @Test
    void shouldSayThatALimitIsTooSmall() {
        Command.Result result = print("CAIRN_JAVA_OPTS", "-XX:MaxRAM=96m");
        result.success();
        assertThat(result.err().lines().filter(line -> line.startsWith("{")))
                .map(line -> JsonParser.parseString(line)
                        .getAsJsonObject()
                        .get("msg")
                        .getAsString())
                .anyMatch(message -> message.contains("96 MiB") && message.contains("at least 128 MiB"));
    }

    @Test
    void shouldServeSmallPutsIn128Mebibytes() throws Exception {
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)
                .withFailPoints()
                .withVariables(
                        Map.of("CAIRN_JAVA_OPTS", "-XX:MaxRAM=128m", "CAIRN_PROFILE", "", "CAIRN_CACHE", "off"))) {
            server.start();
            put(server, 30_000, 1000);
            // While the disk is slow, more than the whole heap arrives.
            FailPointControl.set(server, "beforeCommit", "1*sleep(3000)");
            put(server, 2000, 24_000);
        }
    }

    /** Counts the memory that the kernel cannot take back, and leaves a tenth of the limit for the rest. */
    private static void put(ServerProcess server, int count, int valueBytes) throws Exception {
        ManagedChannel channel =
                NettyChannelBuilder.forTarget(server.target()).usePlaintext().build();
        try {
            Deque<Future<?>> pending = new ArrayDeque<>();
            for (int i = 1; i <= count; i++) {
                pending.add(KVGrpc.newFutureStub(channel)
                        .put(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("key" + i % 2000))
                                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                                .build()));
                if (pending.size() == 100) {
                    pending.remove().get();
                }
                if (i % 1000 == 0) {
                    assertThat(anonymousMebibytes(server)).isLessThan(115);
                }
            }
        } finally {
            channel.shutdownNow();
        }
    }

    private static long anonymousMebibytes(ServerProcess server) throws IOException {
        Matcher kibibytes = Pattern.compile("RssAnon:\\s+(\\d+)")
                .matcher(Files.readString(Path.of("/proc/" + server.pid() + "/status")));
        assertThat(kibibytes.find()).isTrue();
        return Long.parseLong(kibibytes.group(1)) >> 10;
    }
}
