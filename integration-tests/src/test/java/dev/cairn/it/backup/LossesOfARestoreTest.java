package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import dev.cairn.backup.archive.Target;
import dev.cairn.files.Directories;
import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a way back loses no write that a source still has, gives no access back, and gives no lock a second holder,
 * unless it has said so. Method: one member with backups, whose directory is replaced by the tool.
 */
@Timeout(300)
class LossesOfARestoreTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private Path backups;
    private ServerProcess server;

    @BeforeEach
    void start() throws IOException {
        backups = Files.createDirectory(directory.resolve("backups"));
        server = ServerProcess.start(
                Programs.ours(),
                directory.resolve("m"),
                QuickElection.and("--backup-dir=" + backups, "--bcrypt-cost=4"));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Returns the revision of the write, which the backups have. */
    private long putAndArchive(String key, String... flags) {
        String[] command = Stream.concat(Stream.of("put", key, "value", "-w", "fields"), Stream.of(flags))
                .toArray(String[]::new);
        long revision =
                Long.parseLong(server.ctl(command).success().replaceFirst("(?s).*\"Revision\" : (\\d+).*", "$1"));
        new Backups(backups).awaitReached(new Target.AtRevision(revision), server);
        return revision;
    }

    private void ctl(String... commands) {
        Stream.of(commands).forEach(command -> server.ctl(command.split(" ")).success());
    }

    private Command.Result recover(String... flags) {
        return Etcdutl.ours(Stream.concat(
                        Stream.of("recover", "--yes", server.dataDirectory().toString()), Stream.of(flags))
                .toArray(String[]::new));
    }

    private Command.Result plan(Path dataDirectory) {
        return Etcdutl.ours("recover", dataDirectory.toString(), "--backups=" + backups);
    }

    private Command.Result export(long revision, String... flags) {
        Stream<String> command = Stream.of(
                "backup",
                "export",
                backups.toString(),
                directory.resolve("point.db").toString(),
                "--to-revision=" + revision);
        return Etcdutl.ours(Stream.concat(command, Stream.of(flags)).toArray(String[]::new));
    }

    /** The members and the revision come from the file. */
    private Command.Result restore() {
        server.terminate(LIMIT);
        List<String> command = List.of(
                Programs.ours().resolveSibling("etcdutl").toString(),
                "member",
                "restore",
                directory.resolve("point.db").toString());
        Map<String, String> settings = Map.of(
                "ETCD_NAME", "default",
                "ETCD_DATA_DIR", server.dataDirectory().toString(),
                "ETCD_INITIAL_ADVERTISE_PEER_URLS", server.peerUrl(),
                "ETCD_BACKUP_DIR", backups.toString());
        return Command.start(command, settings, directory).input("").await(LIMIT);
    }

    /** Makes a copy of a directory while the member is stopped, lets it write on, and puts the copy back. */
    private void putBack(Path files) throws IOException {
        putAndArchive("early");
        server.terminate(LIMIT);
        Path copy = directory.resolve("copy");
        DataFiles.copy(files, copy);
        server.start();
        putAndArchive("late");
        server.terminate(LIMIT);
        Directories.deleteTree(files);
        Files.move(copy, files);
    }

    private void assertHasAllAndContinuesItsBackups() {
        server.start();
        assertThat(server.ctl("get", "--prefix", "", "--keys-only").success()).contains("early", "late");
        long revision = putAndArchive("after");
        assertThat(Etcdutl.ours("backup", "verify", backups.toString()).success())
                .startsWith("restored revision " + revision);
    }

    @Test
    void shouldRecoverFromTheBackupsIfTheSurvivorIsBehind() throws IOException {
        putBack(server.dataDirectory());
        assertThat(recover().err()).contains("the cluster has backups, which may be newer");
        assertThat(recover("--backups=" + directory.resolve("unmounted")).err()).contains("add --without-backups");
        Path old = directory.resolve("old");
        DataFiles.copy(server.dataDirectory(), old);

        assertThat(recover("--backups=" + backups).success()).contains("They have newer writes", "as abandoned");
        assertHasAllAndContinuesItsBackups();

        assertThat(plan(old).err()).contains("a later cluster");
        assertThat(Etcdutl.ours("log", "--since=1h", "--backups=" + backups, "--endpoints=" + server.target())
                        .err())
                .contains("add the --branch");
        assertThat(Etcdutl.ours("recover", "--yes", old.toString(), "--without-backups")
                        .success())
                .doesNotContain("abandoned");
    }

    @Test
    void shouldRecoverFromTheSurvivorIfTheBackupsAreBehind() throws IOException {
        putBack(backups);
        assertThat(recover("--backups=" + backups).success()).contains("It has all their writes");
        assertHasAllAndContinuesItsBackups();
    }

    @Test
    void shouldTakeAMarkForAChoiceOnlyIfTheRestoreHasSeenTheBranch() throws IOException {
        Path first = directory.resolve("first");
        putAndArchive("early");
        server.terminate(LIMIT);
        DataFiles.copy(server.dataDirectory(), first);
        server.start();
        export(putAndArchive("point")).success();
        restore().success();
        Path unstarted = directory.resolve("unstarted");
        DataFiles.copy(server.dataDirectory(), unstarted);
        server.start();
        putAndArchive("late");
        server.terminate(LIMIT);

        // This leaves in the backups what a command leaves that fails before its files are in place.
        assertThat(recover("--backups=" + backups).success()).contains("as abandoned");
        assertThat(plan(unstarted).success()).contains("They have newer writes");
        assertThat(plan(first).err()).contains("a later cluster");

        Directories.deleteTree(server.dataDirectory());
        restore().success();
        assertThat(plan(server.dataDirectory()).success())
                .as("a second restore of the file has discarded the writes of the first")
                .doesNotContain("They have newer writes");
    }

    @Test
    void shouldAskBeforeItGivesAccessBack() throws IOException {
        String root = "--user=root:secret";
        ctl("user add root:secret", "user grant-role root root", "user add leaver:leaked", "role add app");
        ctl("role grant-permission app readwrite a", "role grant-permission app read b", "auth enable");
        long point = putAndArchive("early", root);
        putAndArchive("mistake", root);
        ctl(
                root + " user add newcomer:secret",
                root + " user add late:secret",
                root + " role grant-permission app readwrite b");
        putAndArchive("widened", root);
        assertThat(export(point).err()).as("nothing was taken away").contains("loses 2 later revisions");
        Files.delete(directory.resolve("point.db"));

        ctl(root + " user delete leaver", root + " role grant-permission app read a");
        putAndArchive("narrowed", root);
        assertThat(export(point).err())
                .contains("\n  user leaver was deleted\n  role app lost READWRITE on a\nAdd --users=now");
        assertThat(export(point, "--users=then").err()).contains("These changes of access are undone");
        Files.delete(directory.resolve("point.db"));

        export(point, "--users=now", "--first-revision=5000").success();
        ctl(root + " user delete late");
        putAndArchive("changed", root);
        assertThat(restore().err()).contains("after the export:\n  user late was deleted");
        Files.delete(directory.resolve("point.db"));
        export(point, "--users=now", "--first-revision=5000").success();
        assertThat(restore().success()).contains("default=" + server.peerUrl(), "as abandoned");
        server.withVariables(Map.of("ETCD_FORCE_NEW_CLUSTER", "true")).start();
        assertThat(server.log()).as("a flag that was left on").contains("ignoring --force-new-cluster");
        assertThat(server.ctl(root, "user", "list").success().lines()).containsExactly("newcomer", "root");
        assertThat(putAndArchive("early", root))
                .as("no leader raises a chosen revision")
                .isEqualTo(5001);
        assertThat(server.ctl(root, "get", "--prefix", "", "--keys-only")
                        .success()
                        .strip())
                .isEqualTo("early");
    }

    @Test
    @MostlyWaits
    void shouldOutwaitShortLocksAndNameTheOthers() {
        try (StubClient client = StubClient.retrying(server)) {
            long session = client.grant(30);
            long point = putAndArchive("early");
            client.put("lock/of-old-session", "", session);
            client.put("lock/long", "", client.grant(900));
            client.put("lock/released", "", client.grant(50));
            client.delete("lock/released", "");
            client.put("lock/short", "", client.grant(6));
            putAndArchive("late");
            assertThat(export(point).err())
                    .contains("waits 6 s", "\n  lock/of-old-session, lease", "\n  lock/long, lease", "TTL of 900 s")
                    .doesNotContain("lock/short", "lock/released");
            client.put("lock/after-the-export", "", client.grant(9));
            putAndArchive("later");
        }
        Stopwatch time = Stopwatch.createStarted();
        assertThat(restore().err()).contains("waits 9 s");
        assertThat(time.elapsed()).isGreaterThan(Duration.ofSeconds(9));
    }
}
