package dev.cairn.it.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ServerPair;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: with a short retention, older revisions are compacted, as in a real etcd. Method: both servers receive the same
 * writes; the compacted revision, as reported by {@code HashKV}, must advance and never reach revisions within the
 * retention.
 */
@Timeout(120)
class AutoCompactionTest {
    private static final Duration RETENTION = Duration.ofSeconds(5);
    private static final int REVISION_BEFORE = 11;

    @TempDir
    Path directory;

    /** The writes take several quotas. They may be refused while the backups still need the newest history. */
    @Test
    @MostlyWaits
    void shouldCompactEarlyWithoutAGapInTheBackups() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ServerProcess server = ServerProcess.start(
                        Programs.ours(),
                        directory.resolve("member"),
                        "--auto-compaction-retention=1h",
                        "--auto-compaction-early",
                        "--quota-backend-bytes=4000000",
                        "--backup-dir=" + backups);
                StubClient client = StubClient.of(server)) {
            for (int i = 0; i < 60; i++) {
                await().atMost(Duration.ofSeconds(60))
                        .pollDelay(Duration.ZERO)
                        .ignoreExceptions()
                        .until(() -> client.put("key", "x".repeat(100_000)) > 0);
            }
            assertThat(Etcdutl.ours("doctor", "--endpoints=" + server.target()).out())
                    .contains("[history-cut]")
                    .doesNotContain("backup");
            server.terminate(Duration.ofSeconds(30));
            assertThat(Etcdutl.ours("backup", "list", backups.toString()).success())
                    .containsOnlyOnce("restorable")
                    .contains(" to 61,");
        }
    }

    @Test
    void shouldKeepTheLastFiveSeconds() {
        String flag = "--auto-compaction-retention=" + RETENTION.toSeconds() + "s";
        try (ServerPair servers = ServerPair.start(Programs.ours(), directory, flag);
                StubClient one = StubClient.of(servers.ours());
                StubClient two = StubClient.of(servers.real())) {
            List<StubClient> clients = List.of(one, two);
            for (StubClient client : clients) {
                for (int i = 2; i <= REVISION_BEFORE; i++) {
                    client.put("key", "value" + i);
                }
                assertThat(client.hashKv(0).getCompactRevision()).isLessThan(REVISION_BEFORE);
            }
            for (StubClient client : clients) {
                await().atMost(RETENTION.multipliedBy(4))
                        .untilAsserted(() -> assertThat(client.hashKv(0).getCompactRevision())
                                .isEqualTo(REVISION_BEFORE));
            }
            // Without new writes there is nothing to compact, so the digests can be compared.
            List<Integer> hashes = new ArrayList<>();
            for (StubClient client : clients) {
                client.put("later", "value");
                assertThat(client.hashKv(0).getCompactRevision()).isEqualTo(REVISION_BEFORE);
                hashes.add(client.hashKv(REVISION_BEFORE + 1).getHash());
            }
            assertThat(hashes.get(0)).isEqualTo(hashes.get(1));
        }
        // The log lines that operators search for.
        try (ServerProcess ours =
                ServerProcess.start(Programs.ours(), directory.resolve("lines"), "--auto-compaction-retention=1s")) {
            await().atMost(RETENTION.multipliedBy(4))
                    .untilAsserted(() -> assertThat(ours.logTail())
                            .contains(
                                    "\"msg\":\"starting auto periodic compaction\",\"revision\":1,\"compact-period\":\"1s\"")
                            .contains("\"msg\":\"completed auto periodic compaction\",\"revision\":1,")
                            .contains("\"msg\":\"finished scheduled compaction\",\"compact-revision\":1,"));
        }
    }
}
