package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.files.Directories;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.kit.ProcessCluster;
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

    private void copyVoter(ProcessCluster cluster) throws IOException {
        cluster.member(0).kill();
        DataFiles.copy(cluster.member(0).dataDirectory(), directory.resolve("copy"));
    }

    private void putVoterBack(ProcessCluster cluster) throws IOException {
        ServerProcess voter = cluster.member(0);
        voter.kill();
        Directories.deleteTree(voter.dataDirectory());
        Files.move(directory.resolve("copy"), voter.dataDirectory());
        voter.start();
    }

    private static void write(ProcessCluster cluster, int times, String value) {
        for (int i = 0; i < times; i++) {
            cluster.client(0).put("k", value);
        }
    }

    @Test
    @MostlyWaits
    void shouldStopWhenAnEtcdLeaderIsBehindIt() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real())) {
            ServerProcess replica = cluster.member(cluster.addLearner(ours(), "--replica"));
            copyVoter(cluster);
            cluster.start(0);
            write(cluster, 20, "abandoned");
            cluster.awaitEqualStores();

            putVoterBack(cluster);
            write(cluster, 1, "current");
            assertThat(replica.awaitEnd(LIMIT)).isEqualTo(1);
            assertThat(replica.logTail()).contains("its history differs");
            write(cluster, 1, "after");
        }
    }

    @Test
    @MostlyWaits
    void shouldStopWhenAnEtcdLeaderHasOvertakenItInTheSameTerm() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real())) {
            ServerProcess replica = cluster.member(cluster.addLearner(ours(), "--replica"));
            copyVoter(cluster);
            cluster.start(0);
            write(cluster, 5, "abandoned");
            cluster.awaitEqualStores();
            replica.terminate(LIMIT);

            putVoterBack(cluster);
            write(cluster, 20, "current");
            replica.tryStart(LIMIT);
            assertThat(replica.awaitEnd(LIMIT)).isEqualTo(1);
            assertThat(replica.logTail()).containsAnyOf("its keys differ", "its history differs");
        }
    }

    @Test
    @MostlyWaits
    void shouldNotStopARestoredVoter() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            cluster.addLearner(ours(), "--replica");
            ServerProcess voter = cluster.member(0);
            write(cluster, 1, "saved");
            String file = directory.resolve("saved.db").toString();
            cluster.ctl(0, "snapshot", "save", file).success();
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
            assertThat(cluster.values(0, "k")).containsExactly("saved");
        }
    }
}
