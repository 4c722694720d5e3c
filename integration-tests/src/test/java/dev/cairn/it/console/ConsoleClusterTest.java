package dev.cairn.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.Group;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console of a cluster with two members of Cairn and one of etcd. */
@Timeout(180)
class ConsoleClusterTest {
    @Test
    void shouldShowMembersBackupsAndAlarmsAndMoveTheLeader(@TempDir Path directory) throws IOException {
        try (Browser browser = new Browser(directory);
                Group group = Group.found(directory, List.of(), Group.ours(), Group.ours(), Programs.real("etcd"))) {
            group.member(0).kill();
            group.member(0)
                    .withFlags(
                            "--quota-backend-bytes=500000",
                            "--console=write",
                            "--audit-log=log",
                            "--backup-dir=" + Files.createDirectory(directory.resolve("backups")))
                    .start();
            group.makeLeader(0);
            group.ctlUntilDone(0, "put", "/key", "value");
            String first = group.member(0).clientUrl() + "/console/";
            String second = group.member(1).clientUrl() + "/console/";

            browser.open(first + "#cluster")
                    .sees("(this)", "leader", "follower", ", etcd", ", Cairn", "good", "Mean latency")
                    .picture("cluster");
            assertThat(browser.open(second + "#keys?key=/key")
                            .sees("read-only", "Put")
                            .text())
                    .as("the author, from the first member")
                    .doesNotContain("Edit");
            Command.start(Command.etcdctl(group.member(0), "put", "/large"))
                    .input("x".repeat(600_000))
                    .await(Duration.ofMinutes(1));
            browser.open(first + "#cluster")
                    .sees("NOSPACE")
                    .click("Move leader")
                    .clickAt("//option[contains(., '" + group.id(1) + "')]")
                    .type("confirmation", "move" + Browser.ENTER)
                    .sees("Move leader: done");
            assertThat(group.awaitLeader()).isEqualTo(1);

            group.member(2).kill();
            browser.open(second + "#cluster").sees("no response");
            assertThat(group.member(0).log()).contains("MoveLeader");
            assertThat(browser.errors()).isEmpty();
        }
    }
}
