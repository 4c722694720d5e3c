package dev.cairn.it.suite;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: etcd's own tests of its user-visible behaviour pass with our server instead of etcd's. Method: the compiled
 * suite is run with a directory that contains our server and the official tools. Skipped tests are listed with their
 * reasons, and each entry of the list must refer to an existing test.
 *
 * <p>Each test of the suite runs in its own process. One runs at a time, because the suite gives members only a few
 * seconds to start. With more cores, {@code -Dcairn.suite.jobs=N} runs several in network namespaces, if the user may
 * create those. {@code -Dcairn.suite.run=regex} selects top-level tests.
 */
@Tag("suite")
@Timeout(value = 45, unit = TimeUnit.MINUTES)
class CommonSuiteTest {
    /** For one test; several times the duration of the longest. */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    private static final int JOBS = Integer.getInteger("cairn.suite.jobs", 1);

    /** A test that panics does not stop its members. They end with its PID namespace. */
    private static final List<String> IN_NAMESPACE = List.of(
            "unshare",
            "--net",
            "--pid",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-c",
            "ip link set lo up && exec \"$@\"",
            "sh");

    private static final Pattern RESULT = Pattern.compile("^ *--- (PASS|FAIL|SKIP): (\\S+) \\([0-9.]+s\\)");
    private static final int OUTPUT_MAX = 20_000;

    @TempDir
    Path directory;

    /** A line of the list: a test name with its levels, and the reason why these tests are skipped. */
    private record Omission(String name, String reason) {
        /** The expression for {@code -test.skip}. */
        String expression() {
            return Stream.of(name.split("/", -1))
                    .map(level -> level.equals("*") ? "" : "^" + quote(level) + "$")
                    .collect(joining("/"));
        }

        boolean isWholeTest() {
            return !name.contains("/");
        }

        private static String quote(String text) {
            return text.replaceAll("([\\\\.+*?()|\\[\\]{}^$])", "\\\\$1");
        }
    }

    /** A finished process of the suite with one top-level test. */
    private record Run(String test, Command.Result result) {
        /** The names of the test and of its subtests with this outcome. */
        List<String> names(String outcome) {
            return result.out()
                    .lines()
                    .map(RESULT::matcher)
                    .filter(matcher -> matcher.find() && matcher.group(1).equals(outcome))
                    .map(matcher -> matcher.group(2))
                    .toList();
        }

        boolean passed() {
            return result.exit() == 0 && names("PASS").contains(test);
        }
    }

    @Test
    void shouldPassTheTestsOfEtcd() throws Exception {
        List<Omission> omissions = omissions();
        List<String> tests = tests(omissions);
        List<String> suite = List.of(
                Programs.real("common.test").toString(),
                "-bin-dir=" + programs(),
                "-test.v",
                "-test.timeout=" + LIMIT.toMinutes() + "m",
                "-test.skip=" + omissions.stream().map(Omission::expression).collect(joining("|")));
        Path folder = workingDirectory();
        boolean isolated = canCreateNamespaces();
        List<String> command = isolated ? concat(IN_NAMESPACE, suite) : suite;

        List<Run> runs = runAll(command, folder, tests, isolated ? JOBS : 1);
        report(runs, omissions);
        assertThat(runs.stream().filter(run -> !run.passed()).map(run -> run.test() + ": " + tail(run.result())))
                .as("tests that failed")
                .isEmpty();
    }

    /** The top-level tests to run. */
    private static List<String> tests(List<Omission> omissions) {
        List<String> all = Command.run(List.of(Programs.real("common.test").toString(), "-test.list", "."), LIMIT)
                .success()
                .lines()
                .toList();
        List<String> omitted = omissions.stream()
                .filter(Omission::isWholeTest)
                .map(Omission::name)
                .toList();
        assertThat(omitted).as("tests in the list that the suite has").isSubsetOf(all);
        List<String> tests = all.stream()
                .filter(test -> !omitted.contains(test))
                .filter(Pattern.compile(System.getProperty("cairn.suite.run", ""))
                        .asPredicate())
                .toList();
        assertThat(tests).as("selected tests").isNotEmpty();
        return tests;
    }

    private static boolean canCreateNamespaces() {
        try {
            return Command.run(concat(IN_NAMESPACE, List.of("true")), LIMIT).exit() == 0;
        } catch (UncheckedIOException e) {
            // There is no program unshare.
            return false;
        }
    }

    private static List<Run> runAll(List<String> command, Path folder, List<String> tests, int jobs)
            throws InterruptedException, ExecutionException {
        ExecutorService pool = Executors.newFixedThreadPool(jobs);
        try {
            List<Future<Run>> started = tests.stream()
                    .map(test -> pool.submit(() -> run(command, folder, test)))
                    .toList();
            List<Run> runs = new ArrayList<>();
            for (Future<Run> run : started) {
                runs.add(run.get());
            }
            return runs;
        } finally {
            pool.shutdownNow();
        }
    }

    private static Run run(List<String> command, Path folder, String test) {
        List<String> arguments = concat(command, List.of("-test.run=^" + test + "$"));
        return new Run(
                test,
                Command.start(arguments, Map.of("E2E_TEST_MINIMAL", "true"), folder)
                        .input("")
                        .await(LIMIT.plusMinutes(1)));
    }

    private static List<String> concat(List<String> first, List<String> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }

    private static int count(List<Run> runs, String outcome) {
        return runs.stream().mapToInt(run -> run.names(outcome).size()).sum();
    }

    /** Every run logs the counts and the reasons, including successful ones. */
    @SuppressWarnings("SystemOut")
    private static void report(List<Run> runs, List<Omission> omissions) {
        Map<String, List<String>> byReason = new LinkedHashMap<>();
        omissions.forEach(omission -> byReason.computeIfAbsent(omission.reason, key -> new ArrayList<>())
                .add(omission.name));
        StringBuilder text = new StringBuilder("etcd's suite: ");
        text.append(count(runs, "PASS")).append(" passed, ");
        text.append(count(runs, "FAIL")).append(" failed, ");
        text.append(count(runs, "SKIP")).append(" skipped by the suite itself; left out:\n");
        byReason.forEach((reason, left) -> text.append("  ")
                .append(left.size())
                .append(": ")
                .append(reason)
                .append(": ")
                .append(String.join(", ", left))
                .append('\n'));
        System.out.println(text);
    }

    private static List<Omission> omissions() throws IOException {
        List<Omission> omissions = new ArrayList<>();
        for (String line : Files.readAllLines(Programs.oracleSources().resolve("common-skip.tsv"))) {
            if (!line.startsWith("#")) {
                String[] columns = line.split("\t", -1);
                assertThat(columns).as(line).hasSize(2).doesNotContain("");
                omissions.add(new Omission(columns[0], columns[1]));
            }
        }
        // Go uses the first alternative that matches the levels compared so far, and an alternative with more levels
        // matches every shorter name in this sense.
        omissions.sort(Comparator.comparingInt(omission -> omission.name.split("/", -1).length));
        return omissions;
    }

    /** A directory with our server, named etcd, and the official tools. */
    private Path programs() throws IOException {
        Path programs = Files.createDirectory(directory.resolve("programs"));
        Path server = programs.resolve("etcd");
        // The suite asks for the version before each start of a member, which would start another JVM each time.
        Path version = Files.writeString(
                directory.resolve("version"),
                Command.run(List.of(Programs.ours().toString(), "--version"), LIMIT)
                        .success());
        // A script sets the profile, since the suite does not pass on environment variables.
        Files.writeString(server, """
                #!/bin/sh
                [ "$*" != --version ] || exec cat '%s'
                CAIRN_PROFILE=%s exec '%s' "$@"
                """.formatted(version, Programs.profile(), Programs.ours()));
        Files.setPosixFilePermissions(server, PosixFilePermissions.fromString("rwxr-xr-x"));
        for (String tool : List.of("etcdctl", "etcdutl")) {
            Files.createSymbolicLink(programs.resolve(tool), Programs.real(tool));
        }
        return programs;
    }

    /** The suite expects its certificates in {@code ../fixtures}. */
    private Path workingDirectory() throws IOException {
        Files.createSymbolicLink(directory.resolve("fixtures"), Programs.real("fixtures"));
        return Files.createDirectory(directory.resolve("common"));
    }

    private static String tail(Command.Result result) {
        String out = result.out();
        return "exit " + result.exit() + "\n" + out.substring(Math.max(0, out.length() - OUTPUT_MAX)) + result.err();
    }
}
