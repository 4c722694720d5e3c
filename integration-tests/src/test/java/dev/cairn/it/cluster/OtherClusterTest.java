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
    void shouldReplaceAClusterMemberByMemberOnlyWithANewToken() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            cluster.client(0).put("key", "old");
            ServerProcess first = cluster.member(0);
            ServerProcess second = cluster.member(1);

            replace(cluster, 0);
            first.await("its wait", LIMIT, () -> first.logTail().contains(WAITING));
            assertThat(cluster.client(1).values("key", "")).containsExactly("old");

            replace(cluster, 1);
            assertThat(cluster.values(0, "key")).isEmpty();
            cluster.client(1).put("key", "new");
            // Programs that run etcd as a child match this line.
            String mismatch = "\"error\".*\"msg\":\"request sent was ignored due to cluster ID mismatch\"";
            ProcessCluster.poll("the mismatch")
                    .untilAsserted(() -> assertThat(first.log()
                                    + second.log()
                                    + cluster.member(2).log())
                            .containsPattern(mismatch));

            replace(cluster, 2);
            assertThat(cluster.values(2, "key")).containsExactly("new");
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
