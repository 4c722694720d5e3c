package dev.cairn.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;

/**
 * Replays scenarios and compares all output.
 *
 * <p>The scenarios of this project always run. Those of etcd's raft library are the test data of its Go module, which
 * Go downloads in the version that {@code integration-tests/oracle/go.mod} pins. {@code -Dcairn.raft.scenarios} can
 * name the directory of that module instead. With {@code -Dcairn.raft.rewrite=true}, the actual output replaces the
 * expected output of the project's scenarios: review the changes before you keep them.
 *
 * <p>etcd's scenarios differ from this core in one point: with asynchronous storage writes, they send vote requests
 * before the write. {@link EarlyVoteRequests} moves these messages for them, so that all else is still compared.
 */
class ScenarioTest {
    private static final Path OWN = Path.of("src", "test", "resources", "scenarios");
    private static final Path ORACLE = Path.of("..", "integration-tests", "oracle");
    private static final String MODULE = "go.etcd.io/raft/v3";

    @TestFactory
    Stream<DynamicTest> shouldReplayOwnScenarios() {
        return replayAll(OWN::resolve, false, Boolean.getBoolean("cairn.raft.rewrite"));
    }

    @TestFactory
    @Timeout(300)
    Stream<DynamicTest> shouldReplayEtcdScenarios() throws IOException, InterruptedException {
        String given = System.getProperty("cairn.raft.scenarios", "");
        if (given.isEmpty()) {
            go("mod", "download", MODULE);
        }
        String folder = given.isEmpty() ? go("list", "-m", "-f", "{{.Dir}}", MODULE) : given;
        return replayAll(kind -> Path.of(folder, kind.equals("interaction") ? "" : kind, "testdata"), true, false);
    }

    /** Returns the last line of the output. Skips the test if Go is not installed. */
    private static String go(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder("go").directory(ORACLE.toFile()).redirectErrorStream(true);
        builder.command().addAll(List.of(arguments));
        Process go;
        try {
            go = builder.start();
        } catch (IOException e) {
            return Assumptions.abort("Skipped: Go downloads the scenarios of etcd, and it is not on the PATH");
        }
        try {
            // Go prints a few lines, which fit in the pipe.
            int status = go.waitFor();
            String output = new String(go.getInputStream().readAllBytes(), UTF_8).strip();
            assertThat(status).as("%s: %s", builder.command(), output).isZero();
            return output.substring(output.lastIndexOf('\n') + 1);
        } finally {
            go.destroyForcibly();
        }
    }

    private static Stream<DynamicTest> replayAll(Function<String, Path> folderOfKind, boolean ofEtcd, boolean rewrite) {
        return Stream.of("interaction", "quorum", "confchange")
                .flatMap(kind -> files(folderOfKind.apply(kind)).stream()
                        .map(file -> DynamicTest.dynamicTest(
                                kind + "/" + file.getFileName(),
                                () -> replay(file, runner(kind, ofEtcd).get(), rewrite))));
    }

    private static Supplier<Function<ScenarioFile.Command, String>> runner(String kind, boolean ofEtcd) {
        return () -> switch (kind) {
            case "interaction" -> new InteractionScenario(ofEtcd)::run;
            case "quorum" -> new QuorumScenario()::run;
            default -> new ConfChangeScenario()::run;
        };
    }

    private static List<Path> files(Path folder) {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.toString().endsWith(".txt"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void replay(Path file, Function<ScenarioFile.Command, String> runner, boolean rewrite)
            throws IOException {
        String text = Files.readString(file);
        String printed = new ScenarioFile(text).run(runner);
        if (rewrite) {
            Files.writeString(file, printed);
            return;
        }
        assertThat(printed.strip()).isEqualTo(text.strip());
    }
}
