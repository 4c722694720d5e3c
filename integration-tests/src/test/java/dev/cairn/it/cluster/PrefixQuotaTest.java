package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Quotas and accounting as an operator meets them: with etcdutl and etcdctl, in clusters of real processes. */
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
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, ours(), ours(), ours())) {
            cluster.makeLeader(0);
            cluster.ctl(0, "put", "/team/a", "1").success();
            utl(cluster.member(0), "quota set /team/ --max-keys=100").success();
            cluster.member(2).kill();
            utl(cluster.member(1), "quota set /team/ --max-keys=2 --soft-keys=1 --max-bytes=1kB")
                    .success();
            cluster.ctl(0, "put", "/team/a", "22").success();
            cluster.ctl(0, "put", "/team/b", "333").success();
            assertThat(cluster.ctl(1, "put", "/team/b", "x".repeat(1000)).err()).contains(EXCEEDED + "1000 bytes");
            cluster.ctl(0, "put", "/other/c", "x".repeat(1000)).success();
            cluster.start(2);

            for (int member = 0; member < 3; member++) {
                assertThat(cluster.ctl(member, "put", "/team/c", "4").err()).contains(EXCEEDED + "2 keys");
            }
            assertThat(cluster.ctl(0, "lock", "/team/lock", "true").err()).contains("quota of prefix");
            cluster.awaitEqualStores();
            ServerProcess late = cluster.member(2);
            assertThat(utl(late, "top -w json").success())
                    .contains("{\"prefix\":\"/team/\",\"keys\":2,\"bytes\":19,\"history_bytes\":8,");
            late.await(
                    "metrics",
                    LIMIT,
                    () -> metrics(late).contains("cairn_prefix_bytes{prefix=\"/team/\"} 19\n")
                            && metrics(late)
                                    .contains("cairn_quota_soft_exceeded{prefix=\"/team/\",resource=\"keys\"} 1\n")
                            && late.log().contains("prefix exceeds its soft quota"));
            assertThat(late.log()).contains("applied snapshot");
            cluster.ctl(2, "del", "/team/a").success();
            cluster.ctl(2, "put", "/team/c", "4").success();
            cluster.ctl(2, "snapshot", "save", backup.toString()).success();
        }

        try (ServerProcess restored = ServerProcess.prepare(ours(), directory.resolve("restored"))) {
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

    /** One member gets the quota and the history by a snapshot, and one counts them again after a crash. */
    @Test
    void shouldLimitHistoryAndGrantAMarginAlikeOnAllMembers() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of("--snapshot-catchup-entries=1"), ours(), ours(), ours())) {
            cluster.makeLeader(0);
            cluster.client(0).put("/team/pod", "x".repeat(991));
            assertThat(utl(cluster.member(0), "quota set /team/ --max-bytes=1kB")
                            .err())
                    .contains("without --max-history-bytes");
            cluster.member(2).kill();
            assertThat(utl(cluster.member(1), "quota set /team/ --max-bytes=1kB --max-history-bytes=3kB")
                            .err())
                    .isEmpty();
            assertThat(cluster.ctl(0, "put", "/team/new", "1").err()).contains(EXCEEDED + "1000 bytes");
            for (int i = 0; i < 3; i++) {
                cluster.client(0).put("/team/pod", "x".repeat(1031));
            }
            cluster.member(1).kill();
            cluster.start(1, 2);

            for (int member = 0; member < 3; member++) {
                assertThat(cluster.ctl(member, "put", "/team/pod", "1").err())
                        .contains(EXCEEDED + "3000 bytes of history");
            }
            assertThat(cluster.member(2).log()).contains("applied snapshot");
            cluster.ctl(0, "compact", "3").success();
            cluster.ctl(2, "put", "/team/pod", "1").success();
            cluster.awaitEqualStores();
            for (int member = 0; member < 3; member++) {
                assertThat(utl(cluster.member(member), "quota list -w json").success())
                        .contains("\"margin_bytes\":8192,\"history_bytes\":3120,");
            }

            // Kubernetes must be able to write this key, or it never makes the compaction that ends the refusals.
            utl(cluster.member(0), "quota set compact --max-history-bytes=1").success();
            cluster.ctl(1, "put", "compact/other", "1").success();
            cluster.ctl(1, "put", "compact/other", "2").success();
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () -> cluster.ctl(1, "put", "compact_rev_key", "7").success());
            assertThat(cluster.ctl(1, "put", "compact/other", "3").err()).contains("bytes of history");
            cluster.awaitEqualStores();
        }
    }

    @Test
    void shouldShowAQuotaOnlyToThoseWhoMayReadItsPrefix() throws Exception {
        List<String> flags = List.of("--accounting-prefixes=/team/", "--bcrypt-cost=4");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, ours())) {
            ServerProcess member = cluster.member(0);
            utl(member, "quota set /team/ --max-keys=1").success();
            utl(member, "quota set /hidden/ --max-keys=1").success();
            member.await("all quotas", LIMIT, () -> metrics(member).contains("/hidden/"));
            for (String command : List.of(
                    "user add root:pw",
                    "user add ada:pw",
                    "role add team",
                    "role grant-permission team read /team/ --prefix",
                    "user grant-role ada team",
                    "auth enable")) {
                cluster.ctl(0, command.split(" ")).success();
            }

            member.await("fewer quotas", LIMIT, () -> !metrics(member).contains("/hidden/"));
            assertThat(metrics(member)).contains("cairn_quota_limit{prefix=\"/team/\",resource=\"keys\"} 1");
            assertThat(utl(member, "quota list --user=ada:pw").success())
                    .contains("/team/")
                    .doesNotContain("/hidden/");
            assertThat(utl(member, "quota list --user=root:pw").success()).contains("/team/", "/hidden/");
            assertThat(utl(member, "quota list").exit()).isNotZero();
        }
    }

    @Test
    void shouldCountAPrefixThatIsTooLargeForTheShortWay() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            cluster.client(0).putMany("/large/", 21_000);

            assertThat(utl(cluster.member(0), "top /large/ -w json").success()).contains("\"keys\":21000,");
        }
    }

    @Test
    void shouldRefuseAV2WriteWithoutLeavingItsLease() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            ServerProcess member = cluster.member(0);
            utl(member, "quota set /_cairn/v2/keys/team/ --max-bytes=1").success();

            String refused = Http.request(member, "PUT", member.clientUrl() + "/v2/keys/team/a?value=1&ttl=600", "");

            assertThat(refused).startsWith("403 ").contains("\"errorCode\":111", "the limit is 1 bytes");
            member.await(
                    "the revocation",
                    LIMIT,
                    () -> cluster.ctl(0, "lease", "list").success().contains("found 0 leases"));
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldSuspendTheQuotasOfABackupUntilTheLastEtcdHasMoved() {
        Path backup = directory.resolve("backup.db");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory.resolve("first"), ours())) {
            utl(cluster.member(0), "quota set /team/ --max-keys=2").success();
            utl(cluster.member(0), "quota set /" + "p".repeat(1023) + " --max-keys=1")
                    .success();
            cluster.ctl(0, "put", "/team/a", "1").success();
            cluster.ctl(0, "snapshot", "save", backup.toString()).success();
        }
        try (ProcessCluster cluster = restore(backup, Etcdutl::real, ours(), real())) {
            moveTheLastEtcd(cluster);
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldSuspendTheQuotasOfAnEarlierBackupInTheRestore() throws IOException {
        try (ProcessCluster cluster = restore(earlierBackup(), Etcdutl::ours, ours(), real())) {
            moveTheLastEtcd(cluster);
        }
    }

    /** One member imports the rows from its own database, and then from that of an etcd that leads. */
    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldSuspendTheQuotasOfAnEarlierBackupThatEtcdHasIgnored() throws Exception {
        try (ProcessCluster cluster = restore(earlierBackup(), Etcdutl::real, real(), real(), real())) {
            cluster.restartAs(0, ours());
            cluster.makeLeader(1);
            cluster.client(0).putMany("/team/before-", 3);
            cluster.member(0).kill();
            cluster.client(1).putMany("/missed/", 300);
            cluster.start(0);
            assertThat(cluster.member(0).log()).contains("applied snapshot");
            cluster.restartAs(2, ours());
            moveTheLastEtcd(cluster);
        }
    }

    /** A snapshot that commit fa4828db has saved: the key /team/a, and a quota of two keys in force for /team/. */
    private Path earlierBackup() throws IOException {
        Path backup = directory.resolve("earlier.db");
        try (InputStream in = new GZIPInputStream(
                requireNonNull(PrefixQuotaTest.class.getResourceAsStream("quota-in-force.db.gz")))) {
            Files.copy(in, backup);
        }
        return backup;
    }

    private ProcessCluster restore(Path backup, Function<String[], Command.Result> tool, Path... servers) {
        List<String> flags = List.of("--snapshot-count=100", "--snapshot-catchup-entries=20");
        return ProcessCluster.restore(directory, flags, backup, tool, servers);
    }

    /** Member 1 is the only etcd. The quota of /team/ is two keys, and the prefix has at least one. */
    private static void moveTheLastEtcd(ProcessCluster cluster) {
        for (int i = 0; i < 4; i++) {
            cluster.client(i % 2).put("/team/beyond-" + i, "v");
        }
        cluster.awaitEqualStores();
        assertThat(cluster.member(0).log()).contains("prefix quotas of a snapshot are suspended");

        cluster.restartAs(1, ours());

        for (int i = 0; i < cluster.size(); i++) {
            assertThat(cluster.client(i).values("/team/beyond-", "/team/beyond."))
                    .hasSize(4);
            assertThat(cluster.ctl(i, "put", "/team/late", "v").err()).contains(EXCEEDED + "2 keys");
        }
        cluster.awaitEqualStores();
    }

    /** The exported log holds the changes of a quota, and a write that it has refused. */
    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldNotLetAnEtcdPassOnTheEntriesOfAFormerQuota() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            ServerProcess first = cluster.member(0);
            utl(first, "quota set /team/ --max-keys=1").success();
            cluster.ctl(0, "put", "/team/a", "1").success();
            assertThat(cluster.ctl(0, "put", "/team/b", "2").err()).contains(EXCEEDED);
            utl(first, "quota delete /team/").success();
            first.terminate(LIMIT);
            Etcdutl.ours("export", "--data-dir=" + first.dataDirectory()).success();
            first.withProgram(real()).start();

            int late = cluster.addVoter(real());

            assertThat(cluster.values(late, "/team/")).containsExactly("1");
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldNotExportALogWithAQuotaThatIsNotAppliedYet() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(), ServerProcess::withFailPoints, ours())) {
            ServerProcess member = cluster.member(0);
            cluster.ctl(0, "put", "/team/a", "1").success();
            FailPointControl.set(member, "beforeApplyOneEntryNormal", "panic");
            assertThat(utl(member, "quota set /team/ --max-keys=1").exit()).isNotZero();
            assertThat(member.awaitEnd(LIMIT)).isNotNull();

            assertThat(Etcdutl.ours("export", "--data-dir=" + member.dataDirectory())
                            .err())
                    .contains("a prefix quota that is not applied yet");
        }
    }

    @Test
    void shouldNameTheMemberThatRunsEtcd() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), real())) {
            assertThat(utl(cluster.member(0), "quota set /team/ --max-keys=1").err())
                    .contains("(" + cluster.id(1) + ") runs etcd 3.7");

            cluster.ctl(1, "put", "/team/a", "1").success();
        }
    }

    /** The leader's log still holds the changes of the quota, and a write that it has refused. */
    @Test
    void shouldKeepAnEtcdOutThatJoinsLater() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            ServerProcess first = cluster.member(0);
            utl(first, "quota set /team/ --max-keys=1").success();
            ServerProcess etcd = cluster.member(cluster.prepare(real()));
            String added =
                    cluster.ctlUntilDone(0, "member", "add", "late", "--learner", "--peer-urls=" + etcd.peerUrl());
            etcd.withFlags(
                    "--name=late",
                    "--initial-cluster-state=existing",
                    "--initial-cluster=" + added.replaceFirst("(?s).*ETCD_INITIAL_CLUSTER=\"([^\"]*)\".*", "$1"));
            CompletableFuture<Void> serving = CompletableFuture.runAsync(etcd::start);

            first.await("the exclusion", LIMIT, () -> first.log().contains("does not enforce prefix quotas"));
            cluster.ctl(0, "put", "/team/a", "1").success();
            assertThat(cluster.ctl(0, "put", "/team/b", "2").err()).contains(EXCEEDED);
            assertThat(serving).isNotDone();
            utl(first, "quota delete /team/").success();

            serving.join();
            assertThat(cluster.ctl(1, "get", "/team/", "--prefix", "--consistency=s")
                            .success())
                    .isEqualTo("/team/a\n1\n");
        }
    }
}
