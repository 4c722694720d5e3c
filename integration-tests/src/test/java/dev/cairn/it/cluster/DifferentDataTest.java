package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.files.Directories;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.crash.DataFiles;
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

    private static String doctor(Group group) {
        return Etcdutl.ours("doctor", "--endpoints=" + String.join(",", group.targets()))
                .out();
    }

    private static void assertExits(ServerProcess member, String reason) {
        assertThat(member.tryStart(Group.LIMIT)).isNotNull();
        assertThat(member.awaitEnd(Group.LIMIT)).isEqualTo(1);
        assertThat(member.logTail()).contains(reason, "runbooks.md#different-data");
    }

    @Test
    @MostlyWaits
    void shouldStopAndKeepTheOnlyMemberWithTheWritesThatTwoOldVolumesLack() throws IOException {
        try (Group group =
                Group.bootstrap(directory, List.of("--auto-repair"), Group.ours(), Group.ours(), Group.ours())) {
            for (int member = 0; member < 2; member++) {
                LostDirectoryTest.awaitAccepted(group.member(member));
            }
            for (int member = 0; member < 2; member++) {
                group.member(member).kill();
                DataFiles.copy(group.member(member).dataDirectory(), directory.resolve("copy" + member));
            }
            group.start(0, 1);
            for (int key = 0; key < 5; key++) {
                group.client(2).put("acknowledged/" + key, "value", 0);
            }
            group.member(2).terminate(Group.LIMIT);
            for (int member = 0; member < 2; member++) {
                group.member(member).kill();
                Directories.deleteTree(group.member(member).dataDirectory());
                Files.move(
                        directory.resolve("copy" + member), group.member(member).dataDirectory());
            }
            group.start(0, 1);
            group.client(0).put("later", "value", 0);

            assertExits(group.member(2), "its history differs");
            assertThat(group.member(2).logTail()).contains("It has 5 keys", "has 1 keys");
            assertThat(group.member(2).dataDirectory().resolve("member/set-aside"))
                    .doesNotExist();
            assertThat(group.member(0).page("/metrics")).contains("cairn_history_differing_peers 1");
            assertThat(doctor(group))
                    .contains("[different-data]", "different histories")
                    .containsPattern("m2 has revision \\d+ with 5 keys");
            group.client(1).put("still", "served", 0);
        }
    }

    /** The stores have the same revision and number of keys, so only their hashes differ. */
    @Test
    @MostlyWaits
    void shouldServeNothingAndSayWhyIfNoMajorityAgrees() throws IOException {
        try (Group group = Group.bootstrap(directory, Group.real(), Group.real())) {
            group.client(0).put("owner", "value-one", 0);
            group.awaitEqualStores();
            for (int member = 0; member < 2; member++) {
                group.member(member).terminate(Group.LIMIT);
                group.member(member).withProgram(Group.ours());
            }
            Path database = group.member(1).dataDirectory().resolve("member/snap/db");
            String bytes = Files.readString(database, StandardCharsets.ISO_8859_1);
            Files.writeString(database, bytes.replace("value-one", "value-two"), StandardCharsets.ISO_8859_1);
            for (int member = 0; member < 2; member++) {
                group.member(member).startInBackground(Group.LIMIT);
            }

            await().atMost(Group.LIMIT)
                    .untilAsserted(() -> assertThat(doctor(group)).contains("[different-data]", "have different data"));
            for (int member = 0; member < 2; member++) {
                assertThat(group.member(member).isRunning()).isTrue();
                assertThat(group.ctl(member, "get", "owner", "--consistency=s", "--command-timeout=1s")
                                .out())
                        .doesNotContain("value");
            }
        }
    }

    @Test
    @MostlyWaits
    void shouldFindTheSameDataInAStoreFromEtcdAndInOneThatHasAppliedTheLog() {
        List<String> flags = List.of("--snapshot-count=10", "--snapshot-catchup-entries=5");
        try (Group group = Group.bootstrap(directory, flags, Group.real(), Group.ours(), Group.ours())) {
            group.makeLeader(0);
            group.member(2).terminate(Group.LIMIT);
            Client client = group.client(0);
            client.put("leased", "value", client.grant(600));
            group.ctlUntilDone(0, "role", "add", "reader");
            group.ctlUntilDone(0, "role", "grant-permission", "reader", "read", "a", "z");
            group.ctlUntilDone(0, "user", "add", "app:secret");
            group.ctlUntilDone(0, "user", "grant-role", "app", "reader");
            for (int i = 0; i < 40; i++) {
                client.put("k" + i % 7, "v" + i, 0);
            }
            client.delete("k1", "");
            client.compact(client.revision());
            group.start(2);

            assertThat(group.member(0).log()).contains("sending merged snapshot");
            for (int member = 1; member < 3; member++) {
                ServerProcess ours = group.member(member);
                ours.await("a match", Group.LIMIT, () -> ours.page("/metrics").contains("history_matching_peers 1"));
                assertThat(ours.page("/metrics")).contains("cairn_history_differing_peers 0");
            }
        }
    }
}
