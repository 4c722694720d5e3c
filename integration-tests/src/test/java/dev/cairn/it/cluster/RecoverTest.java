package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.storage.snapshot.RevisionBump;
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
        try (Group group =
                Group.bootstrapWithFailPoints(directory, List.of(), Group.ours(), Group.ours(), Group.ours())) {
            group.makeLeader(0);
            Client leader = group.client(0);
            long oldCluster = leader.status().getHeader().getClusterId();
            long revoked = leader.grant(600);
            leader.put("revoked", "v", revoked);
            group.awaitEqualStores();
            LostDirectoryTest.awaitAccepted(group.member(1));
            LostDirectoryTest.awaitAccepted(group.member(2));
            group.member(2).kill();
            // From here on the writes reach the log of m1, but not its store.
            FailPointControl.set(group.member(1), "beforeApplyOneEntryNormal", "sleep(\"10m\")");
            long lease = leader.grant(600);
            leader.put("leased", "v", lease);
            leader.revoke(revoked);
            long revision = leader.put("team/a", "v", 0);
            for (String command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
                group.ctl(0, command.split(" ")).success();
            }
            group.ctl(0, ROOT, "user", "add", "ada:word").success();
            assertThat(group.ctl(0, "--user=ada:word", "put", "denied", "v").err())
                    .contains("permission denied");

            assertThat(recover(data(group, 1), "--timeout=1ms").err()).contains("in use by a server; stop it first");
            group.member(0).kill();
            group.member(1).kill();

            // One directory at a time, as on separate machines.
            String alone = recover(data(group, 1)).success();
            assertThat(alone)
                    .contains("(m1, voter)", "No usable directory was given of: m0, m2.", "Nothing was changed");
            assertThat(number(alone, "position: term \\d+, index "))
                    .isGreaterThan(number(alone, "applied: index "))
                    .isGreaterThan(number(recover(data(group, 2)).success(), "position: term \\d+, index "));
            String output = recover("--yes", data(group, 2), data(group, 1)).success();
            assertThat(output).contains("No acknowledged write", "Recovered " + data(group, 1));
            assertThat(recover(data(group, 1), data(group, 2)).err()).contains("of different clusters");
            assertThat(Etcdutl.ours("check", setAside(group.member(1))).success())
                    .contains("sound");

            // Without its record, the recovery is that of an earlier build, and no old member stands down.
            Files.delete(group.member(1).dataDirectory().resolve("member/wal/supersedes.pending"));
            group.start(1);
            assertThat(group.ctl(1, "get", "leased").err()).contains("user name is empty");
            group.ctl(1, ROOT, "auth", "disable").success();
            Client client = group.client(1);
            assertThat(client.status().getHeader().getClusterId()).isNotEqualTo(oldCluster);
            assertThat(client.revision()).isGreaterThan(Math.max(revision, BEGUN_REVISION));
            assertThat(group.ctl(1, "get", "", "--prefix", "--keys-only")
                            .success()
                            .lines())
                    .containsExactly("leased", "", "team/a", "");
            assertThat(client.timeToLive(lease).getKeysCount()).isOne();
            assertThat(group.ctl(1, "watch", "leased", "--rev=" + (revision + 1))
                            .err())
                    .contains("compacted");

            // The old members are a quorum of the old cluster, and do not reach the new one.
            group.start(0, 2);
            group.ctlUntilDone(0, ROOT, "put", "old", "v");
            ServerProcess recovered = group.member(1);
            recovered.await("a refusal", Group.LIMIT, () -> recovered.logTail().contains("cluster ID mismatch"));
            assertThat(client.values("old", "")).isEmpty();
            recovered.await("the doctor names the split", Group.LIMIT, () -> {
                String found = Etcdutl.ours(
                                "doctor", "--endpoints=" + group.member(0).target())
                        .out();
                return found.contains("[split-cluster]") && !found.contains("[member-down]");
            });
            assertThat(group.ctl(1, "member", "list").success().lines()).hasSize(1);
            group.member(0).kill();
            group.member(2).kill();

            rejoin(group, 0, output);
            rejoin(group, 2, output);
            group.awaitEqualStores();
            group.member(1).kill();
            group.client(2).put("new", "v", 0);
        }
    }

    /** The directories of etcd have no IDs, so only their content shows the second bootstrap. */
    @Test
    @MostlyWaits
    void shouldNotPreferAnEmptyDirectoryOfEtcdWithAHigherTerm() throws IOException {
        try (ServerProcess server =
                        ServerProcess.start(Group.real(), directory.resolve("server"), QuickElection.and());
                Client client = new Client(server)) {
            client.put("one", "v", 0);
            client.put("two", "v", 0);
            client.put("one", "w", 0);
            server.terminate(Group.LIMIT);
            String former = Files.move(server.dataDirectory(), directory.resolve("former"))
                    .toString();
            for (int term = 0; term < 3; term++) {
                server.start();
                server.terminate(Group.LIMIT);
            }

            Command.Result both = recover("--yes", server.dataDirectory().toString(), former);
            assertThat(both.out()).contains("revision: 1\n  keys: 0\n", "revision: 4\n  keys: 2\n");
            assertThat(both.err()).contains("the directories contradict each other");
            assertThat(recover(server.dataDirectory().toString()).success())
                    .contains("it may have been emptied or restored")
                    .doesNotContain("No acknowledged write");
        }
    }

    /** Runs the steps that the output has for this member. */
    private static void rejoin(Group group, int member, String output) {
        List<String> steps = output.lines()
                .dropWhile(line -> !line.startsWith("To add m" + member))
                .skip(1)
                .limit(4)
                .map(String::strip)
                .toList();
        runPrinted(steps.get(0).replace("DATA_DIR", data(group, member)));
        String members = runPrinted(steps.get(1)).split("\"", -1)[1];
        group.member(member)
                .withFlags("--name=m" + member, "--initial-cluster-state=existing", "--initial-cluster=" + members);
        group.start(member);
        assertThat(runPrinted(steps.get(3))).contains(group.id(member), "is a voter");
    }

    private static String runPrinted(String line) {
        return Command.etcdutl(line.replaceAll("^etcdutl | +#.*", "").split(" "))
                .success();
    }

    @Test
    @MostlyWaits
    void shouldTurnAStandbyIntoACluster() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            int standby = ReplicaTest.addReplica(group, "--replica");
            Etcdutl.ours(
                            "quota",
                            "set",
                            "team/",
                            "--max-keys=1",
                            "--endpoints=" + group.member(0).target())
                    .success();
            // Commits the members. In its first 100 ms, a member has them only in its log.
            group.ctl(standby, "defrag").success();
            group.client(standby).put("team/a", "v", 0);
            group.member(0).kill();
            ServerProcess process = group.member(standby);
            process.kill();

            process.withFlags(group.flags(standby, "existing", "--replica", "--force-new-cluster"));
            assertThat(process.tryStart(Group.LIMIT)).isNotNull();
            assertThat(process.logTail()).contains("etcdutl recover");

            // As a process, to show that the distribution has all that the command needs.
            assertThat(Command.etcdutl("recover", "--yes", data(group, standby)).success())
                    .contains("(m1, learner)", "No usable directory was given of: m0.", "without --replica");
            process.withFlags(group.flags(standby, "existing")).start();
            assertThat(group.client(standby).status().getIsLearner()).isFalse();
            assertThat(group.values(standby, "team/")).containsExactly("v");
            assertThat(group.ctl(standby, "put", "team/b", "v").err()).contains("quota");
            group.client(standby).put("other", "v", 0);
        }
    }

    @Test
    @MostlyWaits
    void shouldRecoverTheDirectoryOfAnEtcdForBothServers() {
        String wal = "--wal-dir=" + directory.resolve("log");
        // etcd commits to its database so rarely that the last writes are only in the log.
        String[] flags = QuickElection.and(wal, "--backend-batch-interval=10m");
        try (ServerProcess server = ServerProcess.start(Group.real(), directory.resolve("server"), flags);
                Client client = new Client(server)) {
            String data = server.dataDirectory().toString();
            // Commits the members. An etcd that gets a signal right after its start exits without a commit.
            Command.run(Command.etcdctl(server, "defrag"), Group.LIMIT).success();
            for (Path next : List.of(Group.real(), Group.ours())) {
                long revision = client.put("k", next.toString(), 0);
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

    private static String data(Group group, int member) {
        return group.member(member).dataDirectory().toString();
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
