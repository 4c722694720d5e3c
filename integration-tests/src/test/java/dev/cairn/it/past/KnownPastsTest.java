package dev.cairn.it.past;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.past.Move.Ending;
import dev.cairn.it.past.OldCluster.Node;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.membership.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: the files that known faults of etcd leave are taken over rightly, or refused before they have changed. */
@Timeout(300)
class KnownPastsTest {
    @TempDir
    Path directory;

    private OldCluster cluster(Release release) {
        return new OldCluster(directory, release, new Random(1));
    }

    @Test
    @MostlyWaits
    void shouldLeaveOutTheMembersThatARestoreHasKept() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(3);
            cluster.writes().user();
            cluster.writes().keys(5);
            cluster.restore(cluster.saveSnapshot(), Release.V34, Release.V35_EARLY, 3, true);
            Move.assertRefused(cluster, cluster.nodes().get(0), "runs etcd 3.5.9");
            cluster.writes().grantRootToAll();

            new Move(cluster).memberByMember(() -> Ending.LAGGING);

            assertThat(cluster.nodes().get(0).process.log())
                    .contains("the database lists the former member", "receiving database snapshot");
        }
    }

    @Test
    @MostlyWaits
    @Tag("long")
    @Tag("mixes")
    void shouldIgnoreLaxPeersFromTheFirstRestrictedUserUntilTheyHaveMoved() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(3);
            List<Node> etcd = cluster.nodes().subList(0, 2);
            Node moved = cluster.nodes().get(2);
            Move.awaitSavedMembers(cluster, moved, cluster.awaitEqualMembers());
            moved.process.terminate(Calls.LIMIT);
            moved.process.withProgram(Release.CAIRN.server()).start();

            cluster.writes().user();
            Calls.eventually(() -> assertThat(moved.process.log()).contains("ignoring a member whose release"));
            Calls.eventually(() -> assertThat(moved.process.page("/metrics")).contains("\netcd_server_has_leader 0"));
            cluster.writes().keys(5);
            Content content = Content.of(cluster.endpoint());

            etcd.forEach(node -> node.process.terminate(Calls.LIMIT));
            etcd.forEach(node -> node.process.withProgram(Release.CAIRN.server()));
            cluster.start(etcd);
            assertThat(Content.of(moved.process)).isEqualTo(content);
        }
    }

    @Test
    @MostlyWaits
    void shouldKeepAMemberThatWasRemovedBeforeARestore() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(2);
            cluster.remove(cluster.nodes().get(0));
            cluster.restore(cluster.saveSnapshot(), Release.V34, Release.V35_EARLY, 1, false);

            new Move(cluster).memberByMember(() -> Ending.STOPPED);
        }
    }

    @Test
    @MostlyWaits
    void shouldMoveAClusterThat34HasBootstrapped() {
        try (OldCluster cluster = cluster(Release.V34)) {
            cluster.snapshotEvery(5);
            cluster.bootstrap(1);
            cluster.writes().keys(20);
            Move from34 = new Move(cluster);
            Move.assertRefused(cluster, cluster.nodes().get(0), "written by etcd 3.4 or older");
            cluster.snapshotEvery(OldCluster.NO_SNAPSHOTS);
            cluster.upgrade(Release.V35_EARLY);

            new Move(cluster).memberByMember(() -> Ending.STOPPED);
            from34.bySnapshot(Release.V34);
        }
    }

    @Test
    @MostlyWaits
    void shouldRefuseFormerMembersUntilEtcdNoLongerListsThem() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(2);
            cluster.restore(cluster.saveSnapshot(), Release.V34, Release.V35_EARLY, 1, true);
            cluster.upgrade(Release.V36);
            assertThat(cluster.awaitEqualMembers()).hasSize(3);
            assertThat(cluster.endpoint().page("/version")).contains("\"etcdcluster\":\"3.5");

            Move.removeFormerMembers(cluster);

            new Move(cluster).memberByMember(() -> Ending.STOPPED);
        }
    }

    @Test
    @MostlyWaits
    void shouldKeepUrlsThatEtcd36HasOnlyInMemory() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(3);
            cluster.changeUrls(cluster.nodes().get(0));
            cluster.upgrade(Release.V36);
            List<Member> members = cluster.awaitEqualMembers();
            ServerProcess last = cluster.nodes().get(2).process;

            last.terminate(Calls.LIMIT);
            last.withProgram(Release.CAIRN.server()).start();

            assertThat(OldCluster.members(last)).isEqualTo(members);
        }
    }

    @Test
    @MostlyWaits
    void shouldRefuseUnfitFlagsBeforeTheImport() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            Node learner = cluster.addLearner();
            Move.awaitSavedMembers(cluster, learner, cluster.awaitEqualMembers());

            Move.assertRefused(cluster, learner, "--force-new-cluster needs a voter", "--force-new-cluster");
            Move.assertRefused(cluster, learner, "too many learner members", "--max-learners=0");
            Path nowhere = directory.resolve("missing/file");
            Move.assertRefused(cluster, learner, "cannot open --audit-log", "--audit-log=" + nowhere);
            assertThat(Move.preflight(cluster, learner, "--log-outputs=" + nowhere)
                            .out())
                    .contains("cannot open --log-outputs", "will not move");
            assertThat(Move.preflight(cluster, learner, "--experimental-initial-corrupt-check")
                            .out())
                    .contains("replaced by --feature-gates", "will not move");
            assertThat(Move.preflight(
                                    cluster,
                                    learner,
                                    "--listen-peer-urls=https://127.0.0.1:1",
                                    "--peer-cert-file=none.crt",
                                    "--peer-key-file=none.key")
                            .out())
                    .contains("none.crt", "will not move");
            assertThat(Move.preflight(cluster, learner, "--wal-dir=" + directory)
                            .out())
                    .contains("check --wal-dir", "will not move");
        }
    }

    @Test
    @MostlyWaits
    void shouldSayWhatToDoIfEtcdHasSavedNothingYet() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            Node learner = cluster.addLearner("--backend-batch-interval=1h");
            learner.process.kill();

            assertThat(Move.preflight(cluster, learner).out()).contains("is empty", "start etcd again");

            cluster.start(List.of(learner));
            Move.awaitSavedMembers(cluster, learner, cluster.awaitEqualMembers());
        }
    }

    @Test
    @MostlyWaits
    void shouldLeaveOutV2KeysOnlyIfTheFlagSaysSo() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            cluster.writes().keys(5);
            Node node = cluster.nodes().get(0);
            Move.awaitSavedMembers(cluster, node, cluster.awaitEqualMembers());
            node.process.kill();
            cluster.start(List.of(node), "--enable-v2");
            assertThat(Http.request(node.process, "PUT", node.process.clientUrl() + "/v2/keys/old?value=1", ""))
                    .startsWith("201");
            cluster.snapshotEvery(1);
            Move.assertRefused(cluster, node, "the log contains writes of the v2 API");
            Content content = Content.of(node.process);
            Move.assertRefused(cluster, node, "data directory contains keys of the v2 API, such as /old,");

            node.process.terminate(Calls.LIMIT);
            node.process.withProgram(Release.CAIRN.server());
            cluster.start(List.of(node), "--v2-deprecation=write-only-skip-check");

            assertThat(Content.of(node.process)).isEqualTo(content);
            assertThat(node.process.logTail()).contains("v2 store do not move").doesNotContain("ignoring user input");
        }
    }

    @Test
    @MostlyWaits
    @Tag("long")
    @Tag("mixes")
    void shouldLeaveOutV2KeysOfALeaderOnlyIfTheFlagSaysSo() throws InterruptedException {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            ServerProcess etcd = cluster.endpoint();
            etcd.kill();
            cluster.start(cluster.nodes(), "--enable-v2");
            Node node = cluster.addLearner();
            Move.awaitSavedMembers(cluster, node, cluster.awaitEqualMembers());
            node.process.terminate(Calls.LIMIT);
            node.process.withProgram(Release.CAIRN.server()).start();

            assertThat(Http.request(etcd, "PUT", etcd.clientUrl() + "/v2/keys/old?value=1", ""))
                    .startsWith("201");
            assertThat(node.process.awaitEnd(Calls.LIMIT)).isOne();
            assertThat(node.process.log()).contains("writes a key to the v2 store of etcd 3.5");

            // A new member gets the key in a snapshot.
            cluster.remove(OldCluster.id(node));
            cluster.restartFromSnapshot(cluster.voters());
            cluster.propose(node.process.peerUrl(), true);
            String[] flags = {
                "--name=new",
                "--initial-cluster-state=existing",
                "--initial-cluster=m0=" + etcd.peerUrl() + ",new=" + node.process.peerUrl()
            };
            Thread waiting = node.process.withoutData().withFlags(flags).startInBackground(Calls.LIMIT);
            Calls.eventually(() ->
                    assertThat(node.process.log()).contains("the snapshot contains keys of the v2 API, such as /old,"));

            node.process.kill();
            waiting.join();
            node.process
                    .withFlags("--name=new", "--v2-deprecation=write-only-skip-check")
                    .start();
            assertThat(OldCluster.members(node.process)).hasSize(2);
        }
    }

    @Test
    @MostlyWaits
    void shouldMoveAV2StoreThatHasNoKeys() {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            ServerProcess etcd = cluster.endpoint();
            etcd.kill();
            cluster.start(cluster.nodes(), "--enable-v2");
            String user = etcd.clientUrl() + "/v2/auth/users/old";
            assertThat(Http.request(etcd, "PUT", user, "{\"user\":\"old\",\"password\":\"old\"}"))
                    .startsWith("201");
            assertThat(Http.request(etcd, "PUT", etcd.clientUrl() + "/v2/keys/empty/too?dir=true", ""))
                    .startsWith("201");
            cluster.restartFromSnapshot(cluster.nodes());

            new Move(cluster).memberByMember(() -> Ending.STOPPED);
        }
    }

    /** That command writes the record of a snapshot after the entries that follow it. */
    @Test
    @MostlyWaits
    void shouldMoveADirectoryThatTheOldBackupCommandHasWritten() throws IOException {
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            cluster.restartFromSnapshot(cluster.nodes());
            cluster.writes().keys(10);
            ServerProcess etcd = cluster.endpoint();
            etcd.terminate(Calls.LIMIT);
            Path original = Files.move(etcd.dataDirectory(), directory.resolve("original"));
            String tool = Release.V35_EARLY.tool().toString();
            Command.run(
                            List.of(
                                    tool,
                                    "backup",
                                    "--with-v3",
                                    "--data-dir=" + original,
                                    "--backup-dir=" + etcd.dataDirectory()),
                            Calls.LIMIT)
                    .success();
            cluster.start(cluster.nodes(), "--force-new-cluster");
            // The member has the default peer URL now.
            cluster.publishPeerUrl(cluster.nodes().get(0));
            cluster.writes().keys(10);

            new Move(cluster).memberByMember(() -> Ending.STOPPED);
        }
    }

    /** No file can replace a mount point, so etcd ends between the snapshot's record in the log and the rename. */
    @Test
    @MostlyWaits
    void shouldImportADatabaseThatEtcdHasReceivedButNotInstalled() {
        assumeTrue(succeeds("unshare -rm true"), "Skipped: there are no mount namespaces");
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            Node node = cluster.addLearner();
            node.process.terminate(Calls.LIMIT);
            cluster.writes().keys(20);
            cluster.restartFromSnapshot(cluster.voters());
            String database =
                    node.process.dataDirectory().resolve("member/snap/db").toString();
            node.process.through("unshare", "-rm", "sh", "-c", "mount --bind \"$0\" \"$0\" && exec \"$@\"", database);
            assertThat(node.process.tryStart(Calls.LIMIT)).contains("ended before it was ready");
            assertThat(node.process.logTail()).contains("failed to rename database snapshot file");

            node.process.through().withProgram(Release.CAIRN.server()).start();

            assertThat(node.process.logTail()).contains(".snap.db").doesNotContain("receiving database snapshot");
            cluster.promote(node);
            assertThat(cluster.awaitEqualMembers()).hasSize(2);
            assertThat(Content.of(node.process)).isEqualTo(Content.of(cluster.endpoint()));
        }
    }

    /** A limit on the size of files ends etcd in the middle of a record. */
    @Test
    @MostlyWaits
    void shouldRepairALogThatEtcdHasWrittenInPart() {
        assumeTrue(succeeds("prlimit --version"), "Skipped: there is no prlimit");
        try (OldCluster cluster = cluster(Release.V35_EARLY)) {
            cluster.bootstrap(1);
            cluster.writes().keys(20);
            Node node = cluster.nodes().get(0);
            Content content = Content.of(node.process);
            Calls.eventually(() -> Move.preflight(cluster, node).success());
            assertThat(succeeds("prlimit --fsize=524288 --pid " + node.process.pid()))
                    .isTrue();
            Command put =
                    Command.start(Command.etcdctl(node.process, "put", "torn")).input("x".repeat(1 << 20));
            assertThat(node.process.awaitEnd(Calls.LIMIT)).isOne();
            put.kill();

            Move.preflight(cluster, node).success();
            node.process.withProgram(Release.CAIRN.server()).start();

            assertThat(node.process.logTail()).contains("its last write is incomplete");
            assertThat(Content.of(node.process)).isEqualTo(content);
        }
    }

    private static boolean succeeds(String command) {
        return Command.run(List.of("sh", "-c", command), Calls.LIMIT).exit() == 0;
    }
}
