package dev.cairn.it.backup;

import static dev.cairn.it.kit.ProcessCluster.poll;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: if our server is started on the data directory of a killed etcd, it gives the same responses as that etcd.
 * Method: the directory is copied; etcd continues on the original and our server on the copy, and all responses are
 * compared.
 */
@Timeout(300)
class TakeOverTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String[] FLAGS = {"--snapshot-count=60", "--bcrypt-cost=4"};

    @TempDir
    Path directory;

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }

    /**
     * Creates keys with and without leases, deletions, a compaction, an alarm, users and roles; authentication is
     * enabled last.
     */
    private static void fill(ServerProcess server, int keys) {
        String lease = ctl(server, "lease", "grant", "5000").split(" ")[1];
        for (int i = 0; i < keys; i++) {
            ctl(server, "put", "key-" + i % 17, "value-" + "x".repeat(i * 100));
        }
        ctl(server, "put", "leased", "value", "--lease=" + lease);
        ctl(server, "put", "long-" + "k".repeat(4000), "value");
        ctl(server, "del", "key-3", "key-6");
        ctl(server, "compact", "30");
        ctl(server, "put", "after", "compaction");
        ctl(server, "del", "after");
        ctl(server, "role", "add", "reader");
        ctl(server, "role", "grant-permission", "reader", "read", "key-", "--prefix=true");
        ctl(server, "user", "add", "somebody:secret");
        ctl(server, "user", "grant-role", "somebody", "reader");
        ctl(server, "user", "add", "root:secret");
        ctl(server, "user", "grant-role", "root", "root");
        ctl(server, "auth", "enable");
        ctl(server, "--user=root:secret", "put", "the", "last");
    }

    /** The responses to all relevant read commands. */
    private static List<String> responses(ServerProcess server) {
        List<String> responses = new ArrayList<>();
        for (String question : List.of(
                "get --prefix=true key-",
                "get --from-key \0 --order=ASCEND -w fields",
                "get --from-key \0 --rev=31",
                "lease list",
                "user list",
                "role list",
                "role get reader",
                "user get somebody",
                "alarm list",
                "auth status",
                "endpoint hashkv")) {
            List<String> arguments = new ArrayList<>(List.of("--user=root:secret"));
            arguments.addAll(List.of(question.replace("\0", "a").split(" ")));
            String response = ctl(server, arguments.toArray(String[]::new));
            // Removes address, member ID and term, which differ between processes and starts.
            responses.add(question + ": "
                    + response.replace(server.target(), "SERVER").replaceAll("\"(MemberID|RaftTerm)\" : \\d+", ""));
        }
        return responses;
    }

    private static void copy(Path from, Path to) throws IOException {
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
    }

    /**
     * Creates the data directory of a killed etcd, and returns the responses of etcd after a restart on the same data.
     */
    private List<String> oracle(int keys) throws IOException {
        ServerProcess etcd =
                ServerProcess.prepare(Programs.real("etcd"), directory.resolve("etcd"), QuickElection.and(FLAGS));
        try (etcd) {
            etcd.start();
            fill(etcd, keys);
            etcd.kill();
            copy(etcd.dataDirectory(), directory.resolve("ours").resolve("data"));
            etcd.start();
            return responses(etcd);
        }
    }

    @Test
    @Tag("smoke")
    void shouldServeTheSameDataAfterATakeOver() throws Exception {
        List<String> expected = oracle(60);
        try (ServerProcess ours = ServerProcess.start(Programs.ours(), directory.resolve("ours"), FLAGS)) {
            assertThat(responses(ours)).isEqualTo(expected);
            Path snap = ours.dataDirectory().resolve("member/snap");
            assertThat(snap.resolve("db")).doesNotExist();
            assertThat(snap.resolve("db.taken-over")).exists();
            ctl(ours, "--user=root:secret", "put", "now", "ours");
            ours.kill();
            ours.start();
            assertThat(ctl(ours, "--user=root:secret", "get", "now")).contains("ours");
        }
    }

    /** If it is repeatedly killed during the import, it starts the import again each time. */
    @Test
    @OwnProcesses("kills a member while it imports")
    void shouldRecoverFromKillsDuringTheImport() throws Exception {
        List<String> expected = oracle(120);
        try (ServerProcess ours = ServerProcess.prepare(Programs.ours(), directory.resolve("ours"), FLAGS)) {
            for (int round = 0; round < 6; round++) {
                Thread starting = ours.startInBackground(LIMIT);
                poll("the start").pollInterval(Duration.ofMillis(2)).until(() -> {
                    String log = ours.logTail();
                    return log.contains("taking over the data directory") || log.contains("restarting local member");
                });
                // Any time is suitable, since the test is about kills at arbitrary times.
                TimeUnit.MILLISECONDS.sleep(round * 15L);
                ours.kill();
                starting.join();
            }
            ours.start();
            assertThat(responses(ours)).isEqualTo(expected);
        }
    }

    private static Command.Result export(ServerProcess server) {
        return Etcdutl.ours("export", "--data-dir=" + server.dataDirectory());
    }

    /** In both directions: etcd continues on the data of our killed server, and our server on that of a killed etcd. */
    @Test
    void shouldExportTheDirectoryForEtcd() {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory.resolve("server"), FLAGS)) {
            fill(server, 60);
            List<String> expected = responses(server);
            assertThat(export(server).err()).contains("is in use by a server");
            server.kill();
            assertThat(export(server).success()).contains("member/snap/db");
            assertThat(export(server).err()).contains("already has an etcd database");

            server.withProgram(Programs.real("etcd")).start();
            assertThat(responses(server)).isEqualTo(expected);
            ctl(server, "--user=root:secret", "put", "now", "etcd");
            expected = responses(server);
            server.kill();

            server.withProgram(Programs.ours()).start();
            assertThat(responses(server)).isEqualTo(expected);
            assertThat(ctl(server, "--user=root:secret", "get", "now")).contains("etcd");
        }
    }

    /** If it is repeatedly killed during the export, it starts the export again each time. */
    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldRecoverFromKillsDuringTheExport() throws Exception {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory.resolve("server"), FLAGS)) {
            fill(server, 60);
            List<String> expected = responses(server);
            server.kill();
            Path store = server.dataDirectory().resolve("member/lmdb");
            for (int round = 0; round < 6 && Files.exists(store); round++) {
                Process exporting = new ProcessBuilder(
                                Programs.ours().resolveSibling("etcdutl").toString(),
                                "export",
                                "--data-dir=" + server.dataDirectory())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("export").toFile())
                        .start();
                Path made = server.dataDirectory().resolve("member/snap/tmp-hand-back");
                poll("the export")
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> Files.exists(made) || !exporting.isAlive());
                TimeUnit.MILLISECONDS.sleep(round * 2L);
                exporting.destroyForcibly().waitFor();
            }
            if (Files.exists(store)) {
                assertThat(export(server).success()).contains("member/snap/db");
            }
            server.withProgram(Programs.real("etcd")).start();
            assertThat(responses(server)).isEqualTo(expected);
        }
    }

    @Test
    void shouldLeaveADirectoryAloneThatAnEtcdUses() {
        try (ServerProcess etcd = ServerProcess.start(Programs.real("etcd"), directory.resolve("both"));
                ServerProcess ours = ServerProcess.prepare(Programs.ours(), directory.resolve("both"))) {
            ctl(etcd, "put", "a", "b");
            assertThat(ours.tryStart(LIMIT)).isNotNull();
            assertThat(ours.logTail()).contains("in use by another process");
            assertThat(ctl(etcd, "get", "a")).contains("b");
        }
    }
}
