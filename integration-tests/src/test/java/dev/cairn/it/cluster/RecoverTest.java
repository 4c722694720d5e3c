package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.restore.RevisionBump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: {@code etcdutl recover} makes a new cluster with all that the newest surviving directory holds. */
@Timeout(600)
class RecoverTest {
    private static final long BEGUN_REVISION = RevisionBump.ofDate(Instant.now());
    private static final String ROOT = "--user=root:secret";

    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    void shouldRecoverTheNewestLogAndKeepTheOldMembersOut() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            cluster.makeLeader(0);
            StubClient leader = cluster.client(0);
            long oldCluster = leader.status().getHeader().getClusterId();
            long revoked = leader.grant(600);
            leader.put("revoked", "v", revoked);
            cluster.awaitEqualStores();
            LostDirectoryTest.awaitAccepted(cluster.member(1));
            LostDirectoryTest.awaitAccepted(cluster.member(2));
            cluster.member(2).kill();
            // From here on the writes reach the log of m1, but not its store.
            FailPointControl.set(cluster.member(1), "beforeApplyOneEntryNormal", "sleep(\"10m\")");
            long lease = leader.grant(600);
            leader.put("leased", "v", lease);
            leader.revoke(revoked);
            long revision = leader.put("team/a", "v");
            for (String command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
                cluster.ctl(0, command.split(" ")).success();
            }
            cluster.ctl(0, ROOT, "user", "add", "ada:word").success();
            assertThat(cluster.ctl(0, "--user=ada:word", "put", "denied", "v").err())
                    .contains("permission denied");

            assertThat(recover(data(cluster, 1), "--timeout=1ms").err()).contains("in use by a server; stop it first");
            cluster.member(0).kill();
            cluster.member(1).kill();

            // One directory at a time, as on separate machines.
            String alone = recover(data(cluster, 1)).success();
            assertThat(alone)
                    .as("a plan fits on one screen")
                    .matches(text -> text.lines().count() <= 24)
                    .contains("(m1, voter)", "No usable directory was given of: m0, m2.", "Nothing was changed");
            assertThat(number(alone, "position: term \\d+, index "))
                    .isGreaterThan(number(alone, "applied: index "))
                    .isGreaterThan(number(recover(data(cluster, 2)).success(), "position: term \\d+, index "));
            String output = recover("--yes", data(cluster, 2), data(cluster, 1)).success();
            assertThat(output).contains("Lost: no acknowledged write", "Recovered " + data(cluster, 1));
            assertThat(recover(data(cluster, 1), data(cluster, 2)).err()).contains("of different clusters");
            assertThat(Etcdutl.ours("check", setAside(cluster.member(1))).success())
                    .contains("sound");

            // Without its record, the recovery is that of an earlier build, and no old member stands down.
            Files.delete(cluster.member(1).dataDirectory().resolve("member/wal/supersedes.pending"));
            cluster.start(1);
            assertThat(cluster.ctl(1, "get", "leased").err()).contains("user name is empty");
            cluster.ctl(1, ROOT, "auth", "disable").success();
            StubClient client = cluster.client(1);
            assertThat(client.status().getHeader().getClusterId()).isNotEqualTo(oldCluster);
            assertThat(client.revision()).isGreaterThan(Math.max(revision, BEGUN_REVISION));
            assertThat(cluster.ctl(1, "get", "", "--prefix", "--keys-only")
                            .success()
                            .lines())
                    .containsExactly("leased", "", "team/a", "");
            assertThat(client.timeToLive(lease).getKeysCount()).isOne();
            assertThat(cluster.ctl(1, "watch", "leased", "--rev=" + (revision + 1))
                            .err())
                    .contains("compacted");

            // The old members are a quorum of the old cluster, and do not reach the new one.
            cluster.start(0, 2);
            cluster.ctlUntilDone(0, ROOT, "put", "old", "v");
            ServerProcess recovered = cluster.member(1);
            recovered.await("a refusal", LIMIT, () -> recovered.logTail().contains("cluster ID mismatch"));
            assertThat(client.values("old", "")).isEmpty();
            recovered.await("the doctor names the split", LIMIT, () -> {
                String found = Etcdutl.ours(
                                "doctor", "--endpoints=" + cluster.member(0).target())
                        .out();
                return found.contains("[split-cluster]") && !found.contains("[member-down]");
            });
            assertThat(cluster.ctl(1, "member", "list").success().lines()).hasSize(1);
            cluster.member(0).kill();
            cluster.member(2).kill();

            rejoin(cluster, 0, output);
            rejoin(cluster, 2, output);
            cluster.awaitEqualStores();
            cluster.member(1).kill();
            cluster.client(2).put("new", "v");
        }
    }

    /** The directories of etcd have no IDs, so only their content shows the second bootstrap. */
    @Test
    @MostlyWaits
    void shouldNotPreferAnEmptyDirectoryOfEtcdWithAHigherTerm() throws IOException {
        try (ServerProcess server = ServerProcess.start(real(), directory.resolve("server"), QuickElection.and());
                StubClient client = StubClient.retrying(server)) {
            client.put("one", "v");
            client.put("two", "v");
            client.put("one", "w");
            server.terminate(LIMIT);
            String former = Files.move(server.dataDirectory(), directory.resolve("former"))
                    .toString();
            for (int term = 0; term < 3; term++) {
                server.start();
                server.terminate(LIMIT);
            }

            Command.Result both = recover("--yes", server.dataDirectory().toString(), former);
            assertThat(both.out()).contains("revision: 1\n  keys: 0\n", "revision: 4\n  keys: 2\n");
            assertThat(both.err()).contains("the directories contradict each other");
            assertThat(recover(server.dataDirectory().toString()).success())
                    .contains("it may have been emptied or restored")
                    .doesNotContain("no acknowledged write");
        }
    }

    /** Runs the command that the output has for the other members. */
    private static void rejoin(ProcessCluster cluster, int member, String output) {
        String printed = output.lines().toList().getLast().replace("  etcdutl ", "");
        String settings = " --name=m%d --data-dir=%s --initial-advertise-peer-urls=%s"
                .formatted(member, data(cluster, member), cluster.member(member).peerUrl());
        assertThat(Etcdutl.ours((printed + settings).split(" ")).success()).contains("Nothing to remove", "old-1");
        cluster.start(member);
        cluster.member(member)
                .await(
                        "its promotion",
                        LIMIT,
                        () -> !cluster.client(member).status().getIsLearner());
    }

    @Test
    @MostlyWaits
    void shouldTurnAStandbyIntoACluster() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            int standby = cluster.addLearner(ours(), "--replica");
            Etcdutl.ours(
                            "quota",
                            "set",
                            "team/",
                            "--max-keys=1",
                            "--endpoints=" + cluster.member(0).target())
                    .success();
            // Commits the members. In its first 100 ms, a member has them only in its log.
            cluster.ctl(standby, "defrag").success();
            cluster.client(standby).put("team/a", "v");
            cluster.member(0).kill();
            ServerProcess process = cluster.member(standby);
            process.kill();

            process.withFlags(cluster.flags(standby, "existing", "--replica", "--force-new-cluster"));
            assertThat(process.tryStart(LIMIT)).isNotNull();
            assertThat(process.logTail()).contains("etcdutl recover");

            // As a process, to show that the distribution has all that the command needs.
            assertThat(Command.etcdutl("recover", "--yes", data(cluster, standby))
                            .success())
                    .contains("(m1, learner)", "No usable directory was given of: m0.", "without --replica");
            process.withFlags(cluster.flags(standby, "existing")).start();
            assertThat(cluster.client(standby).status().getIsLearner()).isFalse();
            assertThat(cluster.values(standby, "team/")).containsExactly("v");
            assertThat(cluster.ctl(standby, "put", "team/b", "v").err()).contains("quota");
            cluster.client(standby).put("other", "v");
        }
    }

    @Test
    @MostlyWaits
    void shouldRecoverTheDirectoryOfAnEtcdForBothServers() {
        String wal = "--wal-dir=" + directory.resolve("log");
        // etcd commits to its database so rarely that the last writes are only in the log.
        String[] flags = QuickElection.and(wal, "--backend-batch-interval=10m");
        try (ServerProcess server = ServerProcess.start(real(), directory.resolve("server"), flags);
                StubClient client = StubClient.retrying(server)) {
            String data = server.dataDirectory().toString();
            // Commits the members. An etcd that gets a signal right after its start exits without a commit.
            server.ctl("defrag").success();
            for (Path next : List.of(real(), ours())) {
                long revision = client.put("k", next.toString());
                assertThat(recover(data, wal, "--timeout=1ms").err()).contains("in use by etcd");
                server.kill();
                assertThat(recover("--yes", data).out()).contains("if the member has --wal-dir, give it here too");

                String output = recover("--yes", data, wal).success();
                assertThat(number(output, "position: term \\d+, index "))
                        .isGreaterThan(number(output, "applied: index "));
                server.withProgram(next).start();
                assertThat(client.values("k", "")).containsExactly(next.toString());
                assertThat(client.revision()).isGreaterThan(Math.max(revision, BEGUN_REVISION));
            }
        }
    }

    private static Command.Result recover(String... arguments) {
        return Etcdutl.ours(
                Stream.concat(Stream.of("recover"), Stream.of(arguments)).toArray(String[]::new));
    }

    private static String data(ProcessCluster cluster, int member) {
        return cluster.member(member).dataDirectory().toString();
    }

    private static String setAside(ServerProcess member) throws IOException {
        try (Stream<Path> files = Files.list(member.dataDirectory().resolve("member"))) {
            return files.map(Path::toString)
                    .filter(file -> file.contains("before-recover-"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static long number(String output, String prefix) {
        Matcher found = Pattern.compile(prefix + "(\\d+)").matcher(output);
        assertThat(found.find()).as("%s in %s", prefix, output).isTrue();
        return Long.parseLong(found.group(1));
    }
}
