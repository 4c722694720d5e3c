package dev.cairn.it.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: {@code bin/etcd} starts the server like etcd is started, with a suitable Java version and a class cache that
 * other users cannot modify, and does not run an outdated build in silence. Method: the behaviour of the JVM is tested
 * with a real one, the decisions of the script with a fake one that prints its arguments.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(180)
class StartScriptTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /**
     * A fake JVM: creates the requested cache, fails at that if the file "broken" exists, and notes its settings in
     * the file "training". It takes its build from the file "build", and otherwise prints its options.
     */
    private static final String REPEATING_JAVA = """
            #!/bin/sh
            for argument; do
                case $argument in
                    -Xinternalversion) cat build; exit ;;
                    -XX:AOTMode=*) { echo "$@" && env; } >>training ;;
                    -XX:AOTCacheOutput=*) cat broken 2>/dev/null && exit 7; echo classes >"${argument#*=}"; exit ;;
                esac
            done
            printf '%s\\n' "$0" "$@" "$JAVA_TOOL_OPTIONS" "$JDK_JAVA_OPTIONS" "$_JAVA_OPTIONS"
            """;

    /** The second line of {@code --version}, for a build of a Git checkout. */
    private static final Pattern COMMIT = Pattern.compile(
            "Git SHA: (?<commit>\\p{XDigit}+) \\((?<version>Cairn [^+]+)\\+(?<date>\\d{8})\\.\\k<commit>\\)");

    private static final String JAR = "deploy/target/dist/cairn-1/lib/cairn.jar";

    /** Files of a fake checkout that the jar is built from. */
    private static final List<String> SOURCES = List.of(
            "pom.xml",
            "deploy/pom.xml",
            "deploy/src/assembly/program.xml",
            "raft/pom.xml",
            "raft/src/main/java/Node.java",
            "server/console/pom.xml",
            "server/console/src/main/resources/page.js");

    private static final List<String> OTHER_FILES = List.of(
            "README.md",
            "docs/reference/flags.md",
            "default.etcd/member/wal/0.wal",
            "raft/src/test/java/NodeTest.java",
            "raft/target/classes/Node.class",
            "bench/pom.xml",
            "client/core/pom.xml",
            "embedded/core/pom.xml",
            "integration-tests/pom.xml",
            "support/testing/pom.xml",
            "support/testing/src/main/java/Ports.java");

    @TempDir
    Path directory;

    private Path distribution;

    @BeforeEach
    void makeDistribution() throws IOException {
        // Another user must be able to read it.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        distribution = Files.createDirectory(directory.resolve("cairn"));
        Files.createDirectories(distribution.resolve("lib"));
        copyScripts(distribution);
        Files.writeString(distribution.resolve("lib/cairn.jar"), "");
    }

    private void copyScripts(Path to) {
        start(Map.of(), "cp", "-R", Programs.repository().resolve("bin").toString(), to.toString())
                .success();
    }

    private Path java(String name, String version) throws IOException {
        Path home = directory.resolve(name);
        Files.createDirectories(home.resolve("bin"));
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
        Path program = Files.writeString(home.resolve("bin/java"), REPEATING_JAVA);
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
        return home;
    }

    private Command.Result start(Map<String, String> variables, String... command) {
        return Command.start(List.of(command), variables, directory).input("").await(LIMIT);
    }

    private List<Path> caches(Path place) throws IOException {
        if (!Files.exists(place)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(place)) {
            return files.toList();
        }
    }

    @Test
    void shouldEndOfInterruptsAndReadUtf8WhateverTheScriptAndTheLocale() throws Exception {
        int port = Ports.next();
        // Written as bytes, since a JVM passes arguments to a child process in its own locale.
        Path script = Files.writeString(
                directory.resolve("script"),
                """
                unset LANG LC_ALL LC_CTYPE
                export ETCD_INITIAL_CLUSTER_TOKEN=标记
                ETCD --name 节点 --data-dir 数据 --warning-unary-request-duration=1µs \
                    --listen-client-urls http://127.0.0.1:0 --advertise-client-urls http://127.0.0.1:1 \
                    --listen-peer-urls http://127.0.0.1:PORT --initial-advertise-peer-urls http://127.0.0.1:PORT \
                    --initial-cluster 节点=http://127.0.0.1:PORT >log 2>&1 &
                until grep -q 'ready to serve' log || ! kill -0 $!; do sleep 0.1; done
                kill -INT $!
                wait $!
                echo "status $?"
                """.replace("ETCD --", Programs.ours() + " --").replace("PORT", Integer.toString(port)),
                UTF_8);
        Command.Result result = start(Map.of("CAIRN_PROFILE", "small"), "sh", script.toString());
        assertThat(result.out()).as("%s", result).isEqualTo("status 0\n");
        assertThat(Files.readString(directory.resolve("log")))
                .contains("\"name\":\"节点\"", "closed etcd server")
                .doesNotContain("cannot", "fatal");
        assertThat(start(Map.of(), "sh", "-c", "ls").out()).contains("数据");
    }

    @Test
    void shouldAnswerQuestionsAndMistakesWithoutAClassCache() throws Exception {
        Map<String, String> variables =
                Map.of("CAIRN_CACHE", directory.resolve("caches").toString());
        Command.Result version = start(variables, Programs.ours().toString(), "--version");
        assertThat(version.success()).startsWith("etcd Version: ");
        Command.Result mistake = start(variables, Programs.ours().toString(), "--no-such-flag");
        assertThat(mistake.exit()).as("%s", mistake).isEqualTo(2);
        assertThat(mistake.err()).contains("-no-such-flag");
        assertThat(caches(directory.resolve("caches"))).isEmpty();
    }

    @Test
    void shouldBeEtcdutlThroughEveryLinkToIt() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("tool"), distribution.resolve("bin/etcdutl"));
        Map<String, String> variables =
                Map.of("CAIRN_JAVA_HOME", java("jdk", "25").toString());
        assertThat(start(variables, link.toString(), "version").success()).contains("dev.cairn.etcdutl.Main");
    }

    @Test
    void shouldExplainACopyOfTheScriptAndADeletedWorkingDirectory() throws IOException {
        Path script = distribution.resolve("bin/etcd");
        Path copy = Files.copy(script, distribution.resolve("etcd"));
        assertThat(start(Map.of(), "sh", copy.toString()).err()).contains("install a symbolic link");
        assertThat(start(Map.of(), "sh", "-c", "mkdir x && cd x && rmdir ../x && exec $0", script.toString())
                        .err())
                .contains("the working directory was deleted");
    }

    @Test
    void shouldNameTheCommitOfTheBuildAndItsDate() {
        Path git = Programs.repository().resolve(".git");
        Matcher build = COMMIT.matcher(version());
        boolean namesCommit = build.find();
        assertThat(namesCommit).as("the version names a commit").isEqualTo(Files.exists(git));
        if (namesCommit) {
            Map<String, String> variables = Map.of("GIT_DIR", git.toString());
            String seconds = start(
                            variables, "git", "log", "-1", "--no-show-signature", "--format=%ct", build.group("commit"))
                    .success();
            assertThat(LocalDate.parse(build.group("date"), DateTimeFormatter.BASIC_ISO_DATE))
                    .isEqualTo(LocalDate.ofInstant(
                            Instant.ofEpochSecond(Long.parseLong(seconds.strip())), ZoneOffset.UTC));
        }
    }

    private String version() {
        return start(Map.of(), Programs.repository().resolve("bin/etcd").toString(), "--version")
                .success();
    }

    /** A checkout whose build is younger than all its files. It has no {@code mvnw}, so a build would fail. */
    private Path builtCheckout() throws IOException {
        Path checkout = directory.resolve("a checkout");
        for (String file : Stream.of(SOURCES, OTHER_FILES, List.of(JAR))
                .flatMap(List::stream)
                .toList()) {
            Files.createDirectories(checkout.resolve(file).getParent());
            Files.writeString(checkout.resolve(file), "");
        }
        copyScripts(checkout);
        try (Stream<Path> files = Files.walk(checkout)) {
            for (Path file : files.toList()) {
                Files.setLastModifiedTime(file, FileTime.from(Instant.parse("2020-01-01T00:00:00Z")));
            }
        }
        // As in a real build, the jar has a fixed time that is older than the sources.
        Files.setLastModifiedTime(checkout.resolve(JAR), FileTime.fromMillis(0));
        Files.setLastModifiedTime(
                checkout.resolve("deploy/target/dist"), FileTime.from(Instant.parse("2020-01-02T00:00:00Z")));
        return checkout;
    }

    /** Starts the checkout's jar and returns what the script wrote to standard error. */
    private String warningsOf(Path checkout) throws IOException {
        Command.Result result = start(
                Map.of("CAIRN_JAVA_HOME", java("java", "25.0.1").toString(), "CAIRN_CACHE", "off"),
                checkout.resolve("bin/etcd").toString());
        assertThat(result.success()).contains(JAR);
        return result.err();
    }

    @ParameterizedTest
    @FieldSource("SOURCES")
    void shouldWarnInJsonWhenASourceIsNewerThanTheBuild(String source) throws Exception {
        Path checkout = builtCheckout();
        assertThat(warningsOf(checkout)).isEmpty();
        Files.writeString(checkout.resolve(source), "edited");
        String warning = warningsOf(checkout);
        assertThat(warning).hasLineCount(1);
        JsonObject line = JsonParser.parseString(warning).getAsJsonObject();
        assertThat(line.get("level").getAsString()).isEqualTo("warn");
        assertThat(Instant.parse(line.get("ts").getAsString())).isBeforeOrEqualTo(Instant.now());
        assertThat(line.get("msg").getAsString()).contains("newer than this build", "./mvnw");
    }

    @Test
    void shouldWarnOfADeletedSourceUntilTheNextBuild() throws Exception {
        Path checkout = builtCheckout();
        Files.delete(checkout.resolve("raft/src/main/java/Node.java"));
        assertThat(warningsOf(checkout)).contains("newer than this build");
        Files.setLastModifiedTime(checkout.resolve("deploy/target/dist"), FileTime.from(Instant.now()));
        assertThat(warningsOf(checkout)).isEmpty();
    }

    @Test
    void shouldNotWarnOfFilesThatAreNotPartOfTheServer() throws Exception {
        Path checkout = builtCheckout();
        for (String file : OTHER_FILES) {
            Files.delete(checkout.resolve(file));
            Files.writeString(checkout.resolve(file), "edited");
        }
        assertThat(warningsOf(checkout)).isEmpty();
    }

    @Test
    void shouldUseTheJavaThatTheEnvironmentNames() throws Exception {
        String etcd = distribution.resolve("bin/etcd").toString();
        Path current = java("current", "25.0.1");
        Map<String, String> variables = Map.of("JAVA_HOME", current.toString(), "CAIRN_CACHE", "off");
        assertThat(start(variables, etcd).success()).startsWith(current + "/bin/java\n");
        Path old = java("old", "24.0.2");
        assertThat(start(Map.of("JAVA_HOME", old.toString(), "CAIRN_CACHE", "off"), etcd)
                        .out())
                .doesNotContain(old.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.8.0_1", "24.0.2"})
    void shouldRefuseAnOlderJavaInOneSentence(String version) throws Exception {
        Path java = java("java", version);
        Command.Result result = startWith(java, distribution);
        assertThat(result.exit()).isOne();
        assertThat(result.out() + result.err())
                .isEqualTo(
                        "etcd: Cairn needs Java 25 or later, but CAIRN_JAVA_HOME=" + java + " has " + version + "\n");
    }

    /** {@code JvmOptionsTest} shows what a real JVM makes of the options. */
    @Test
    void shouldLeaveTheObjectHeadersToAJavaThatCopiesArraysCorrectly() throws Exception {
        String asked = "CAIRN_JAVA_OPTS=-XX:+UseCompactObjectHeaders";
        assertThat(startWith(java("affected", "26.0.2"), distribution, asked).success())
                .contains("-XX:-UseCompactObjectHeaders")
                .doesNotContain("-XX:+UseCompactObjectHeaders");
        Command.Result fixed = startWith(java("fixed", "27"), distribution, asked);
        assertThat(fixed.success())
                .contains("-XX:+UseCompactObjectHeaders")
                .doesNotContain("-XX:-UseCompactObjectHeaders");
        assertThat(fixed.err()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "JAVA_TOOL_OPTIONS, -javaagent:/a.jar=9404:rules.yaml",
        "JDK_JAVA_OPTIONS, -Dcom.sun.management.jmxremote.port=9010",
        "_JAVA_OPTIONS, -agentpath:/a.so",
        "CAIRN_JAVA_OPTS, -agentlib:jdwp=address=5005",
        "CAIRN_JAVA_OPTS, -XX:StartFlightRecording=filename=a.jfr"
    })
    void shouldLeaveMonitoringToTheServerAndTheClassCacheToTools(String variable, String option) throws Exception {
        Path java = java("java", "25.0.1");
        String setting = variable + "=-Dfirst " + option + " -Dlast";
        startWith(java, distribution, "CAIRN_PREPARE=yes", setting).success();
        assertThat(directory.resolve("training")).content().contains("AOTMode").doesNotContain(option);

        Command.Result server = startWith(java, distribution, setting);
        assertUnused(server, option.replaceFirst("=.*", ""));
        assertThat(server.out()).contains(option);
        assertThat(startTool(java, setting, "doctor"))
                .contains("-Dfirst", "-Dlast", "-XX:AOTCache=")
                .doesNotContain(option);
    }

    @Test
    void shouldKeepAgentsInQuotesFromATool() throws Exception {
        String options = "\"-javaagent:/a b.jar\" -Dkept='c d' -javaagent:'/e f.jar'=g '-agentpath:/h i.so'";
        assertThat(startTool(java("java", "25.0.1"), "JAVA_TOOL_OPTIONS=" + options, "version"))
                .contains(" -Dkept='c d'\n")
                .doesNotContain("agent", "b.jar");
    }

    private String startTool(Path java, String setting, String command) {
        String tool = distribution.resolve("bin/etcdutl").toString();
        return start(Map.of("CAIRN_JAVA_HOME", java.toString(), "CAIRN_CACHE", ""), "env", setting, tool, command)
                .success();
    }

    @Test
    void shouldTakeAClassCacheOnlyFromWhereNobodyElseCanWrite() throws Exception {
        String etcd = distribution.resolve("bin/etcd").toString();
        String java = java("java", "25.0.1").toString();
        Map<String, String> variables = Map.of("CAIRN_JAVA_HOME", java, "CAIRN_CACHE", "");
        Map<String, String> prepare = Map.of("CAIRN_JAVA_HOME", java, "CAIRN_CACHE", "", "CAIRN_PREPARE", "yes");
        Path own = distribution.resolve("cache");

        assertThat(start(variables, etcd).success()).contains("-Dcairn.cache.script=" + etcd);
        assertThat(caches(own)).isEmpty();
        start(prepare, etcd).success();
        assertThat(start(variables, etcd).success()).contains("-XX:AOTCache=" + own);
        Path cache = caches(own).get(0);

        // A cache that other users could modify is not used, but created again.
        Files.writeString(own.resolve("classes-of-others"), "");
        Files.setPosixFilePermissions(own, PosixFilePermissions.fromString("rwxrwxr-x"));
        assertThat(start(variables, etcd).success()).doesNotContain("AOTCache").contains("-Dcairn.cache.script=");
        start(prepare, etcd).success();
        assertThat(start(variables, etcd).success()).contains("-XX:AOTCache=" + cache);
        assertThat(caches(own)).containsExactly(cache);
        assertThat(Files.getPosixFilePermissions(own)).isEqualTo(PosixFilePermissions.fromString("rwxr-xr-x"));

        // A configured directory is not changed.
        Path shared = Files.createDirectory(directory.resolve("shared"));
        Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
        Files.move(cache, shared.resolve(cache.getFileName()));
        Command.Result refused = start(Map.of("CAIRN_JAVA_HOME", java, "CAIRN_CACHE", shared.toString()), etcd);
        assertThat(refused.success()).doesNotContain("AOTCache", "cairn.cache.script");
        assertThat(refused.err()).contains("others can write to " + shared);
    }

    private Command.Result startWith(Path java, Path cairn, String... variables) {
        List<String> command = new ArrayList<>(List.of("env", "CAIRN_CACHE=", "CAIRN_JAVA_HOME=" + java));
        command.addAll(List.of(variables));
        command.add(cairn.resolve("bin/etcd").toString());
        return start(Map.of(), command.toArray(String[]::new));
    }

    @Test
    void shouldUseTheClassCacheOfACopiedDistribution() throws Exception {
        Path java = java("java", "25.0.1");
        startWith(java, distribution, "CAIRN_PREPARE=yes").success();
        Path copy = directory.resolve("a copy");
        start(Map.of(), "cp", "-a", distribution.toString(), copy.toString()).success();
        // None of these concerns the JVM: fractions of a second, links, modes, other files and their blocks, the zone.
        Path jar = copy.resolve("lib/cairn.jar");
        Files.setLastModifiedTime(
                jar, FileTime.from(Files.getLastModifiedTime(jar).toInstant().truncatedTo(ChronoUnit.SECONDS)));
        Files.createLink(directory.resolve("link"), jar);
        Files.setPosixFilePermissions(jar, PosixFilePermissions.fromString("r--r--r--"));
        Files.writeString(copy.resolve("lib/notes"), "text");

        Command.Result result = startWith(java, copy, "TZ=JST-9");
        assertThat(result.success()).contains("-XX:AOTCache=" + copy.resolve("cache"));
        assertThat(result.err()).isEmpty();
    }

    @Test
    void shouldGiveAToolTheClassCacheOnlyIfItIsReady() throws Exception {
        Path java = java("java", "25.0.1");
        Map<String, String> variables =
                Map.of("CAIRN_JAVA_HOME", java.toString(), "CAIRN_CACHE", "", "CAIRN_PROFILE", "");
        String etcd = distribution.resolve("bin/etcd").toString();
        String tool = distribution.resolve("bin/etcdutl").toString();
        assertThat(start(variables, tool, "doctor").success()).doesNotContain("AOTCache", "cairn.cache.script");
        assertThat(caches(distribution.resolve("cache"))).isEmpty();

        startWith(java, distribution, "CAIRN_PREPARE=yes").success();
        assertThat(start(variables, tool, "doctor").success()).contains("-XX:AOTCache=", "-XX:-AOTReplayTraining");
        assertThat(start(variables, etcd).success()).contains("-XX:AOTCache=").doesNotContain("AOTReplayTraining");
        assertThat(start(variables, tool, "version").success()).doesNotContain("AOTCache");
        assertThat(start(variables, etcd, "--version").success()).doesNotContain("AOTCache");

        Files.setPosixFilePermissions(distribution.resolve("cache"), PosixFilePermissions.fromString("rwxrwxrwx"));
        Command.Result unusable = start(variables, tool, "doctor");
        assertThat(unusable.success()).doesNotContain("AOTCache");
        assertThat(unusable.err()).isEmpty();
    }

    private static void assertUnused(Command.Result result, String reason) {
        assertThat(result.success()).doesNotContain("AOTCache");
        assertThat(result.err()).hasLineCount(1).contains("not using a class cache", reason);
    }

    @Test
    void shouldSayInOneLineWhyAClassCacheIsNotUsed() throws Exception {
        Path java = java("java", "25.0.1");
        Path jar = Files.writeString(distribution.resolve("lib/cairn.jar"), "build 1");
        FileTime built = Files.getLastModifiedTime(jar);
        assertThat(startWith(java, distribution).err()).as("without a cache").isEmpty();
        startWith(java, distribution, "CAIRN_PREPARE=yes").success();

        assertUnused(startWith(java("next", "26"), distribution), "not made with Java 26");
        assertUnused(startWith(java("newer", "25.0.2"), distribution), "another JDK");
        Path build = Files.writeString(directory.resolve("build"), "another build of this version");
        assertUnused(startWith(java, distribution), "another JDK");
        Files.delete(build);
        Files.setLastModifiedTime(jar, FileTime.fromMillis(0));
        assertUnused(startWith(java, distribution), jar + " has changed");
        // All builds have the same time, and two may have the same size. The JVM would run the classes of the first.
        Files.setLastModifiedTime(Files.writeString(jar, "build 2"), built);
        assertUnused(startWith(java, distribution), jar + " has changed");
        Files.setLastModifiedTime(Files.writeString(jar, "build 1"), built);
        assertThat(startWith(java, distribution).success()).contains("AOTCache");
        assertUnused(startWith(java, distribution, "CAIRN_JAVA_OPTS=-XX:+UseZGC"), "-XX:+UseZGC");
        assertUnused(startWith(java, distribution, "JDK_JAVA_OPTIONS=--add-modules=jdk.jfr"), "--add-modules");
        Files.setPosixFilePermissions(distribution.resolve("cache"), PosixFilePermissions.fromString("rwxrwxrwx"));
        assertUnused(startWith(java, distribution), "others can write");
    }

    @Test
    void shouldExplainSettingsThatItCannotUse() throws Exception {
        Path java = java("java", "28");
        assertUnused(startWith(java, distribution, "CAIRN_CACHE=" + directory + "/a:b"), "colon");
        for (String setting : List.of("CAIRN_GC=G1", "CAIRN_PROFILE=large", "CAIRN_PREPARE=true")) {
            assertThat(startWith(java, distribution, setting).err()).contains(setting);
        }
        startWith(java, distribution, "CAIRN_PREPARE=yes").success();
        assertUnused(startWith(java, distribution, "JDK_JAVA_OPTIONS=\"-XX:+UseZGC\""), "-XX:+UseZGC");
        assertThat(startWith(java, Files.move(distribution, directory.resolve("a:b")))
                        .err())
                .contains("the path has a colon");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "class", "clashes\n", "classes\nand more"})
    void shouldReplaceADamagedClassCache(String damaged) throws Exception {
        Path java = java("java", "25.0.1");
        startWith(java, distribution, "CAIRN_PREPARE=yes").success();
        Path cache = caches(distribution.resolve("cache")).get(0);
        Files.delete(cache);
        Files.writeString(cache, damaged);

        Command.Result result = startWith(java, distribution);
        assertUnused(result, cache + " is damaged");
        assertThat(result.out()).contains("-Dcairn.cache.script=");
        startWith(java, distribution, "CAIRN_PREPARE=yes").success();
        assertThat(startWith(java, distribution).success()).contains("-XX:AOTCache=" + cache);
        assertThat(caches(distribution.resolve("cache"))).containsExactly(cache);
    }

    @Test
    void shouldRepeatAFailedClassCacheOnlyOnRequest() throws Exception {
        String etcd = distribution.resolve("bin/etcd").toString();
        Path own = directory.resolve("caches");
        Map<String, String> variables =
                Map.of("CAIRN_JAVA_HOME", java("java", "25.0.1").toString(), "CAIRN_CACHE", own.toString());
        Path broken = Files.writeString(directory.resolve("broken"), "the JVM's reason");
        Command.Result failed = start(variables, "env", "CAIRN_PREPARE=yes", etcd);
        assertThat(failed.err()).contains("failed to create the class cache (exit status 7)", "the JVM's reason");
        assertThat(failed.exit()).isEqualTo(1);
        Files.delete(broken);
        // Like a server, this keeps the standard input open.
        Command.start(List.of("env", "CAIRN_PREPARE=background", etcd), variables, directory)
                .await(LIMIT)
                .success();
        assertThat(caches(own)).singleElement().asString().endsWith(".failed");
        assertThat(start(variables, "env", "CAIRN_PREPARE=yes", etcd).err()).contains("created the class cache");
        assertThat(caches(own)).singleElement().asString().doesNotEndWith(".failed");
    }

    @Test
    void shouldUseTheClassCacheThatCameWithTheDistribution() throws Exception {
        String etcd = distribution.resolve("bin/etcd").toString();
        Map<String, String> variables = Map.of(
                "CAIRN_JAVA_HOME",
                java("java", "25.0.1").toString(),
                "CAIRN_CACHE",
                "",
                "HOME",
                directory.resolve("home").toString());
        Path own = distribution.resolve("cache");
        assertThat(start(variables, "env", "CAIRN_PREPARE=yes", etcd).success()).isEmpty();
        Files.setPosixFilePermissions(distribution, PosixFilePermissions.fromString("r-xr-xr-x"));
        try {
            boolean isRoot = start(Map.of(), "id", "-u").out().equals("0\n");
            Command.Result service = isRoot
                    ? start(variables, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", etcd)
                    : start(variables, etcd);
            assertThat(service.success()).contains("-XX:AOTCache=" + caches(own).get(0));
            assertThat(directory.resolve("home")).doesNotExist();
        } finally {
            Files.setPosixFilePermissions(distribution, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }
}
