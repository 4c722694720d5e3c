package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a directory in {@code member} may be a mount point. A command that has to rename it refuses before any change.
 *
 * <p>Method: each process mounts the directory onto itself, in a namespace of its own.
 */
@Timeout(300)
class MountPointsTest {
    @TempDir
    Path directory;

    @BeforeEach
    void requireNamespaces() {
        MountNamespace.assumeAvailable(directory);
    }

    @Test
    void shouldCreateAndRecoverALogOnAMountPoint() throws IOException {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory)) {
            Path wal = Files.createDirectories(server.dataDirectory().resolve("member/wal"));
            Files.createDirectory(wal.resolve("lost+found"));
            server.through(mounting(wal).toArray(String[]::new));
            putAndStop(server);

            etcdutl(wal, "recover", "--yes", server.dataDirectory().toString()).success();

            assertServes(server);
        }
    }

    @Test
    void shouldImportIntoAStoreOnAMountPoint() throws IOException {
        try (ServerProcess server = ServerProcess.prepare(real(), directory)) {
            putAndStop(server);
            Path lmdb = Files.createDirectories(server.dataDirectory().resolve("member/lmdb"));

            assertServes(server.withProgram(ours()).through(mounting(lmdb).toArray(String[]::new)));
        }
    }

    @Test
    void shouldRefuseToRenameAMountPoint() {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory)) {
            putAndStop(server);
            String data = server.dataDirectory().toString();
            Path lmdb = server.dataDirectory().resolve("member/lmdb");
            Path snap = lmdb.resolveSibling("snap");

            assertThat(etcdutl(lmdb, "export", "--data-dir", data).err()).contains(lmdb + " is a mount point");
            assertThat(snap.resolve("db")).doesNotExist();
            for (Path mounted : List.of(lmdb, snap)) {
                assertThat(etcdutl(mounted, "recover", "--yes", data).err()).contains(mounted + " is a mount point");
            }

            assertServes(server);
        }
    }

    private static void putAndStop(ServerProcess server) {
        server.start();
        try (StubClient client = StubClient.retrying(server)) {
            client.put("key", "value");
        }
        server.terminate(LIMIT);
    }

    private static void assertServes(ServerProcess server) {
        server.start();
        try (StubClient client = StubClient.retrying(server)) {
            assertThat(client.values("key", "")).containsExactly("value");
        }
    }

    private static Command.Result etcdutl(Path mounted, String... arguments) {
        List<String> program =
                mounting(mounted, ours().resolveSibling("etcdutl").toString());
        return Command.run(Stream.concat(program.stream(), Stream.of(arguments)).toList(), LIMIT);
    }

    private static List<String> mounting(Path mounted, String... command) {
        return MountNamespace.command("--bind", mounted, command);
    }
}
