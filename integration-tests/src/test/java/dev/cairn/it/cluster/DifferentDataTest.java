package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.files.Directories;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: members that hold different data never serve side by side, and healthy ones find no difference beside etcd. */
@Timeout(300)
class DifferentDataTest {
    @TempDir
    Path directory;

    private static String doctor(ProcessCluster cluster) {
        return Etcdutl.ours("doctor", "--endpoints=" + String.join(",", cluster.targets()))
                .out();
    }

    private static void assertExits(ServerProcess member, String reason) {
        assertThat(member.tryStart(LIMIT)).isNotNull();
        assertThat(member.awaitEnd(LIMIT)).isEqualTo(1);
        assertThat(member.logTail()).contains(reason, "runbooks.md#different-data");
    }

    @Test
    @MostlyWaits
    void shouldStopAndKeepTheOnlyMemberWithTheWritesThatTwoOldVolumesLack() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of("--auto-repair"), ours(), ours(), ours())) {
            for (int member = 0; member < 2; member++) {
                LostDirectoryTest.awaitAccepted(cluster.member(member));
            }
            for (int member = 0; member < 2; member++) {
                cluster.member(member).kill();
                DataFiles.copy(cluster.member(member).dataDirectory(), directory.resolve("copy" + member));
            }
            cluster.start(0, 1);
            for (int key = 0; key < 5; key++) {
                cluster.client(2).put("acknowledged/" + key, "value");
            }
            cluster.member(2).terminate(LIMIT);
            for (int member = 0; member < 2; member++) {
                cluster.member(member).kill();
                Directories.deleteTree(cluster.member(member).dataDirectory());
                Files.move(
                        directory.resolve("copy" + member),
                        cluster.member(member).dataDirectory());
            }
            cluster.start(0, 1);
            cluster.client(0).put("later", "value");

            assertExits(cluster.member(2), "its history differs");
            assertThat(cluster.member(2).logTail()).contains("It has 5 keys", "has 1 keys");
            assertThat(cluster.member(2).dataDirectory().resolve("member/set-aside"))
                    .doesNotExist();
            assertThat(cluster.member(0).page("/metrics")).contains("cairn_history_differing_peers 1");
            assertThat(doctor(cluster))
                    .contains("[different-data]", "different histories")
                    .containsPattern("m2 has revision \\d+ with 5 keys");
            cluster.client(1).put("still", "served");
        }
    }

    /** The stores have the same revision and number of keys, so only their hashes differ. */
    @Test
    @MostlyWaits
    void shouldServeNothingAndSayWhyIfNoMajorityAgrees() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real(), real())) {
            cluster.client(0).put("owner", "value-one");
            cluster.awaitEqualStores();
            for (int member = 0; member < 2; member++) {
                cluster.member(member).terminate(LIMIT);
                cluster.member(member).withProgram(ours());
            }
            Path database = cluster.member(1).dataDirectory().resolve("member/snap/db");
            String bytes = Files.readString(database, StandardCharsets.ISO_8859_1);
            Files.writeString(database, bytes.replace("value-one", "value-two"), StandardCharsets.ISO_8859_1);
            for (int member = 0; member < 2; member++) {
                cluster.member(member).startInBackground(LIMIT);
            }

            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(doctor(cluster)).contains("[different-data]", "have different data"));
            for (int member = 0; member < 2; member++) {
                assertThat(cluster.member(member).isRunning()).isTrue();
                assertThat(cluster.ctl(member, "get", "owner", "--consistency=s", "--command-timeout=1s")
                                .out())
                        .doesNotContain("value");
            }
        }
    }

    @Test
    @MostlyWaits
    void shouldFindTheSameDataInAStoreFromEtcdAndInOneThatHasAppliedTheLog() {
        List<String> flags = List.of("--snapshot-count=10", "--snapshot-catchup-entries=5");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, real(), ours(), ours())) {
            cluster.makeLeader(0);
            cluster.member(2).terminate(LIMIT);
            StubClient client = cluster.client(0);
            client.put("leased", "value", client.grant(600));
            cluster.ctlUntilDone(0, "role", "add", "reader");
            cluster.ctlUntilDone(0, "role", "grant-permission", "reader", "read", "a", "z");
            cluster.ctlUntilDone(0, "user", "add", "app:secret");
            cluster.ctlUntilDone(0, "user", "grant-role", "app", "reader");
            for (int i = 0; i < 40; i++) {
                client.put("k" + i % 7, "v" + i);
            }
            client.delete("k1", "");
            client.compact(client.revision());
            cluster.start(2);

            assertThat(cluster.member(0).log()).contains("sending merged snapshot");
            for (int member = 1; member < 3; member++) {
                ServerProcess ours = cluster.member(member);
                ours.await("a match", LIMIT, () -> ours.page("/metrics").contains("history_matching_peers 1"));
                assertThat(ours.page("/metrics")).contains("cairn_history_differing_peers 0");
            }
        }
    }
}
