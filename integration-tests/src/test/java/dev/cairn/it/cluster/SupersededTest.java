package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.files.Directories;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: members that return after a recovery or a forced start stand down, and keep their data. A drill
 * does not stop the cluster whose data it has copied.
 */
@Timeout(600)
class SupersededTest {
    private static final String STANDS_DOWN = "this member stands down";

    @TempDir
    Path directory;

    private static void assertStandsDown(ServerProcess member) {
        assertThat(member.tryStart(LIMIT)).as("the reason not to serve").isNotNull();
        assertThat(member.awaitEnd(LIMIT)).isPositive();
        assertThat(member.logTail()).contains(STANDS_DOWN);
    }

    /** The old voter is a quorum by itself, and needs no election. */
    @Test
    @MostlyWaits
    void shouldKeepAVoterDownWhoseStandbyWasRecovered() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            int standby = cluster.addLearner(ours(), "--replica");
            // Commits the members. In its first 100 ms, a member has them only in its log.
            cluster.ctl(standby, "defrag").success();
            cluster.member(standby).kill();
            cluster.client(0).put("only", "here");
            ServerProcess old = cluster.member(0);
            old.kill();
            ServerProcess recovered = cluster.member(standby);
            Etcdutl.ours("recover", "--yes", recovered.dataDirectory().toString())
                    .success();
            recovered.withFlags(cluster.flags(standby, "existing")).start();

            assertStandsDown(old);
            recovered.kill();
            assertStandsDown(old.withFlags(cluster.flags(0, "new", "--auto-join")));

            Files.delete(old.dataDirectory().resolve("member/wal/stood-down"));
            old.withFlags(cluster.flags(0, "new")).start();
            assertThat(cluster.values(0, "only")).containsExactly("here");
        }
    }

    /** The worst drill: it runs at the URLs of a member that was stopped for the copy. */
    @Test
    @MostlyWaits
    void shouldStopADrillInsteadOfTheClusterThatCallsIt() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            ServerProcess drill = cluster.member(0);
            LostDirectoryTest.awaitAccepted(drill);
            drill.kill();
            Path original = Files.move(drill.dataDirectory(), directory.resolve("original"));
            for (boolean forces : List.of(false, true)) {
                String copy = drill.dataDirectory().toString();
                Command.run(List.of("cp", "-a", original.toString(), copy), LIMIT)
                        .success();
                if (!forces) {
                    Etcdutl.ours("recover", "--yes", copy).success();
                }
                assertStandsDown(drill.withFlags(cluster.flags(0, "new", "--force-new-cluster=" + forces)));
                assertThat(drill.logTail()).contains("the old one still has a quorum");
                cluster.ctlUntilDone(1, "put", "k", "after " + forces);
                Directories.deleteTree(drill.dataDirectory());
            }
            Files.move(original, drill.dataDirectory());
            drill.withFlags(cluster.flags(0, "new")).start();
            assertThat(cluster.values(0, "k")).containsExactly("after true");
        }
    }

    @Test
    @MostlyWaits
    void shouldNotServeTwoClustersThatWereForcedFromOne() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours())) {
            for (int i = 0; i < 2; i++) {
                cluster.ctl(i, "defrag").success();
            }
            for (int i = 0; i < 2; i++) {
                cluster.member(i).kill();
                cluster.member(i).withFlags(cluster.flags(i, "new", "--force-new-cluster"));
            }
            cluster.start(0);
            assertStandsDown(cluster.member(1));
            assertThat(cluster.member(1).logTail())
                    .contains("its former peer at " + cluster.member(0).peerUrl());
            cluster.ctlUntilDone(0, "put", "k", "v");
        }
    }

    /** The last old member reaches only a member that has joined since, at the URL of another old one. */
    @Test
    @MostlyWaits
    void shouldForceOnceAndPassTheRecordOn() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            cluster.ctlUntilDone(0, "put", "k", "old");
            for (int i = 0; i < 3; i++) {
                cluster.member(i).kill();
            }
            ServerProcess forced = cluster.member(0);
            ServerProcess joiner = cluster.member(1);
            forced.withFlags(cluster.flags(0, "new", "--force-new-cluster")).start();
            cluster.changeUntilDone(0, "member", "add", "m1", "--peer-urls=" + joiner.peerUrl());
            String members = "--initial-cluster=m0=" + forced.peerUrl() + ",m1=" + joiner.peerUrl();
            joiner.withoutData()
                    .withFlags(cluster.flags(1, "existing", members, "--force-new-cluster"))
                    .start();
            joiner.await(
                    "the record",
                    LIMIT,
                    () -> Files.exists(joiner.dataDirectory().resolve("member/wal/supersedes")));
            cluster.ctlUntilDone(1, "put", "k", "new");
            forced.kill();

            assertStandsDown(cluster.member(2));
            assertThat(cluster.member(2).logTail()).contains("has answered at " + joiner.peerUrl());

            // Both members still have the flag.
            joiner.kill();
            cluster.start(0, 1);
            assertThat(cluster.ctlUntilDone(0, "member", "list").lines()).hasSize(2);
            assertThat(cluster.values(0, "k")).containsExactly("new");
        }
    }
}
