package dev.cairn.it.backup;

import static dev.cairn.it.backup.Etcdutl.ours;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Goal: after root has run a command, the server's user still owns all files of the member, and no others. */
@EnabledIfSystemProperty(named = "user.name", matches = "root")
@Timeout(180)
class EtcdutlOwnerTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String OWNER = "4711:4712";
    private static final String ROOT = "0:0";

    private static Path stopped;
    private static Path snapshot;

    @TempDir
    Path directory;

    @BeforeAll
    static void runAMember(@TempDir Path shared) {
        snapshot = shared.resolve("snapshot.db");
        try (ServerProcess server = ServerProcess.start(Programs.ours(), shared, QuickElection.and())) {
            server.ctl("put", "k", "v").success();
            server.ctl("snapshot", "save", snapshot.toString()).success();
            server.terminate(LIMIT);
            stopped = server.dataDirectory();
        }
    }

    private static void run(String... command) {
        Command.run(List.of(command), LIMIT).success();
    }

    private Path member() {
        Path data = directory.resolve("data");
        run("cp", "-R", stopped.toString(), data.toString());
        run("chown", "-R", OWNER, data.toString());
        return data;
    }

    private static String owner(Path file) throws IOException {
        return Files.getAttribute(file, "unix:uid", NOFOLLOW_LINKS) + ":"
                + Files.getAttribute(file, "unix:gid", NOFOLLOW_LINKS);
    }

    private static void assertOwned(Path tree, Command.Result after) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.toList()) {
                assertThat(owner(file)).as("%s after %s", file, after).isEqualTo(OWNER);
            }
        }
    }

    @Test
    void shouldKeepTheOwnerInEveryCommand() throws IOException {
        Path data = member();
        String name = data.toString();
        for (String[] command : new String[][] {
            {"check", name},
            {"hashkv", name},
            {"dump", "log", name},
            {"defrag", "--data-dir", name},
            {"export", "--data-dir", name},
            {"defrag", "--data-dir", name}
        }) {
            // As in a directory of etcd, or a copy without them.
            Files.deleteIfExists(data.resolve("member/lock"));
            Files.deleteIfExists(data.resolve("member/lmdb/lock.mdb"));

            Command.Result result = ours(command);

            result.success();
            assertOwned(data, result);
        }
        Files.delete(data.resolve("member/lock"));
        Command.Result failed = ours("dump", "table", name, "unknown");
        assertThat(failed.exit()).isNotZero();
        assertOwned(data, failed);
    }

    @Test
    void shouldKeepTheOwnerWhenRootStartsTheServer() throws IOException {
        Path data = member();
        Files.delete(data.resolve("member/lock"));
        ours("export", "--data-dir=" + data).success();
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory, QuickElection.and())) {
            assertThat(server.dataDirectory()).isEqualTo(data);
            server.start();
            Command.Result put = server.ctl("put", "k", "v");
            server.terminate(LIMIT);

            assertOwned(data, put);
        }
    }

    @Test
    void shouldRestoreForTheOwnerOfAnEmptyDirectory() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path wal = directory.resolve("wal");
        run("chown", OWNER, data.toString());

        Command.Result result =
                ours("snapshot", "restore", snapshot.toString(), "--data-dir=" + data, "--wal-dir=" + wal);

        result.success();
        assertOwned(data, result);
        assertOwned(wal, result);
    }

    @Test
    void shouldGiveNoOtherFilesAway() throws IOException {
        Path data = member();
        Path outside = Files.createDirectory(directory.resolve("outside"));
        Path secret = Files.writeString(outside.resolve("secret"), "s");
        Path linked = Files.writeString(directory.resolve("linked"), "s");
        Path beside = Files.writeString(data.resolve("notes"), "s");
        Path found = Files.createDirectory(data.resolve("member/wal/lost+found"));
        Files.createSymbolicLink(data.resolve("member/to-directory"), outside);
        Files.createSymbolicLink(data.resolve("member/to-file"), secret);
        Files.createLink(data.resolve("member/second-name"), linked);
        Path home = Files.createDirectory(directory.resolve("home"));
        run("chown", OWNER, home.toString());
        Path unrelated = Files.writeString(home.resolve("unrelated"), "s");

        ours("defrag", "--data-dir=" + data, "--wal-dir=" + home).success();

        for (Path file : List.of(outside, secret, linked, beside, found, unrelated)) {
            assertThat(owner(file)).as("%s", file).isEqualTo(ROOT);
        }
    }

    @Test
    void shouldFollowAMemberDirectoryThatIsALink() throws IOException {
        Path data = member();
        Path other = Files.createDirectory(directory.resolve("other"));
        Files.createSymbolicLink(other.resolve("member"), data.resolve("member"));

        Command.Result result = ours("defrag", "--data-dir=" + other);

        result.success();
        assertOwned(data, result);
    }
}
