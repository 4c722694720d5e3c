package dev.cairn.it.operations;

import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the steps of {@code etcdutl member} can be repeated, refuse what is unsafe, and work with etcd. The tests of
 * the runbooks take them with Cairn.
 */
@Timeout(600)
class MemberCommandTest {
    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    @OwnProcesses("ok-to-stop reads the command line of the process.")
    void shouldReplaceAMemberOfEtcdWithoutRiskingTheQuorum() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of("--bcrypt-cost=4"), real(), real(), real())) {
            ServerProcess lost = cluster.member(2);
            String oldId = cluster.id(2);
            String endpoints = " --user=root:secret --endpoints=" + lost.clientUrl() + ","
                    + cluster.member(0).clientUrl();
            String self = " --name=m2 --initial-advertise-peer-urls=" + lost.peerUrl() + endpoints;
            String setAside = "set-aside --timeout=1ms --data-dir=" + lost.dataDirectory();
            assertRefused("add" + self, "first run 'etcdutl member remove " + oldId);
            assertRefused(setAside, "in use by etcd");
            assertRefused("promote m9" + endpoints, "m9 is not among the members");
            assertRefused("remove m9" + endpoints, "m9 is not among the members");
            assertRefused("remove" + self, "still serves");
            assertRefused("remove --force" + self.replace("=m2", "=m1"), "but the settings name m1");
            assertRefused("add" + self.replace("=m2", "=m1"), "but the settings name m1");
            assertRefused(setAside + "/member", "is inside a data directory");
            assertRefused("remove m2 --force --wait=0s --endpoints=" + lost.clientUrl(), "must name another one");

            String byProcess = "ok-to-stop --pid=" + cluster.member(0).pid();
            for (String question : List.of(byProcess, "ok-to-stop m0" + endpoints.replace(" --user=root:secret", ""))) {
                assertThat(member(question).success()).contains("It is safe to stop m0: 2 other voters serve");
            }
            cluster.makeLeader(0);
            for (String command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
                cluster.ctl(0, command.split(" ")).success();
            }
            lost.kill();
            ServerProcess leader = cluster.member(0);
            leader.await(
                    "the loss of a peer",
                    Machine.LIMIT,
                    () -> leader.page("/metrics").contains("Remote=\"" + oldId + "\"} 0"));
            assertRefused("remove m1 --force --wait=0s" + endpoints, "the quorum is at risk");
            assertRefused("wait --wait=0s" + endpoints, lost.clientUrl());
            for (String question : List.of(byProcess, "ok-to-stop m1" + endpoints)) {
                Command.Result answer = member(question);
                assertThat(answer.out()).contains("Do not stop", "No read has succeeded at " + oldId);
                assertThat(answer.exit()).isEqualTo(2);
            }
            assertThat(member("ok-to-stop m2" + endpoints).success()).contains("It is safe");

            Command.Result removed = inOwnProcess("remove" + self);
            assertThat(removed.success()).contains("Removed member " + oldId);
            assertThat(removed.err()).contains("Checked that member " + oldId, "at " + lost.clientUrl() + ".\n");
            assertThat(member("remove" + self).success()).contains("Nothing to remove");
            assertThat(member(setAside).success()).contains("old-1");
            assertThat(member(setAside).success()).contains("Nothing to set aside");
            assertThat(Etcdutl.ours("recover", lost.dataDirectory().toString()).err())
                    .contains("old-1");
            String settings = member("add" + self).success();
            assertThat(member("add" + self).success()).isEqualTo(settings);
            assertRefused("add" + self.replace("=m2", "=m1"), "has this name or peer URL");
            String toFullDisk = "exec \"$0\" member add" + self + " >/dev/full";
            assertThat(Command.run(
                                    List.of(
                                            "sh",
                                            "-c",
                                            toFullDisk,
                                            Programs.ours()
                                                    .resolveSibling("etcdutl")
                                                    .toString()),
                                    Machine.LIMIT)
                            .err())
                    .contains("cannot write the settings");
            assertRefused("promote --wait=0s" + self, "has not started");
            lost.withFlags(
                            "--name=m2",
                            "--initial-cluster-state=existing",
                            "--initial-cluster=" + settings.split("\"", -1)[1])
                    .start();
            String promoted = member("promote" + self).success();
            assertThat(member("promote m2" + endpoints).success())
                    .isEqualTo(promoted)
                    .doesNotContain(oldId);
            assertThat(member("wait" + endpoints).success().lines())
                    .hasSize(3)
                    .allMatch(line -> line.endsWith("serves."));

            // In one step, with flags that would bootstrap a cluster or force one.
            String replace = "replace --timeout=1ms --data-dir=" + lost.dataDirectory() + self;
            assertRefused(replace, "in use by etcd");
            lost.kill();
            assertThat(member(replace).success()).contains("Removed member", "old-2", "Added member");
            assertThat(member(replace).success()).contains("Added member").doesNotContain("old-");
            lost.withProgram(Programs.ours())
                    .withFlags(cluster.flags(2, "new", "--force-new-cluster"))
                    .start();
            lost.await("its promotion", Machine.LIMIT, () -> lost.log().contains("this member votes"));
            assertThat(member("ok-to-stop --pid=" + lost.pid()).success()).contains("It is safe to stop m2");
            assertThat(member("wait" + endpoints).success().lines())
                    .hasSize(3)
                    .allMatch(line -> line.endsWith("serves."));
        }
    }

    @Test
    void shouldRestoreBesideASeparateWalAndKeepTheOldFiles() throws IOException {
        Path wal = directory.resolve("wal");
        Path snapshot = directory.resolve("saved.db");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of("--wal-dir=" + wal), real())) {
            ServerProcess server = cluster.member(0);
            Path data = server.dataDirectory();
            cluster.ctl(0, "put", "key", "saved").success();
            cluster.ctl(0, "snapshot", "save", snapshot.toString()).success();
            cluster.ctl(0, "put", "key", "later").success();
            String restore = "restore %s --timeout=1ms --name=m0 --data-dir=%s --wal-dir=%s"
                            .formatted(snapshot, data, wal)
                    + " --initial-advertise-peer-urls=%1$s --initial-cluster=m0=%1$s".formatted(server.peerUrl());
            assertRefused("remove m0 --endpoints=" + server.clientUrl(), "is the only voter");
            assertThat(member("ok-to-stop --pid=" + server.pid()).exit()).isEqualTo(3);
            assertRefused(restore + " --seen-revision=3", "in use by etcd");
            assertRefused(
                    "set-aside --timeout=1ms --data-dir=" + directory.resolve("typo") + " --wal-dir=" + wal,
                    "in use by etcd");
            server.terminate(Machine.LIMIT);

            assertRefused(restore + " --seen-revision=exported", "is not from 'etcdutl backup export'");
            assertRefused(restore + " --seen-revision=", "must be a revision");
            assertRefused(restore + " --seen-revision=3 --name=other", "couldn't find local name");
            Path relative = Files.writeString(directory.resolve("etcd.yml"), "name: m0\n");
            assertRefused("set-aside --config-file=" + relative, "depends on the server's working directory");
            assertThat(data.toFile().list()).containsExactly("member");

            String elsewhere = restore.replace("=m0=" + server.peerUrl(), "=m0=http://127.0.0.1:1");
            assertThat(inOwnProcess(elsewhere + " --seen-revision=3").err())
                    .contains("but missing from")
                    .doesNotContain("\"level\"");

            assertThat(member(restore + " --seen-revision=0").success())
                    .startsWith("The old WAL is in")
                    .contains("at revision 1000000002 or above.");
            assertThat(member(restore + " --seen-revision=3.5e+12").success())
                    .contains("at revision 3501000000000 or above.");
            assertRefused(restore + " --seen-revision=5", "has revision 3501000000000");
            assertThat(data.toFile().list()).containsExactlyInAnyOrder("member", "old-1", "old-2");
            assertThat(Etcdutl.ours("recover", data + "/old-1", "--wal-dir=" + wal + ".old-1")
                            .success())
                    .contains("revision: 3\n");
            server.start();
            assertThat(cluster.ctl(0, "get", "key", "-w", "fields").success()).contains("saved", ": 3501000000000\n");

            // Like an exported file, this snapshot ends with a raised revision.
            cluster.ctl(0, "snapshot", "save", snapshot.toString()).success();
            cluster.ctl(0, "put", "key", "after the restore").success();
            server.terminate(Machine.LIMIT);
            assertRefused(restore + " --seen-revision=exported", "export a new file");
        }
    }

    @Test
    void shouldNotReportSuccessForTwoClusters() {
        try (ServerProcess one = ServerProcess.start(real(), directory.resolve("one"));
                ServerProcess other = ServerProcess.start(real(), directory.resolve("other"))) {
            assertRefused("wait --endpoints=" + one.clientUrl() + "," + other.clientUrl(), "two clusters serve");
        }
    }

    /** A shared URL, such as etcd's default or that of a balancer, says nothing about the member that advertises it. */
    @Test
    @MostlyWaits
    void shouldNotJudgeAMemberByAUrlThatLeadsToAnother() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real(), real())) {
            String shared = cluster.member(0).clientUrl();
            ServerProcess hidden = cluster.member(1);
            hidden.terminate(Machine.LIMIT);
            hidden.withFlags("--name=m1", "--advertise-client-urls=" + shared).start();
            String both = " --endpoints=" + shared + "," + hidden.clientUrl();

            assertThat(member("wait" + both).success().lines()).hasSize(2).allMatch(line -> line.endsWith("serves."));
            assertRefused("wait --wait=0s --endpoints=" + shared, "add its own URL to --endpoints");
            assertRefused("remove m1 --endpoints=" + shared, "cannot tell whether member");
            assertRefused("remove m1" + both, "still serves");
        }
    }

    private static void assertRefused(String line, String reason) {
        Command.Result result = member(line);
        assertThat(result.err()).as(line).contains(reason);
        assertThat(result.exit()).isOne();
    }

    private static Command.Result member(String line) {
        return Etcdutl.ours(("member " + line).split(" "));
    }

    private static Command.Result inOwnProcess(String line) {
        return Command.etcdutl(("member " + line).split(" "));
    }
}
