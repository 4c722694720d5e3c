package dev.cairn.it.backup;

import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Target;
import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.restore.RevisionBump;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the official tools accept the server's scheduled backups, and a point in time is restored exactly as clients
 * saw it then. Method: uses the official tools and a real etcd.
 */
@Timeout(240)
class ScheduledBackupTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }

    private static long revision(ServerProcess server) {
        return number(ctl(server, "get", "none", "-w", "json"), "\"revision\":(\\d+)");
    }

    private static long number(String text, String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as(text).isTrue();
        return Long.parseLong(matcher.group(1));
    }

    private static long hashAt(ServerProcess server, long revision) {
        return number(ctl(server, "endpoint", "hashkv", "--rev=" + revision, "-w", "json"), "\"hash\":(\\d+)");
    }

    private static String[] restore(Path from, ServerProcess server, String... more) {
        List<String> command = new ArrayList<>(List.of(
                "snapshot",
                "restore",
                from.toString(),
                "--data-dir=" + server.dataDirectory(),
                "--name=default",
                "--initial-cluster=default=" + server.peerUrl(),
                "--initial-advertise-peer-urls=" + server.peerUrl()));
        command.addAll(List.of(more));
        return command.toArray(String[]::new);
    }

    @Test
    void shouldWriteBackupsThatTheOfficialToolsAccept() throws Exception {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        long revision;
        long hash;
        Full full;
        try (ServerProcess server = ServerProcess.start(
                Programs.ours(),
                directory.resolve("source"),
                "--backup-dir=" + backups,
                "--backup-interval=1s",
                "--backup-retention=2")) {
            String lease = ctl(server, "lease", "grant", "5000").split(" ")[1];
            for (int i = 0; i < 30; i++) {
                ctl(server, "put", "key-" + i % 7, "v".repeat(i * 100));
            }
            ctl(server, "put", "leased", "value", "--lease=" + lease);
            ctl(server, "del", "key-3");
            ctl(server, "compact", "12");
            ctl(server, "user", "add", "somebody:secret");
            ctl(server, "put", "last", "one");
            revision = revision(server);
            hash = hashAt(server, revision);
            full = new Backups(backups).awaitFull(revision, server);
            assertThat(server.page("/metrics"))
                    .contains("cairn_backup_failing{kind=\"full\"} 0", "cairn_backup_last_success_timestamp_seconds 1")
                    .containsPattern("cairn_backup_taken_total [1-9]");
            assertThat(server.log()).contains("took full backup");
            // Copied, since only two backups are kept and this one is removed soon.
            Path kept = Files.copy(full.file(), directory.resolve("kept.db"));
            full = new Full(kept, full.time(), full.revision(), full.index(), full.line(), full.timeline());
        }
        String status = Etcdutl.real("snapshot", "status", full.file().toString(), "-w", "json")
                .success();
        assertThat(number(status, "\"revision\":(\\d+)")).isEqualTo(revision);
        try (ServerProcess restored = ServerProcess.prepare(
                        Programs.real("etcd"), directory.resolve("restored"), QuickElection.and())
                .reserve()) {
            Etcdutl.real(restore(full.file(), restored)).success();
            restored.start();
            assertThat(hashAt(restored, revision)).isEqualTo(hash);
            assertThat(ctl(restored, "user", "list")).isEqualTo("somebody\n");
            assertThat(ctl(restored, "lease", "list")).contains("found 1 leases");
            assertThat(ctl(restored, "get", "last")).isEqualTo("last\none\n");
        }
    }

    @Test
    void shouldRestoreToARevisionOrATime() throws Exception {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        Backups archive = new Backups(backups);
        List<Long> revisions = new ArrayList<>();
        List<String> seen = new ArrayList<>();
        Instant between;
        long revisionBetween;
        try (ServerProcess server = ServerProcess.start(
                Programs.ours(),
                directory.resolve("source"),
                "--backup-dir=" + backups,
                "--backup-interval=1h",
                "--backup-archive")) {
            archive.awaitFull(1, server);
            for (int i = 0; i < 40; i++) {
                ctl(server, "put", "key-" + i % 9, "value-" + i);
                if (i % 5 == 4) {
                    ctl(server, "del", "key-" + (i + 3) % 9);
                }
                if (i % 10 == 9) {
                    revisions.add(revision(server));
                    seen.add(ctl(server, "get", "key", "--prefix", "-w", "fields"));
                }
            }
            archive.awaitReached(new Target.AtRevision(revision(server)), server);
            between = Instant.now();
            revisionBetween = revision(server);
            String lease = ctl(server, "lease", "grant", "5000").split(" ")[1];
            ctl(server, "put", "key-leased", "later", "--lease=" + lease);
            revisions.add(revision(server));
            seen.add(ctl(server, "get", "key", "--prefix", "-w", "fields"));
            // The archive still contains the revisions that are compacted here.
            ctl(server, "compact", Long.toString(revision(server) - 1));
            archive.awaitReached(new Target.AtRevision(revision(server)), server);
            assertThat(server.terminate(LIMIT)).isZero();
        }
        for (int i : List.of(0, 2, revisions.size() - 1)) {
            check(backups, "revision-" + i, "--to-revision=" + revisions.get(i), seen.get(i));
        }
        check(backups, "time", "--to-time=" + between, seen.get(seen.size() - 2));
        assertThat(revisionBetween).isEqualTo(revisions.get(revisions.size() - 2));
        // With {@code --bump-revision=0} the revision is unchanged.
        try (ServerProcess restored = ServerProcess.prepare(Programs.ours(), directory.resolve("plain"))
                .reserve()) {
            long revision = revisions.get(1);
            Etcdutl.ours(restore(backups, restored, "--to-revision=" + revision, "--bump-revision=0"))
                    .success();
            restored.start();
            assertThat(revision(restored)).isEqualTo(revision);
            assertThat(keys(ctl(restored, "get", "key", "--prefix", "--rev=" + revisions.get(0), "-w", "fields")))
                    .isEqualTo(keys(seen.get(0)));
        }
        refuses(backups, "cannot be restored: the archive after", "--to-revision=100000");
        refuses(backups, "cannot be restored: the archive after", "--to-time=2999-01-01T00:00:00Z");
        refuses(backups, "the oldest full backup in", "--to-time=2001-01-01T01:00:00+01:00");
        refuses(backups, "invalid --to-time", "--to-time=yesterday");
        refuses(backups, "--to-revision must be at least 1", "--to-revision=0");
        refuses(backups, "mutually exclusive", "--to-revision=5", "--to-time=2999-01-01T00:00:00Z");
        refuses(directory.resolve("source"), "has no full backup");

        // The official etcdutl restores an exported point, above all revisions and without their history.
        Path file = directory.resolve("point.db");
        Etcdutl.ours("backup", "export", backups.toString(), file.toString(), "--to-revision=" + revisions.get(1))
                .success();
        assertThat(Etcdutl.ours("backup", "export", backups.toString(), file.toString())
                        .err())
                .contains("exists");
        try (ServerProcess restored = ServerProcess.prepare(
                        Programs.real("etcd"), directory.resolve("exported"), QuickElection.and())
                .reserve()) {
            Etcdutl.real(restore(file, restored)).success();
            restored.start();
            assertThat(keys(ctl(restored, "get", "key", "--prefix", "-w", "fields")))
                    .isEqualTo(keys(seen.get(1)));
            assertThat(revision(restored)).isGreaterThan(RevisionBump.MARGIN);
            assertThat(restored.ctl("get", "key", "--rev=" + revisions.get(1)).err())
                    .contains("has been compacted");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldKeepTakingWritesAndCompactionsWhileTheVolumeIsFull() throws Exception {
        assumeTrue(Command.run(List.of("unshare", "-m", "true"), LIMIT).exit() == 0, "needs a mount namespace");
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ServerProcess server = ServerProcess.prepare(
                Programs.ours(),
                directory.resolve("source"),
                "--backup-dir=" + backups,
                "--backup-archive",
                "--quota-backend-bytes=4000000")) {
            server.through(
                            "unshare",
                            "-m",
                            "sh",
                            "-c",
                            "mount -t tmpfs -o size=300k tmpfs \"$0\" && exec \"$@\"",
                            backups.toString())
                    .start();
            server.await("a full backup", LIMIT, () -> server.log().contains("took full backup"));
            for (int round = 0; round < 8; round++) {
                for (int i = 0; i < 8; i++) {
                    ctl(server, "put", "key", "v".repeat(100_000));
                }
                ctl(server, "compact", Long.toString(revision(server)), "--physical");
            }
            // A retry of the archive may just have skipped the compacted revisions. Only new ones make it fail again.
            server.await("a report of failing backups", LIMIT, () -> {
                ctl(server, "put", "key", "v".repeat(100_000));
                String report = Etcdutl.ours("doctor", "--endpoints=" + server.clientUrl())
                        .out();
                assertThat(report).doesNotContain("[nospace]");
                return report.contains("[stale-backups]");
            });
        }
    }

    @Test
    void shouldTakeBackupsWhileEtcdLeads() throws Exception {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real(), real(), real())) {
            cluster.makeLeader(0);
            cluster.member(2).terminate(LIMIT);
            cluster.member(2)
                    .withProgram(Programs.ours())
                    .withFlags(cluster.flags(2, "existing", "--backup-dir=" + backups, "--backup-archive"))
                    .start();
            cluster.ctlUntilDone(0, "put", "key", "value");
            new Backups(backups).awaitReached(new Target.AtRevision(2), cluster.member(2));
            assertThat(cluster.awaitLeader()).isNotEqualTo(2);
        }
    }

    private void check(Path backups, String name, String point, String expected) {
        try (ServerProcess restored = ServerProcess.prepare(
                        Programs.real("etcd"), directory.resolve(name), QuickElection.and())
                .reserve()) {
            Command.Result result = Etcdutl.ours(restore(backups, restored, point));
            result.success();
            assertThat(result.err()).doesNotContain("sers, roles");
            restored.start();
            assertThat(keys(ctl(restored, "get", "key", "--prefix", "-w", "fields")))
                    .as(point)
                    .isEqualTo(keys(expected));
            assertThat(ctl(restored, "lease", "list"))
                    .contains("found " + (expected.contains("key-leased") ? 1 : 0) + " leases");
        }
    }

    /** Without the header, which differs between clusters. */
    private static List<String> keys(String fields) {
        return fields.lines()
                .filter(line -> !line.matches("\"(ClusterID|MemberID|Revision|RaftTerm)\".*"))
                .toList();
    }

    private void refuses(Path backups, String reason, String... more) {
        try (ServerProcess none = ServerProcess.prepare(Programs.ours(), directory.resolve("refused"))
                .reserve()) {
            Command.Result result = Etcdutl.ours(restore(backups, none, more));
            assertThat(result.exit()).as(result.toString()).isNotZero();
            assertThat(result.err()).contains(reason);
            assertThat(none.dataDirectory()).doesNotExist();
        }
    }
}
