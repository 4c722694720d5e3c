package dev.cairn.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the distribution contains all files that its documents refer to, and the image's scripts run the same commands
 * as etcd's image. Method: the built distribution, and the scripts with their paths changed to a temporary directory.
 * {@code integration-tests/image} tests the image itself.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(120)
class ImageTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)#\\s]+)[^)]*\\)");

    private static Path distribution = Path.of("");

    @TempDir
    Path directory;

    @BeforeAll
    static void findDistribution() throws IOException {
        // Builds the distribution if necessary.
        Command.run(List.of(Programs.repository().resolve("bin/etcd").toString(), "--help"), Duration.ofMinutes(20))
                .success();
        try (Stream<Path> found = Files.list(Programs.repository().resolve("deploy/target/dist"))) {
            distribution = found.filter(path -> path.getFileName().toString().startsWith("cairn-"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private Path program(String name, String text) throws IOException {
        Path program = directory.resolve(name);
        Files.createDirectories(program.getParent());
        Files.writeString(program, text);
        return Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private Command.Result run(Map<String, String> variables, List<String> command) {
        return Command.start(command, variables, directory).input("").await(LIMIT);
    }

    @Test
    void shouldContainTheFilesThatItsDocumentsName() throws Exception {
        List<String> missing = new ArrayList<>();
        try (Stream<Path> files = Files.walk(distribution)) {
            for (Path page : files.filter(
                            file -> file.toString().endsWith(".md") && !file.startsWith(distribution.resolve("legal")))
                    .toList()) {
                Matcher links = LINK.matcher(Files.readString(page));
                while (links.find()) {
                    String link = links.group(1);
                    if (!link.contains("://") && !Files.exists(page.resolveSibling(link))) {
                        missing.add(distribution.relativize(page) + ": " + link);
                    }
                }
            }
        }
        assertThat(missing).isEmpty();
        assertThat(distribution.resolve("docs/reference/flags.md")).exists();
    }

    @Test
    void shouldRunWhatEtcdsImageRuns() throws Exception {
        program("bin/etcd", "#!/bin/sh\necho \"etcd: $*\"\n");
        Map<String, String> variables = Map.of("PATH", directory.resolve("bin") + ":" + System.getenv("PATH"));
        String entry = program("bin/entrypoint", Files.readString(distribution.resolve("deploy/container/entrypoint")))
                .toString();
        assertThat(run(variables, List.of(entry)).success()).isEqualTo("etcd: \n");
        assertThat(run(variables, List.of(entry, "etcd", "--name", "a b")).success())
                .isEqualTo("etcd: --name a b\n");
        Path other = program("other/etcd", "#!/bin/sh\necho \"other: $*\"\n");
        assertThat(run(variables, List.of(entry, other.toString(), "--version")).success())
                .isEqualTo("other: --version\n");
        assertThat(run(variables, List.of(entry, "--name=etcd", "etcd")).success())
                .isEqualTo("etcd: --name=etcd etcd\n");
        assertThat(run(variables, List.of(entry, "gateway", "start")).success()).isEqualTo("etcd: gateway start\n");
        assertThat(run(variables, List.of(entry, "printf", "%s,", "a b", "c")).success())
                .isEqualTo("a b,c,");
        assertThat(run(variables, List.of(entry, "no-such-program")).exit()).isEqualTo(127);
    }

    @Test
    void shouldFindItsDataWhereEtcdsImageAndFormerOnesHaveIt() throws Exception {
        program("cairn/bin/etcd", "#!/bin/sh\necho \"${ETCD_DATA_DIR:-none} $*\"\n");
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Path etcd = program(
                "etcd",
                Files.readString(distribution.resolve("deploy/container/etcd"))
                        .replace("/opt/cairn", directory.resolve("cairn").toString())
                        .replace("/var/lib/etcd", volume.toString()));
        assertThat(run(Map.of(), List.of(etcd.toString())).success()).isEqualTo("none \n");
        Files.createDirectory(volume.resolve("member"));
        assertThat(run(Map.of(), List.of(etcd.toString())).success()).isEqualTo("none \n");
        Files.createDirectory(volume.resolve("member/lmdb"));
        assertThat(run(Map.of(), List.of(etcd.toString())).success()).isEqualTo(volume + " \n");
        // Setting both the variable and the flag would be an error.
        assertThat(run(Map.of(), List.of(etcd.toString(), "--data-dir", "/d")).success())
                .isEqualTo("none --data-dir /d\n");
        assertThat(run(Map.of(), List.of(etcd.toString(), "--data-dir=/d")).success())
                .isEqualTo("none --data-dir=/d\n");
        assertThat(run(Map.of("ETCD_DATA_DIR", "/d"), List.of(etcd.toString())).success())
                .isEqualTo("/d \n");
        Files.createDirectory(volume.resolve("default.etcd"));
        assertThat(run(Map.of(), List.of(etcd.toString())).success()).isEqualTo("none \n");
    }

    /** For users with their own start script. */
    @Test
    void shouldStartAsAJar() throws Exception {
        int port = Ports.next();
        String script = """
                "$1" -jar "$2" --data-dir data --listen-client-urls http://127.0.0.1:0 --advertise-client-urls http://127.0.0.1:1 \
                    --listen-peer-urls "$3" --initial-advertise-peer-urls "$3" --initial-cluster "default=$3" >log 2>&1 &
                until grep -q 'ready to serve' log || ! kill -0 $!; do sleep 0.1; done
                kill $!
                wait $!
                """;
        run(
                Map.of(),
                List.of(
                        "sh",
                        "-c",
                        script,
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        distribution.resolve("lib/cairn.jar").toString(),
                        "http://127.0.0.1:" + port));
        assertThat(Files.readString(directory.resolve("log"))).contains("ready to serve", "closed etcd server");
    }
}
