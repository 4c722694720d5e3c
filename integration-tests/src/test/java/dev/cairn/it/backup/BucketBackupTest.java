package dev.cairn.it.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: after the loss of a machine, the bucket alone restores its store; a bucket that hangs does the member no harm.
 * Method: the distribution and a real S3 server, with no other modules of the JDK than those of the image.
 */
@Timeout(600)
class BucketBackupTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String REVISION = "cairn_backup_upload_revision";
    private static final String AGE = "cairn_backup_upload_age_seconds";

    private static SeaweedFs s3;

    @TempDir
    Path directory;

    @BeforeAll
    static void start(@TempDir Path data) throws IOException {
        s3 = SeaweedFs.start(data);
    }

    @AfterAll
    static void stop() {
        if (s3 != null) {
            s3.close();
        }
    }

    private static Map<String, String> variables(String... more) throws IOException {
        String modules = find(
                Files.readString(Programs.repository().resolve("deploy/container/Dockerfile")),
                "--add-modules[\\s\\\\]+(\\S+)");
        Map<String, String> variables = new HashMap<>(SeaweedFs.VARIABLES);
        variables.putAll(Map.of(
                "CAIRN_JAVA_OPTS", "--limit-modules=" + modules, "CAIRN_CACHE", "off", "CAIRN_PROFILE", "small"));
        for (int i = 0; i < more.length; i += 2) {
            variables.put(more[i], more[i + 1]);
        }
        return variables;
    }

    private static String find(String text, String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
        return matcher.group(1);
    }

    private ServerProcess prepare(String name) {
        return ServerProcess.prepare(Programs.ours(), directory.resolve(name))
                .reserve()
                .through(s3.namespace.command().toArray(String[]::new));
    }

    private ServerProcess uploading(String prefix, String... more) throws IOException {
        List<String> flags = new ArrayList<>(List.of(
                "--backup-dir=" + Files.createDirectories(directory.resolve("backups")),
                "--backup-url=" + SeaweedFs.url(prefix),
                "--backup-archive",
                "--backup-upload-interval=1s"));
        flags.addAll(List.of(more));
        return prepare("source").withVariables(variables()).withFlags(flags.toArray(String[]::new));
    }

    private static String ctl(ServerProcess server, String input, String... arguments) {
        List<String> command = s3.namespace.command();
        command.addAll(Command.etcdctl(server, arguments));
        return Command.start(command).input(input).await(LIMIT).success();
    }

    private static long put(ServerProcess server, String key, String value) {
        return Long.parseLong(find(ctl(server, value, "put", key, "-w", "json"), "\"revision\":(\\d+)"));
    }

    private static double metric(ServerProcess server, String name) {
        String page = s3.curl(server.clientUrl() + "/metrics").success();
        return Double.parseDouble(find(page, "\n" + Pattern.quote(name) + " (\\S+)"));
    }

    private static void awaitUpload(ServerProcess server, long revision) {
        server.await("upload of revision " + revision, LIMIT, () -> metric(server, REVISION) >= revision);
    }

    private Command.Result restore(ServerProcess to, String path, String... more) throws IOException {
        List<String> command = s3.namespace.command(
                Programs.ours().resolveSibling("etcdutl").toString(),
                "snapshot",
                "restore",
                SeaweedFs.url(path),
                "--data-dir=" + to.dataDirectory(),
                "--initial-cluster=default=" + to.peerUrl(),
                "--initial-advertise-peer-urls=" + to.peerUrl());
        command.addAll(List.of(more));
        return Command.start(command, variables(), directory).input("").await(LIMIT);
    }

    /** Restores a member, and returns the value of a key in it. */
    private String restored(String name, String path, String... more) throws IOException {
        try (ServerProcess server = prepare(name)) {
            restore(server, path, more).success();
            assertThat(server.dataDirectory().resolve("member/scratch")).doesNotExist();
            server.start();
            return ctl(server, "", "get", "key", "--print-value-only").strip();
        }
    }

    private void refuses(String reason, String path, String... more) throws IOException {
        ServerProcess none = prepare("refused");
        Command.Result result = restore(none, path, more);
        assertThat(result.exit()).as("%s", result).isNotZero();
        assertThat(result.err()).contains(reason).doesNotContain("Exception");
        assertThat(none.dataDirectory()).doesNotExist();
    }

    @Test
    void shouldFindAndUndoADeletionFromAnEncryptedBucket() throws IOException {
        String key = "--backup-key-file=" + Files.writeString(directory.resolve("key"), "ab".repeat(32));
        try (ServerProcess server = uploading("undo", key)) {
            server.start();
            awaitUpload(server, 1);
            long before = put(server, "key", "wanted");
            ctl(server, "", "del", "key");
            long last = put(server, "other", "later");
            ctl(server, "", "compact", Long.toString(last));
            awaitUpload(server, last);

            assertThat(onThePast(server, "log", "key", "--since=2", key)).containsPattern(" 3 +0 +1  key");
            assertThat(onThePast(server, "undo", "key", "--to-revision=" + before, "--yes", key))
                    .contains("as in the backups");
            assertThat(ctl(server, "", "get", "key", "--print-value-only")).isEqualTo("wanted\n");
        }
    }

    private String onThePast(ServerProcess server, String... arguments) throws IOException {
        List<String> command =
                s3.namespace.command(Programs.ours().resolveSibling("etcdutl").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("--endpoints=" + server.target(), "--backups=" + SeaweedFs.url("undo")));
        return Command.start(command, variables(), directory)
                .input("")
                .await(LIMIT)
                .success();
    }

    @Test
    void shouldRestoreEncryptedBackupsAndRefuseAWrongKeyOrAChangedByte() throws IOException {
        String key = "--backup-key-file=" + Files.writeString(directory.resolve("key"), "ab".repeat(32) + "\n");
        String wrong = "--backup-key-file=" + Files.writeString(directory.resolve("wrong"), "cd".repeat(32));
        Instant between;
        try (ServerProcess server = uploading("secret", key)) {
            server.start();
            awaitUpload(server, 1);
            awaitUpload(server, put(server, "key", "earlier"));
            between = Instant.now();
            awaitUpload(server, put(server, "key", "confidential"));
        }

        assertThat(restored("latest", "secret", key)).isEqualTo("confidential");
        assertThat(restored("time", "secret", key, "--to-time=" + between)).isEqualTo("earlier");
        refuses("are encrypted; specify the key with --backup-key-file", "secret");
        refuses("wrong key: ", "secret", wrong);

        String cluster = s3.list("secret/").get(0);
        Path copy = directory.resolve("object");
        List<String> segments = s3.list(cluster + "/archive/").stream()
                .filter(name -> name.contains(".log"))
                .toList();
        assertThat(segments).isNotEmpty();
        for (String segment : segments) {
            s3.get(segment, copy);
            assertThat(new String(Files.readAllBytes(copy), ISO_8859_1))
                    .startsWith("CAIRNEN2")
                    .doesNotContain("confidential");
        }
        String full = s3.list(cluster + "/").get(0);
        s3.get(full, copy);
        Etcdutl.ours("snapshot", "restore", copy.toString(), key, "--data-dir=" + directory.resolve("downloaded"))
                .success();
        byte[] changed = Files.readAllBytes(copy);
        changed[changed.length / 2] ^= 1;
        s3.put(full, Files.write(copy, changed));
        refuses(".db is damaged: authentication fails", full, key);
    }

    @Test
    void shouldSeedFromTheOwnBucketAndAboveItsBackups() throws IOException {
        Path key = Files.writeString(directory.resolve("key"), "ab".repeat(32));
        try (ServerProcess server = uploading("seeded", "--backup-key-file=" + key)) {
            server.start();
            awaitUpload(server, put(server, "key", "value"));
        }
        String old = s3.list("seeded/").get(0);
        assertThat(seed("none", key).err()).contains("has no full backup");
        assertThat(seed("seeded", key).success()).contains("Restored revision 2 ", "as abandoned");
        assertThat(s3.list(old + "/archive/")).anyMatch(name -> name.contains("/abandoned-"));

        // The link of a restored cluster that is far ahead of the date.
        long ahead = RevisionBump.FIRST_MAX / 1000;
        BackupLink link = new BackupLink(BackupLink.Kind.RESTORED, BackupLink.directoryOf(1, 1), Instant.now(), ahead);
        s3.put("seeded/" + BackupLink.directoryOf(2, 2) + "/archive/" + link.name(), key);
        String restored = seed(s3.list(old + "/").get(0), key).success();
        assertThat(Long.parseLong(find(restored, "at revision (\\d+)"))).isGreaterThan(ahead);
    }

    /** Seeds a new member that is alone in its list, and has the prefix {@code seeded} for its own backups. */
    private Command.Result seed(String path, Path key) throws IOException {
        List<String> command = s3.namespace.command(
                Programs.ours().resolveSibling("etcdutl").toString(),
                "member",
                "seed",
                SeaweedFs.url(path),
                "--backup-key-file=" + key);
        Map<String, String> variables = variables();
        variables.putAll(Map.of(
                "ETCD_AUTO_JOIN", "true",
                "ETCD_DATA_DIR", Files.createTempDirectory(directory, "data").toString(),
                "ETCD_INITIAL_CLUSTER", "default=http://127.0.0.1:2380",
                "ETCD_INITIAL_ADVERTISE_PEER_URLS", "http://127.0.0.1:2380",
                "ETCD_BACKUP_DIR", directory.resolve("backups").toString(),
                "ETCD_BACKUP_URL", SeaweedFs.url("seeded"),
                "ETCD_BACKUP_KEY_FILE", key.toString()));
        return Command.start(command, variables, directory).input("").await(LIMIT);
    }

    @Test
    void shouldUploadInPartsAndRemoveOldBackups() throws IOException {
        try (ServerProcess server = uploading("large", "--backup-interval=2s", "--backup-upload-retention=1")) {
            server.start();
            awaitUpload(server, 1);
            for (int i = 0; i < 6; i++) {
                put(server, "large-" + i, "x".repeat(1_000_000));
            }
            long revision = put(server, "key", "last");
            String cluster = s3.list("large/").get(0);
            server.await("one full backup with everything", LIMIT, () -> {
                List<String> fulls = fulls(cluster);
                return fulls.size() == 1 && fulls.get(0).contains(String.format("Z-%019d-", revision));
            });
        }

        List<String> fulls = fulls(s3.list("large/").get(0));
        assertThat(restored("snapshot", fulls.get(0))).isEqualTo("last");
        Path copy = directory.resolve("copy.db");
        s3.get(fulls.get(0), copy);
        assertThat(Files.size(copy)).isGreaterThan(5 << 20);
        Etcdutl.real("snapshot", "restore", copy.toString(), "--data-dir=" + directory.resolve("etcd"))
                .success();
        refuses("s3://backups/none has no full backup", "none");
    }

    private static List<String> fulls(String cluster) {
        return s3.list(cluster + "/").stream()
                .filter(key -> key.endsWith(".db"))
                .toList();
    }

    @Test
    void shouldServeAndStopWhileTheBucketHangsOrRefuses() throws IOException {
        try (ServerProcess server = uploading("hanging")) {
            server.start();
            awaitUpload(server, 1);
            long revision;
            s3.signal("STOP");
            try {
                revision = put(server, "key", "while it hangs");
                server.await("a growing age", LIMIT, () -> metric(server, AGE) >= 4);
                server.await("the archive", LIMIT, () -> metric(server, "cairn_backup_archive_revision") == revision);
                // Far less than the time limit of a request to the bucket.
                assertThat(server.terminate(Duration.ofSeconds(20))).isZero();
            } finally {
                s3.signal("CONT");
            }

            server.withVariables(variables("AWS_SECRET_ACCESS_KEY", "wrong")).start();
            server.await("a refusal", LIMIT, () -> server.log().contains("403 SignatureDoesNotMatch"));
            assertThat(metric(server, "cairn_backup_failing{kind=\"upload\"}")).isEqualTo(1);
            server.kill();

            server.withVariables(variables()).start();
            awaitUpload(server, revision);
        }
    }

    @Test
    void shouldLoadNothingOfTheLibrariesWithoutABucket() throws IOException {
        Path classes = directory.resolve("classes.log");
        try (ServerProcess server = prepare("plain")
                .withFlags("--backup-dir=" + directory)
                .withVariables(variables("CAIRN_JAVA_OPTS", "-Xlog:class+load:file=" + classes))) {
            server.start();
            server.await("a full backup", LIMIT, () -> server.log().contains("took full backup"));
            server.terminate(LIMIT);
        }
        assertThat(Files.readAllLines(classes))
                .anyMatch(line -> line.contains("ScheduledBackups"))
                .noneMatch(line -> line.matches(".*\\] (software.amazon|com.google.crypto|dev.cairn.s3).*"));
    }
}
