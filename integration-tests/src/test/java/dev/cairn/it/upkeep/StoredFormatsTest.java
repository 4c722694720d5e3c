package dev.cairn.it.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.Target;
import dev.cairn.it.backup.Backups;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: what an earlier release has stored opens completely. Method: for each format of the store, the data directory
 * of a killed member and its backups, made by the script {@code make-sample} beside them. All have the same content: 20
 * keys, one with 20 versions, a deletion, a key of 700 bytes, a lease, a user with a role, a compaction at revision 30,
 * and enough long values for a compression dictionary. The last of these are only in the archive, not in the backup.
 */
@Timeout(120)
class StoredFormatsTest {
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final String WITH_IDS = "directory-ids-and-margins";
    private static final String BY_BOOTSTRAP = "backups-by-founding";
    private static final String TIMELINES = "backups-with-timelines";
    private static final String LEASE_CHANGES = "backups-with-lease-changes";
    private static final String EXEMPTING = "exempt-compaction-key";
    private static final String LEASE = "1234";
    private static final int DOCUMENTS = 100;
    private static final int LAST_REVISION = 144;

    @TempDir
    Path directory;

    static List<String> samples() {
        return List.of("store-format-2", "store-format-3", "store-format-4", WITH_IDS);
    }

    /** The further samples have the last store format, and each kind of backups since. */
    static List<String> backupSamples() {
        return Stream.concat(samples().stream(), Stream.of("archive-format-1", BY_BOOTSTRAP, TIMELINES, LEASE_CHANGES))
                .toList();
    }

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }

    @ParameterizedTest
    @MethodSource("samples")
    void shouldOpenWhatAnEarlierReleaseHasStored(String sample) throws Exception {
        ServerProcess server = ServerProcess.prepare(Programs.ours(), directory);
        unpack(sample, server.dataDirectory());
        try (server) {
            server.start();
            assertContent(server);
            ctl(server, "put", "key-1", "second");
            server.kill();
            server.start();
            assertContent(server);
            assertThat(ctl(server, "get", "key-1", "--print-value-only")).isEqualTo("second\n");
            ctl(server, "defrag", "--command-timeout=20s");
            assertContent(server);
            server.terminate(LIMIT);
        }
        assertThat(Files.size(server.dataDirectory().resolve("member/lmdb/data.mdb")))
                .as("3 MB of values, compressed")
                .isLessThan(600_000);
        assertThat(etcdutl("check", server.dataDirectory().toString())).contains("sound");
    }

    @ParameterizedTest
    @MethodSource("backupSamples")
    void shouldRestoreTheBackupAndArchiveOfAnEarlierRelease(String sample) throws Exception {
        Path unpacked = directory.resolve("sample");
        unpack(sample, unpacked);
        String verified =
                etcdutl("backup", "verify", unpacked.resolve("backups").toString());
        assertThat(verified).contains("restored revision " + LAST_REVISION, "sound");
        assertThat(verified.contains("An earlier release wrote this archive"))
                .as("without users")
                .isEqualTo(!List.of(BY_BOOTSTRAP, TIMELINES, LEASE_CHANGES).contains(sample));
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)) {
            etcdutl(
                    "snapshot",
                    "restore",
                    unpacked.resolve("backups").toString(),
                    "--to-revision=" + LAST_REVISION,
                    "--bump-revision=0",
                    "--data-dir=" + server.dataDirectory());
            server.start();
            assertContent(server);
            // Only the archive of the last sample has further leases: one without keys, and one that was revoked.
            assertThat(ctl(server, "lease", "list"))
                    .contains("found " + (sample.equals(LEASE_CHANGES) ? 2 : 1) + " leases");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {BY_BOOTSTRAP, TIMELINES})
    void shouldContinueTheBackupsOfAnEarlierRelease(String sample) throws Exception {
        Path backups = directory.resolve("backups");
        ServerProcess server = ServerProcess.prepare(
                Programs.ours(), directory, "--backup-dir=" + backups, "--backup-archive", "--backup-retention=0");
        unpack(sample, server.dataDirectory());
        Files.move(server.dataDirectory().resolve("backups"), backups);
        try (server) {
            server.start();
            ctl(server, "put", "key-1", "second");
            new Backups(backups).awaitReached(new Target.AtRevision(LAST_REVISION + 1), server);
            assertThat(new Backups(backups).open().branches()).hasSize(1);
            assertThat(new Backups(backups)
                            .find(new Target.AtRevision(LAST_REVISION - 5))
                            .revision())
                    .isEqualTo(LAST_REVISION - 5);
        }
    }

    @Test
    void shouldKeepTheDirectoryIdAndTheQuotaOfAnEarlierReleaseAndAddABootstrapId() throws Exception {
        ServerProcess server = ServerProcess.prepare(Programs.ours(), directory);
        unpack(WITH_IDS, server.dataDirectory());
        try (server) {
            server.start();
            Path ids = server.dataDirectory().resolve("member/wal/directory-ids");
            server.await("a bootstrap ID", LIMIT, () -> Files.readString(ids).contains(",0="));

            assertThat(Files.readString(ids)).contains("served true", "8e9e05c52164694d=26b847274487e7c2,0=");
            assertThat(etcdutl("quota", "list", "-w", "json", "--endpoints=" + server.target()))
                    .containsPattern("(?i)margin_?bytes\\W+[1-9]")
                    .containsPattern("(?i)max_?history_?bytes\\W+5");
        }
    }

    @Test
    void shouldKeepTheExemptionOfTheCompactionKeyOfAnEarlierRelease() throws Exception {
        try (ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)) {
            unpack(EXEMPTING, server.dataDirectory());
            server.start();

            assertContent(server);
            for (int revision = 0; revision < 40; revision++) {
                ctl(server, "put", "compact_rev_key", Long.toString(Long.MAX_VALUE - revision));
            }
            assertThat(server.ctl("put", "compact_other", "x".repeat(2000)).err())
                    .contains("quota");
        }
    }

    private static String etcdutl(String... arguments) {
        return Etcdutl.ours(arguments).success();
    }

    private static void assertContent(ServerProcess server) {
        assertThat(ctl(server, "get", "--prefix", "key-", "--keys-only").lines().filter(key -> !key.isEmpty()))
                .hasSize(19)
                .doesNotContain("key-3");
        assertThat(ctl(server, "get", "hot", "--print-value-only")).isEqualTo("version 20\n");
        assertThat(ctl(server, "get", "hot", "--rev=32", "--print-value-only")).isEqualTo("version 11\n");
        assertThat(ctl(server, "get", "k".repeat(700), "--print-value-only")).isEqualTo("a long key\n");
        assertThat(ctl(server, "lease", "timetolive", LEASE, "--keys")).contains("attached keys([leased])");
        assertThat(ctl(server, "user", "get", "alice")).contains("reader");
        String body = IntStream.rangeClosed(1000, 1199)
                .mapToObj(number -> number + " ")
                .collect(Collectors.joining())
                .repeat(30);
        assertThat(ctl(server, "get", "--prefix", "document-", "--print-value-only")
                        .lines())
                .containsExactlyElementsOf(IntStream.range(100, 100 + DOCUMENTS)
                        .mapToObj(number -> body + number)
                        .toList());
    }

    private static void unpack(String sample, Path to) throws Exception {
        Files.createDirectories(to);
        Path archive = to.resolveSibling(sample + ".tar.gz");
        try (InputStream packed =
                Objects.requireNonNull(StoredFormatsTest.class.getResourceAsStream(sample + ".tar.gz"), sample)) {
            Files.copy(packed, archive);
        }
        Command.run(List.of("tar", "-xzf", archive.toString(), "-C", to.toString()), LIMIT)
                .success();
    }
}
