package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Quotas and accounting as an operator meets them: with etcdutl and etcdctl, in clusters of real processes. */
@Tag("cluster")
@Timeout(300)
class PrefixQuotaTest {
    private static final String EXCEEDED =
            "code = ResourceExhausted desc = etcdserver: quota of prefix \"/team/\" exceeded: the limit is ";

    @TempDir
    Path directory;

    private static Command.Result utl(ServerProcess member, String arguments) {
        return Etcdutl.ours((arguments + " --endpoints=" + member.target()).split(" "));
    }

    private static String metrics(ServerProcess member) throws IOException {
        try (InputStream page =
                URI.create(member.clientUrl() + "/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void shouldEnforceQuotasAfterASnapshotAndARestore() {
        Path backup = directory.resolve("backup.db");
        List<String> flags = List.of("--snapshot-catchup-entries=1", "--accounting-prefixes=/team/,/none/");
        try (Group group = Group.found(directory, flags, Group.ours(), Group.ours(), Group.ours())) {
            group.makeLeader(0);
            group.ctl(0, "put", "/team/a", "1").success();
            utl(group.member(0), "quota set /team/ --max-keys=100").success();
            group.member(2).kill();
            utl(group.member(1), "quota set /team/ --max-keys=2 --soft-keys=1 --max-bytes=1kB")
                    .success();
            group.ctl(0, "put", "/team/a", "22").success();
            group.ctl(0, "put", "/team/b", "333").success();
            assertThat(group.ctl(1, "put", "/team/b", "x".repeat(1000)).err()).contains(EXCEEDED + "1000 bytes");
            group.ctl(0, "put", "/other/c", "x".repeat(1000)).success();
            group.start(2);

            for (int member = 0; member < 3; member++) {
                assertThat(group.ctl(member, "put", "/team/c", "4").err()).contains(EXCEEDED + "2 keys");
            }
            assertThat(group.ctl(0, "lock", "/team/lock", "true").err()).contains("quota of prefix");
            group.awaitEqualStores();
            ServerProcess late = group.member(2);
            assertThat(utl(late, "top -w json").success())
                    .contains("{\"prefix\":\"/team/\",\"keys\":2,\"bytes\":19,\"history_bytes\":8,");
            late.await(
                    "metrics",
                    Group.LIMIT,
                    () -> metrics(late).contains("cairn_prefix_bytes{prefix=\"/team/\"} 19\n")
                            && metrics(late)
                                    .contains("cairn_quota_soft_exceeded{prefix=\"/team/\",resource=\"keys\"} 1\n")
                            && late.log().contains("prefix exceeds its soft quota"));
            assertThat(late.log()).contains("applied snapshot");
            group.ctl(2, "del", "/team/a").success();
            group.ctl(2, "put", "/team/c", "4").success();
            group.ctl(2, "snapshot", "save", backup.toString()).success();
        }

        try (ServerProcess restored = ServerProcess.prepare(Group.ours(), directory.resolve("restored"))) {
            String data = "--data-dir=" + restored.dataDirectory();
            Etcdutl.ours("snapshot", "restore", backup.toString(), data).success();
            restored.start();
            // As a process, to show that the distribution has all that a call to a member needs.
            assertThat(Command.etcdutl("quota", "list", "--endpoints=" + restored.target())
                            .success())
                    .containsPattern("/team/ +│ +2 │ +1 │ +2 │ +18 B");
            restored.kill();
            assertThat(Etcdutl.ours("export", data).err()).contains("quota delete");
        }
    }

    @Test
    void shouldNameTheMemberThatRunsEtcd() {
        try (Group group = Group.found(directory, Group.ours(), Group.real())) {
            assertThat(utl(group.member(0), "quota set /team/ --max-keys=1").err())
                    .contains("(" + group.id(1) + ") runs etcd 3.7");

            group.ctl(1, "put", "/team/a", "1").success();
        }
    }

    @Test
    void shouldKeepAnEtcdOutThatJoinsLater() {
        try (Group group = Group.found(directory, List.of("--snapshot-catchup-entries=1"), Group.ours())) {
            ServerProcess first = group.member(0);
            utl(first, "quota set /team/ --max-keys=1").success();
            ServerProcess etcd = group.member(group.prepare(Group.real()));
            String added = group.ctlUntilDone(0, "member", "add", "late", "--learner", "--peer-urls=" + etcd.peerUrl());
            etcd.withFlags(
                    "--name=late",
                    "--initial-cluster-state=existing",
                    "--initial-cluster=" + added.replaceFirst("(?s).*ETCD_INITIAL_CLUSTER=\"([^\"]*)\".*", "$1"));
            CompletableFuture<Void> serving = CompletableFuture.runAsync(etcd::start);

            first.await("the exclusion", Group.LIMIT, () -> first.log().contains("does not enforce prefix quotas"));
            group.ctl(0, "put", "/team/a", "1").success();
            assertThat(group.ctl(0, "put", "/team/b", "2").err()).contains(EXCEEDED);
            assertThat(serving).isNotDone();
            utl(first, "quota delete /team/").success();

            serving.join();
            assertThat(group.ctl(1, "get", "/team/", "--prefix", "--consistency=s")
                            .success())
                    .isEqualTo("/team/a\n1\n");
        }
    }
}
