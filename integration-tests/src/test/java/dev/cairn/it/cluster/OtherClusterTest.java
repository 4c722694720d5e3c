package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a member copes with another cluster, or any other program, at the addresses of its peers. */
@Timeout(300)
class OtherClusterTest {
    private static final String WAITING = "waiting to bootstrap a new cluster";

    @TempDir
    Path directory;

    @Test
    void shouldBootstrapInPlaceOfAClusterOnlyWhenAllMembersAreReplaced() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            cluster.client(0).put("key", "old");
            for (int member = 0; member < 2; member++) {
                ServerProcess replaced = cluster.member(member);
                replace(cluster, member);
                replaced.await("its wait", LIMIT, () -> replaced.logTail().contains(WAITING));
            }

            // The survivor has no leader, and is silent for a while. It may have the only copy of the data.
            ServerProcess survivor = cluster.member(2);
            survivor.kill();
            survivor.startInBackground(LIMIT);
            survivor.await("an election", LIMIT, () -> survivor.logTail().contains("starting a new election"));
            assertThat(cluster.member(0).logTail() + cluster.member(1).logTail())
                    .doesNotContain("starting local member");

            replace(cluster, 2);
            assertThat(cluster.values(0, "key")).isEmpty();
            cluster.client(1).put("key", "new");
            assertThat(cluster.values(2, "key")).containsExactly("new");
        }
    }

    /** Programs that run etcd as a child match this line. */
    @Test
    void shouldLogAnErrorIfTheListsOfMembersDiffer() {
        try (ProcessCluster cluster = ProcessCluster.unstarted(directory, List.of(), ours(), ours())) {
            cluster.prepare(ours());
            cluster.member(1).withFlags(cluster.flags(1, "new")).startInBackground(LIMIT);
            cluster.member(0).startInBackground(LIMIT);

            String line = "\"error\".*\"msg\":\"request sent was ignored due to cluster ID mismatch\"";
            ProcessCluster.poll("the line")
                    .untilAsserted(() -> assertThat(cluster.member(0).logTail()).containsPattern(line));
        }
    }

    private static void replace(ProcessCluster cluster, int member) {
        ServerProcess server = cluster.member(member);
        assertThat(server.terminate(LIMIT)).isZero();
        server.withoutData()
                .withFlags(cluster.flags(member, "new", "--initial-cluster-token=replacement"))
                .startInBackground(LIMIT);
    }

    /** The survivor has no leader, and the only copy of the data. */
    @Test
    void shouldNotBootstrapBesideAClusterThatHasGrown() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            ServerProcess added = cluster.member(cluster.addVoter(ours()));
            added.kill();

            added.withoutData().withFlags(cluster.flags(1, "new"));
            assertThat(added.tryStart(LIMIT)).contains("exit code 1");
            assertThat(added.logTail()).contains("refusing to bootstrap a second cluster");
        }
    }

    /** The system may give the port of a peer that is down to a connection of this member. */
    @Test
    void shouldLetAPeerBindTheLocalPortOfAConnection() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket peer = new ServerSocket(0, 50, loopback);
                ServerProcess member = ServerProcess.prepare(ours(), directory).reserve()) {
            String peers = "a=" + member.peerUrl() + ",b=http://127.0.0.1:" + peer.getLocalPort();
            member.withFlags("--name=a", "--initial-cluster=" + peers).startInBackground(LIMIT);
            peer.setSoTimeout((int) LIMIT.toMillis());
            try (Socket dialled = peer.accept();
                    ServerSocket restarted = new ServerSocket()) {
                restarted.setReuseAddress(true);
                restarted.bind(new InetSocketAddress(loopback, dialled.getPort()));
                assertThat(restarted.isBound()).isTrue();
            } finally {
                member.kill();
            }
        }
    }
}
