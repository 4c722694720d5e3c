package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Target;
import dev.cairn.files.Directories;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: an operator finds out what can be restored, and restores never repeat revisions. */
@Timeout(240)
class BackupCommandTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    /** Runs a member with backups, writes two revisions and stops it at once. Returns the last revision. */
    private long serve(ServerProcess prepared) {
        try (ServerProcess server = prepared) {
            server.start();
            server.await("a full backup", LIMIT, () -> server.log().contains("took full backup"));
            server.ctl("put", "key", "first").success();
            String json = server.ctl("put", "key", "last", "-w", "json").success();
            server.terminate(LIMIT);
            return revision(json);
        }
    }

    private static long revision(String json) {
        return Long.parseLong(json.strip().replaceFirst(".*\"revision\":(\\d+).*", "$1"));
    }

    private ServerProcess prepare(String name, Path backups) {
        return ServerProcess.prepare(
                        Programs.ours(), directory.resolve(name), "--backup-dir=" + backups, "--backup-archive")
                .reserve();
    }

    @Test
    void shouldPrintTheRevisionOfTheDate() {
        long before = RevisionBump.ofDate(Instant.now());
        long printed =
                Long.parseLong(Etcdutl.ours("backup", "revision").success().strip());
        assertThat(printed).isBetween(before, RevisionBump.ofDate(Instant.now()));
    }

    /** Starts the member, and stops it when a backup has one more revision. */
    private static void backUpOneWrite(ServerProcess server) {
        server.start();
        int logged = server.log().length();
        String json = server.ctl("put", "key", "value", "-w", "json").success();
        server.await(
                "a backup of the write",
                LIMIT,
                () -> server.log()
                        .substring(logged)
                        .matches("(?s).*took full backup[^\n]*\"revision\":" + revision(json) + ",.*"));
        server.terminate(LIMIT);
    }

    @Test
    void shouldNotLetACopyOrAForcedCopyPassForItsOriginal() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        String[] flags = {
            "--backup-dir=" + backups, "--backup-interval=1s", "--backup-retention=1", "--force-new-cluster"
        };
        String[] unforced = Arrays.copyOf(flags, 3);
        try (ServerProcess original = ServerProcess.prepare(Programs.ours(), directory.resolve("original"), unforced)
                        .reserve();
                ServerProcess copy = ServerProcess.prepare(Programs.ours(), directory.resolve("copy"), unforced)
                        .reserve()) {
            backUpOneWrite(original);
            Files.createDirectories(copy.dataDirectory());
            Command.run(
                            List.of(
                                    "cp",
                                    "-a",
                                    original.dataDirectory() + "/member",
                                    copy.dataDirectory().toString()),
                            LIMIT)
                    .success();
            backUpOneWrite(original);
            Backups place = new Backups(backups);
            assertThat(place.open().branches()).as("after a restart").hasSize(1);
            String kept = BackupDirectory.hex(place.open().branches().get(0).id());

            copy.start();
            copy.await(
                    "the fork",
                    LIMIT,
                    () -> copy.log().contains("found the backups of another cluster")
                            && copy.log().contains("took full backup"));
            assertThat(Etcdutl.ours("doctor", "--endpoints=" + copy.clientUrl()).out())
                    .contains("[forked-backups]", kept);
            copy.terminate(LIMIT);
            // The flag is left on, and must not multiply the branches.
            for (int start = 0; start < 2; start++) {
                backUpOneWrite(copy.withFlags(flags));
            }
            assertThat(Etcdutl.ours("backup", "verify", backups.toString()).err())
                    .contains("has backups of 3 clusters", "--branch=" + kept + "  from revision ", "with 1 key");
            Etcdutl.ours("backup", "choose", backups.toString(), "--branch=" + kept)
                    .success();
            assertThat(place.find(new Target.Latest(Instant.now())).revision()).isEqualTo(3);
        }
    }

    @Test
    void shouldListVerifyAndRestoreAboveEveryBootstrap() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        ServerProcess first = prepare("original", backups);
        assertThat(serve(first)).isEqualTo(3);
        String original = Directories.list(backups).get(0).toString();
        assertThat(Etcdutl.ours("backup", "verify", backups.toString(), "--max-age=1h")
                        .success())
                .contains("restored revision 3 of ", "sound");
        Command.Result stale = Etcdutl.ours("backup", "verify", original, "--max-age=1ms", "-w", "json");
        assertThat(stale.exit()).isEqualTo(1);
        assertThat(stale.out()).contains("\"problems\":[\"the state is older than 1ms\"]");

        // The first restore has the flags of the original, and the second a token of its own.
        long seen = 3;
        for (int revision : List.of(3, 2)) {
            ServerProcess restored = prepare("restored-" + revision, backups);
            Etcdutl.ours(
                            "snapshot",
                            "restore",
                            original,
                            "--to-revision=" + revision,
                            "--data-dir=" + restored.dataDirectory(),
                            "--initial-cluster=default=" + first.peerUrl(),
                            "--initial-cluster-token=" + (revision == 3 ? "etcd-cluster" : "clone"),
                            "--initial-advertise-peer-urls=" + first.peerUrl())
                    .success();
            long last = serve(restored);
            assertThat(last).isGreaterThan(seen + RevisionBump.MARGIN);
            seen = last;
        }

        assertThat(Etcdutl.ours("backup", "list", backups.toString()).success())
                .contains(original, "restorable   revisions 1 to 3,", " to " + seen + ",")
                .doesNotContain("gap");
        Command.Result several = Etcdutl.ours("backup", "verify", backups.toString());
        assertThat(several.exit()).isEqualTo(1);
        assertThat(several.err()).contains("has backups of 3 clusters", original);

        Command.Result member = Etcdutl.ours(
                "snapshot",
                "restore",
                original,
                "--to-time=latest",
                "--first-revision=4000",
                "--data-dir=" + directory.resolve("member"),
                "--initial-cluster=default=http://localhost:2380,other=http://localhost:2381");
        assertThat(member.exit()).as("%s", member).isZero();
        assertThat(member.err())
                .contains("begins at revision 4000, but clients may have seen", "has newer backups of another cluster");

        assertThat(restoredClusterId(original, "a", 3))
                .isEqualTo(restoredClusterId(original, "b", 3))
                .isNotEqualTo(restoredClusterId(original, "b", 2));
    }

    @Test
    void shouldNotCallAPointIntactThatRefusesWrites() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ServerProcess server = ServerProcess.prepare(
                        Programs.ours(),
                        directory.resolve("full"),
                        "--backup-dir=" + backups,
                        "--backup-archive",
                        "--quota-backend-bytes=1")
                .reserve()) {
            server.start();
            server.await("a full backup", LIMIT, () -> server.log().contains("took full backup"));
            assertThat(server.ctl("put", "key", "value").err()).contains("space exceeded");
            server.await(
                    "the alarm", LIMIT, () -> server.ctl("alarm", "list").out().contains("NOSPACE"));
            server.terminate(LIMIT);
        }

        Command.Result verified = Etcdutl.ours("backup", "verify", backups.toString());
        Command.Result exported = Etcdutl.ours(
                "backup",
                "export",
                backups.toString(),
                directory.resolve("point.db").toString());

        assertThat(verified.exit()).isEqualTo(1);
        assertThat(verified.out()).contains("PROBLEM a NOSPACE alarm");
        assertThat(exported.exit()).isZero();
        assertThat(exported.err()).contains("Warning: a NOSPACE alarm", "etcdctl alarm disarm");
    }

    private long restoredClusterId(String backups, String name, int revision) throws IOException {
        Path data = directory.resolve(name + revision);
        Etcdutl.ours(
                        "snapshot",
                        "restore",
                        backups,
                        "--to-revision=" + revision,
                        "--first-revision=4000",
                        "--data-dir=" + data,
                        "--name=" + name,
                        "--initial-advertise-peer-urls=http://localhost:" + (name.equals("a") ? 2380 : 2381),
                        "--initial-cluster=a=http://localhost:2380,b=http://localhost:2381")
                .success();
        try (WalReader log = WalReader.open(data.resolve("member/wal"), 0, 0)) {
            return log.read(EntrySink.DISCARD).metadata().clusterId();
        }
    }

    @Test
    void shouldSayThatAnOutputFormatHasNoEffect() {
        assertThat(Etcdutl.ours("backup", "revision", "-w", "json").err()).contains("--write-out has no effect");
    }
}
