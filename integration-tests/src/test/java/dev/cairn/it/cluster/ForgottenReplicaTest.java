package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.files.Directories;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a replica that is forgotten while its voters go back to a backup neither harms them nor serves on. */
@Timeout(300)
class ForgottenReplicaTest {
    @TempDir
    Path directory;

    private void copyVoter(Group group) throws IOException {
        group.member(0).kill();
        DataFiles.copy(group.member(0).dataDirectory(), directory.resolve("copy"));
    }

    private void putVoterBack(Group group) throws IOException {
        ServerProcess voter = group.member(0);
        voter.kill();
        Directories.deleteTree(voter.dataDirectory());
        Files.move(directory.resolve("copy"), voter.dataDirectory());
        voter.start();
    }

    private static void write(Group group, int times, String value) {
        for (int i = 0; i < times; i++) {
            group.client(0).put("k", value, 0);
        }
    }

    @Test
    @MostlyWaits
    void shouldStopWhenAnEtcdLeaderIsBehindIt() throws IOException {
        try (Group group = Group.bootstrap(directory, Group.real())) {
            ServerProcess replica = group.member(ReplicaTest.addReplica(group, "--replica"));
            copyVoter(group);
            group.start(0);
            write(group, 20, "abandoned");
            group.awaitEqualStores();

            putVoterBack(group);
            write(group, 1, "current");
            assertThat(replica.awaitEnd(Group.LIMIT)).isEqualTo(1);
            assertThat(replica.logTail()).contains("its history differs");
            write(group, 1, "after");
        }
    }

    @Test
    @MostlyWaits
    void shouldStopWhenAnEtcdLeaderHasOvertakenItInTheSameTerm() throws IOException {
        try (Group group = Group.bootstrap(directory, Group.real())) {
            ServerProcess replica = group.member(ReplicaTest.addReplica(group, "--replica"));
            copyVoter(group);
            group.start(0);
            write(group, 5, "abandoned");
            group.awaitEqualStores();
            replica.terminate(Group.LIMIT);

            putVoterBack(group);
            write(group, 20, "current");
            replica.tryStart(Group.LIMIT);
            assertThat(replica.awaitEnd(Group.LIMIT)).isEqualTo(1);
            assertThat(replica.logTail()).containsAnyOf("its keys differ", "its history differs");
        }
    }

    @Test
    @MostlyWaits
    void shouldNotStopARestoredVoter() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            ReplicaTest.addReplica(group, "--replica");
            ServerProcess voter = group.member(0);
            write(group, 1, "saved");
            String file = directory.resolve("saved.db").toString();
            group.ctl(0, "snapshot", "save", file).success();
            voter.kill();
            voter.withoutData();
            Etcdutl.ours(
                            "snapshot",
                            "restore",
                            file,
                            "--name=m0",
                            "--data-dir=" + voter.dataDirectory(),
                            "--initial-advertise-peer-urls=" + voter.peerUrl(),
                            "--initial-cluster=m0=" + voter.peerUrl())
                    .success();
            voter.start();
            LostDirectoryTest.awaitAccepted(voter);
            assertThat(voter.log()).contains("knows the local member by another data directory");
            assertThat(group.values(0, "k")).containsExactly("saved");
        }
    }
}
