package dev.cairn.it.backup;

import static dev.cairn.it.backup.Etcdutl.ours;
import static dev.cairn.it.backup.Etcdutl.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: our {@code etcdutl} has the same output as the official one. Method: the same files, created by either server,
 * are passed to both tools.
 */
@Timeout(120)
class EtcdutlTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private static Path ourSnapshot;
    private static Path realSnapshot;

    @BeforeAll
    static void saveSnapshots(@TempDir Path shared) {
        ourSnapshot = snapshot(Programs.ours(), shared.resolve("ours"));
        realSnapshot = snapshot(Programs.real("etcd"), shared.resolve("real"));
    }

    private static Path snapshot(Path program, Path place) {
        try (ServerProcess server = ServerProcess.start(program, place, QuickElection.and())) {
            Path file = place.resolve("snapshot.db");
            for (int i = 0; i < 30; i++) {
                server.ctl("put", "key-" + i % 7, "v".repeat(i * 300)).success();
            }
            for (String[] call : new String[][] {
                {"del", "key-3", "key-5"},
                {"compact", "9"},
                {"lease", "grant", "500"},
                {"user", "add", "root:secret"},
                {"snapshot", "save", file.toString()}
            }) {
                server.ctl(call).success();
            }
            return file;
        }
    }

    @Test
    void shouldPrintTheStatusOfSnapshots() throws Exception {
        for (Path file : List.of(ourSnapshot, realSnapshot)) {
            for (String form : List.of("simple", "table", "json", "fields")) {
                String expected =
                        real("snapshot", "status", file.toString(), "-w", form).success();
                assertThat(expected).isNotEmpty();
                assertThat(ours("snapshot", "status", file.toString(), "-w", form)
                                .success())
                        .as("%s of %s", form, file)
                        .isEqualTo(expected);
            }
        }
    }

    @Test
    void shouldRefuseArgumentsWithTheExitCodesOfTheRealTool() throws Exception {
        String text =
                Files.writeString(directory.resolve("text"), "no database").toString();
        for (String[] wrong : new String[][] {
            {"snapshot", "status"},
            {"snapshot", "status", "a", "b"},
            {"snapshot", "status", "none"},
            {"snapshot", "status", text, "-w", "bogus"},
            {"-w", "bogus", "snapshot", "status", text},
            {"bogus"},
            {"snapshot", "status", "--bogus"},
            {"hashkv"},
            {"hashkv", "none"},
            {"hashkv", "none", "-w", "bogus"},
            {"hashkv", text, "--rev", "x"},
            {"defrag"},
            {"defrag", "--data-dir", "none"}
        }) {
            Command.Result ours = ours(wrong);
            Command.Result real = real(wrong);
            assertThat(ours.exit())
                    .as("%s", List.of(wrong))
                    .isEqualTo(real.exit())
                    .isNotZero();
            assertThat(ours.err()).as("%s", List.of(wrong)).startsWith("Error: ");
        }
    }

    @Test
    void shouldPrintTheHashOfKeyValues() throws Exception {
        for (Path file : List.of(ourSnapshot, realSnapshot)) {
            for (String form : List.of("simple", "table", "json", "fields", "protobuf")) {
                assertSameHash(file, "-w", form);
            }
            for (String revision : List.of("-1", "0", "1", "8", "9", "10", "20", "32", "33", "1000")) {
                assertSameHash(file, "--rev", revision);
            }
        }
    }

    /** The process adds nothing to the output, such as log lines or warnings of the JVM, and keeps the exit code. */
    @Test
    void shouldPrintTheSameAsAProcess() {
        String file = ourSnapshot.toString();
        for (String[] arguments : new String[][] {
            {"snapshot", "status", file, "-w", "table"}, {"hashkv", file}, {"hashkv", file, "--rev", "1"}
        }) {
            assertThat(Command.etcdutl(arguments))
                    .usingRecursiveComparison()
                    .ignoringFields("arguments")
                    .isEqualTo(ours(arguments));
        }
    }

    /** Works on a copy, since the official tool modifies the file. */
    private void assertSameHash(Path file, String... flags) throws Exception {
        Path copy = Files.copy(file, directory.resolve("copy"));
        List<String> arguments = new ArrayList<>(List.of("hashkv", copy.toString()));
        arguments.addAll(List.of(flags));
        Command.Result ours = ours(arguments.toArray(String[]::new));
        Command.Result real = real(arguments.toArray(String[]::new));
        assertThat(ours.out()).as("%s of %s", arguments, file).isEqualTo(real.out());
        // Cairn adds a line that says what would be accepted.
        assertThat(ours.err().replaceFirst("Hint: .*\n", ""))
                .as("%s of %s", arguments, file)
                .isEqualTo(real.err());
        assertThat(ours.exit()).isEqualTo(real.exit());
        Files.delete(copy);
    }

    /**
     * The result equals the digest that the member reported while it was running. If another process is using the
     * directory, ours or etcd's, the command fails.
     */
    @Test
    void shouldHashADataDirectoryOnlyWhenItIsNotInUse() throws Exception {
        for (Path program : List.of(Programs.ours(), Programs.real("etcd"))) {
            Path place = directory.resolve("of-" + program.getFileName() + program.hashCode());
            try (ServerProcess server = ServerProcess.start(program, place, QuickElection.and())) {
                for (int i = 0; i < 20; i++) {
                    server.ctl("put", "key-" + i % 7, "v-" + i).success();
                }
                server.ctl("compact", "9").success();
                String output = server.ctl("endpoint", "hashkv", "-w", "json").success();
                String data = server.dataDirectory().toString();
                for (String[] command : new String[][] {
                    {"hashkv", data, "--timeout=300ms"}, {"defrag", "--data-dir", data, "--timeout=300ms"}
                }) {
                    Command.Result refused = ours(command);
                    assertThat(refused.exit()).as("%s", List.of(command)).isEqualTo(1);
                    assertThat(refused.err()).contains("in use by");
                }
                server.terminate(LIMIT);
                String hash = output.replaceAll("(?s).*\"hash\":(\\d+).*", "$1");
                assertThat(ours("hashkv", data).success()).isEqualTo(hash + ", 21, 9\n");
            }
        }
    }

    /** All pages of a snapshot of our server are in use, so every change of a value changes the digest. */
    @Test
    void shouldPrintAnotherHashWhenAValueChanges() throws Exception {
        Path file = ourSnapshot;
        String intact = ours("snapshot", "status", file.toString()).success();
        byte[] bytes = Files.readAllBytes(file);
        int value = new String(bytes, StandardCharsets.ISO_8859_1).indexOf("v".repeat(100));
        assertThat(value).isPositive();
        bytes[value + 50] ^= 1;
        Path damaged = Files.write(directory.resolve("damaged"), bytes);
        assertThat(ours("snapshot", "status", damaged.toString()).success())
                .isNotEqualTo(intact)
                .isEqualTo(real("snapshot", "status", damaged.toString()).success());
    }

    @Test
    void shouldRejectInvalidFilesAndCommands() throws Exception {
        Path text = Files.writeString(directory.resolve("text"), "no database");
        for (String[] wrong : new String[][] {
            {"snapshot", "status", text.toString()},
            {"snapshot", "status", directory.resolve("none").toString()},
            {"export"},
            {"export", "--data-dir", directory.toString()},
            {"bogus"}
        }) {
            Command.Result result = ours(wrong);
            assertThat(result.exit()).as("%s", List.of(wrong)).isEqualTo(1);
            assertThat(result.err()).as("%s", List.of(wrong)).startsWith("Error: ");
        }
    }
}
