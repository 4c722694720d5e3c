package dev.cairn.it.backup;

import static dev.cairn.it.backup.Etcdutl.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: {@code etcdutl check} finds no problems in the files of a server, however it was stopped, and reports the
 * location of damage. Method: data directories of both servers, intact and with single bytes changed.
 */
@Timeout(180)
class EtcdutlCheckTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    /** The data directories of servers that were stopped or killed. Tests change only copies of them. */
    private static Path oursStopped;

    private static Path oursKilled;
    private static Path realStopped;
    private static Path realKilled;

    @BeforeAll
    static void createDataDirectories(@TempDir Path shared) {
        oursStopped = data(Programs.ours(), shared.resolve("ours-stopped"), false);
        oursKilled = data(Programs.ours(), shared.resolve("ours-killed"), true);
        realStopped = data(Programs.real("etcd"), shared.resolve("real-stopped"), false);
        realKilled = data(Programs.real("etcd"), shared.resolve("real-killed"), true);
    }

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }

    private static Path data(Path program, Path place, boolean killed) {
        try (ServerProcess server = ServerProcess.start(program, place, QuickElection.and("--snapshot-count=10"))) {
            String lease = ctl(server, "lease", "grant", "5000").split(" ")[1];
            for (int i = 0; i < 30; i++) {
                ctl(server, "put", "key-" + i % 7, "value-" + i + "v".repeat(i * 100));
            }
            ctl(server, "put", "long-" + "k".repeat(3000), "value", "--lease=" + lease);
            ctl(server, "del", "key-3", "key-5");
            ctl(server, "compact", "9");
            ctl(server, "user", "add", "root:secret");
            if (killed) {
                server.kill();
            } else {
                server.terminate(LIMIT);
            }
            return server.dataDirectory();
        }
    }

    private Path copy(Path from, String name) throws IOException {
        Path to = directory.resolve(name);
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file).toString());
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
        return to;
    }

    /**
     * Flips a bit at the given offset from every occurrence of the text, since outdated pages may contain it too.
     * Returns the last changed position.
     */
    private static int flip(Path file, String text, int behind) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        String content = new String(bytes, StandardCharsets.ISO_8859_1);
        int last = -1;
        for (int at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
            last = at + behind;
            bytes[last] ^= 1;
        }
        assertThat(last).isPositive();
        Files.write(file, bytes);
        return last;
    }

    private static Path only(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .reduce((one, next) -> next)
                    .orElseThrow();
        }
    }

    @Test
    void shouldAcceptTheDirectoriesOfStoppedAndKilledServers() {
        for (Path data : List.of(oursStopped, oursKilled, realStopped, realKilled)) {
            String found = ours("check", data.toString()).success();
            assertThat(found).endsWith("sound\n").contains(" of cluster ");
            // The check has not modified the directory.
            assertThat(ours("check", data.toString()).success()).isEqualTo(found);
        }
    }

    @Test
    void shouldNameTheDamagedRecordOfAStore() throws Exception {
        Path data = oursStopped;
        Path store = copy(data, "store");
        // The value is compressed; only its beginning is in the file literally.
        flip(store.resolve("member/lmdb/data.mdb"), "value-29v", 4);
        Command.Result result = ours("check", store.toString());
        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.out())
                .contains("PROBLEM ", "the record of table rev with key 000000000000001f00000000", "problems: 1");

        Path log = copy(data, "log");
        Path segment = only(log.resolve("member/wal"), ".wal");
        int at = flip(segment, "value-5vvvv", 4);
        result = ours("check", log.toString());
        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.out()).contains("PROBLEM ", segment.toString(), "problems: 1");
        String told = result.out().replaceAll("(?s).*at offset (\\d+).*", "$1");
        assertThat(Integer.parseInt(told)).isBetween(at - 200, at);

        Path snapshot = copy(data, "snapshot");
        Path file = only(snapshot.resolve("member/snap"), ".snap");
        flip(file, "members", 0);
        result = ours("check", snapshot.toString());
        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.out()).contains("PROBLEM " + file, "problems: 1");
        assertThat(file).exists();
    }

    @Test
    void shouldNoticeFilesThatDoNotBelongTogether() throws Exception {
        Path first = oursStopped;
        Path second = data(Programs.ours(), directory.resolve("second"), false);
        Path mixed = copy(first, "mixed");
        Files.copy(
                second.resolve("member/lmdb/data.mdb"),
                mixed.resolve("member/lmdb/data.mdb"),
                StandardCopyOption.REPLACE_EXISTING);
        Command.Result result = ours("check", mixed.toString());
        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.out()).contains("which is not in the store");

        Path shortened = copy(first, "shortened");
        try (Stream<Path> files = Files.list(shortened.resolve("member/wal"))) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        }
        assertThat(ours("check", shortened.toString()).out()).contains("PROBLEM ", "no log in");
    }

    /** The output is the same for our store and for an etcd database, and respects the requested limits. */
    @Test
    void shouldShowTablesAndLog() throws Exception {
        Path data = copy(oursStopped, "exported");
        Path store = oursStopped;
        ours("export", "--data-dir=" + data).success();
        for (String table : List.of("key", "meta", "lease", "members", "cluster", "auth", "authUsers", "alarm")) {
            for (String form : List.of("simple", "json")) {
                String shown = ours("dump", "table", data.toString(), table, "--limit=0", "-w", form)
                        .success();
                String ofStore = ours("dump", "table", store.toString(), table, "--limit=0", "-w", form)
                        .success();
                // etcd's tools store the schema version in an entry that our store does not have.
                assertThat(shown.replaceAll(".*storageVersion.*\n", ""))
                        .as("%s as %s", table, form)
                        .isEqualTo(ofStore);
            }
        }
        Command.Result some = ours("dump", "table", store.toString(), "key", "--from=20", "--to=30", "--limit=3");
        assertThat(some.success().lines()).hasSize(3).first().asString().startsWith("revision:20.0 key:\"key-");
        assertThat(some.err()).contains("output truncated by --limit");
        some = ours("dump", "table", store.toString(), "key", "--from=29", "--to=30");
        assertThat(some.success().lines()).hasSize(2);
        assertThat(some.err()).isEmpty();
        assertThat(ours("dump", "table", store.toString(), "authUsers").success())
                .isEqualTo("name:\"root\" roles: password:set\n");
        assertThat(ours("dump", "table", store.toString(), "none").exit()).isEqualTo(1);

        String log = ours("dump", "log", store.toString(), "--limit=0").success();
        assertThat(log)
                .contains("change:ConfChangeAddNode", "put:<key:\"key-1\" value_size:", "auth_user_add:<name:root>")
                .doesNotContain("secret", "value-1");
        assertThat(ours("dump", "log", store.toString(), "--from=8", "--to=9", "-w", "json")
                        .success()
                        .lines())
                .hasSize(2)
                .allMatch(line -> line.startsWith("{\"index\":") && line.endsWith("}"));
        assertThat(ours("dump", "log", directory.resolve("none").toString()).exit())
                .isEqualTo(1);
    }

    @Test
    void shouldCheckEtcdDatabases() throws Exception {
        Path database = realStopped.resolve("member/snap/db");
        assertThat(ours("check", database.toString()).success())
                .contains("no checksum")
                .endsWith("sound\n");
        byte[] whole = Files.readAllBytes(database);
        Path cut = Files.write(directory.resolve("cut.db"), Arrays.copyOf(whole, 9001));
        Command.Result result = ours("check", cut.toString());
        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.out()).contains("PROBLEM " + cut);
        // The pages are consistent, but one entry is impossible.
        Path other = Files.write(directory.resolve("other.db"), whole);
        flip(other, "finishedCompactRev", 24);
        result = ours("check", other.toString());
        assertThat(result.exit()).as(result.out()).isEqualTo(1);
        assertThat(result.out()).contains("finished compaction revision");
        assertThat(ours("check", directory.resolve("none").toString()).exit()).isEqualTo(1);
    }
}
