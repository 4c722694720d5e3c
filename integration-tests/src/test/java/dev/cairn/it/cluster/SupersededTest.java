package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.files.Directories;
import dev.cairn.it.backup.Etcdutl;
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
        assertThat(member.tryStart(Group.LIMIT)).as("the reason not to serve").isNotNull();
        assertThat(member.awaitEnd(Group.LIMIT)).isPositive();
        assertThat(member.logTail()).contains(STANDS_DOWN);
    }

    /** The old voter is a quorum by itself, and needs no election. */
    @Test
    @MostlyWaits
    void shouldKeepAVoterDownWhoseStandbyWasRecovered() throws IOException {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            int standby = ReplicaTest.addReplica(group, "--replica");
            // Commits the members. In its first 100 ms, a member has them only in its log.
            group.ctl(standby, "defrag").success();
            group.member(standby).kill();
            group.client(0).put("only", "here", 0);
            ServerProcess old = group.member(0);
            old.kill();
            ServerProcess recovered = group.member(standby);
            Etcdutl.ours("recover", "--yes", recovered.dataDirectory().toString())
                    .success();
            recovered.withFlags(group.flags(standby, "existing")).start();

            assertStandsDown(old);
            recovered.kill();
            assertStandsDown(old.withFlags(group.flags(0, "new", "--auto-join")));

            Files.delete(old.dataDirectory().resolve("member/wal/stood-down"));
            old.withFlags(group.flags(0, "new")).start();
            assertThat(group.values(0, "only")).containsExactly("here");
        }
    }

    /** The worst drill: it runs at the URLs of a member that was stopped for the copy. */
    @Test
    @MostlyWaits
    void shouldStopADrillInsteadOfTheClusterThatCallsIt() throws IOException {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours())) {
            ServerProcess drill = group.member(0);
            LostDirectoryTest.awaitAccepted(drill);
            drill.kill();
            Path original = Files.move(drill.dataDirectory(), directory.resolve("original"));
            for (boolean forces : List.of(false, true)) {
                String copy = drill.dataDirectory().toString();
                Command.run(List.of("cp", "-a", original.toString(), copy), Group.LIMIT)
                        .success();
                if (!forces) {
                    Etcdutl.ours("recover", "--yes", copy).success();
                }
                assertStandsDown(drill.withFlags(group.flags(0, "new", "--force-new-cluster=" + forces)));
                assertThat(drill.logTail()).contains("the old one still has a quorum");
                group.ctlUntilDone(1, "put", "k", "after " + forces);
                Directories.deleteTree(drill.dataDirectory());
            }
            Files.move(original, drill.dataDirectory());
            drill.withFlags(group.flags(0, "new")).start();
            assertThat(group.values(0, "k")).containsExactly("after true");
        }
    }

    @Test
    @MostlyWaits
    void shouldNotServeTwoClustersThatWereForcedFromOne() {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours())) {
            for (int i = 0; i < 2; i++) {
                group.ctl(i, "defrag").success();
            }
            for (int i = 0; i < 2; i++) {
                group.member(i).kill();
                group.member(i).withFlags(group.flags(i, "new", "--force-new-cluster"));
            }
            group.start(0);
            assertStandsDown(group.member(1));
            assertThat(group.member(1).logTail())
                    .contains("its former peer at " + group.member(0).peerUrl());
            group.ctlUntilDone(0, "put", "k", "v");
        }
    }

    /** The last old member reaches only a member that has joined since, at the URL of another old one. */
    @Test
    @MostlyWaits
    void shouldForceOnceAndPassTheRecordOn() {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours())) {
            group.ctlUntilDone(0, "put", "k", "old");
            for (int i = 0; i < 3; i++) {
                group.member(i).kill();
            }
            ServerProcess forced = group.member(0);
            ServerProcess joiner = group.member(1);
            forced.withFlags(group.flags(0, "new", "--force-new-cluster")).start();
            group.changeUntilDone(0, "member", "add", "m1", "--peer-urls=" + joiner.peerUrl());
            String members = "--initial-cluster=m0=" + forced.peerUrl() + ",m1=" + joiner.peerUrl();
            joiner.withoutData()
                    .withFlags(group.flags(1, "existing", members, "--force-new-cluster"))
                    .start();
            joiner.await(
                    "the record",
                    Group.LIMIT,
                    () -> Files.exists(joiner.dataDirectory().resolve("member/wal/supersedes")));
            group.ctlUntilDone(1, "put", "k", "new");
            forced.kill();

            assertStandsDown(group.member(2));
            assertThat(group.member(2).logTail()).contains("has answered at " + joiner.peerUrl());

            // Both members still have the flag.
            joiner.kill();
            group.start(0, 1);
            assertThat(group.ctlUntilDone(0, "member", "list").lines()).hasSize(2);
            assertThat(group.values(0, "k")).containsExactly("new");
        }
    }
}
