package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: the doctor says why a member that takes part in the cluster accepts no new connections from its peers. */
@Timeout(300)
class DoctorUnreachedMemberTest {
    @TempDir
    Path directory;

    @Test
    void shouldBlameTheRenewedCertificateOfALeader() throws IOException {
        Authority authority = new Authority();
        authority.write(directory.resolve("ca.pem"));
        try (ProcessCluster cluster = ProcessCluster.empty(directory)) {
            for (int i = 0; i < 3; i++) {
                issue(authority, i, "127.0.0.1");
                cluster.member(cluster.prepare(ours()))
                        .withPeerTls(List.of(
                                "--peer-trusted-ca-file=" + directory.resolve("ca.pem"),
                                "--peer-cert-file=" + directory.resolve(i + ".pem"),
                                "--peer-key-file=" + directory.resolve(i + ".key")));
            }
            for (int i = 0; i < 3; i++) {
                cluster.member(i).withFlags(cluster.flags(i, "new"));
            }
            cluster.start(0, 1, 2);
            cluster.makeLeader(2);
            issue(authority, 2, "127.0.0.40");
            cluster.member(0).kill();
            cluster.ctlUntilDone(1, "put", "k", "v");

            // The first diagnosis that needs a handshake counts. An idle connection is kept for up to 30 seconds.
            String diagnosis = await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofSeconds(31))
                    .atMost(Duration.ofMinutes(3))
                    .until(() -> doctor(cluster, 1), text -> text.matches(".*Member m2 (runs|is down).*"));
            assertThat(diagnosis)
                    .contains("m2 runs, but a certificate keeps it apart from m1", "m0 is down")
                    .doesNotContain("[no-leader]", "m2 is down", "[network-cut]");
            assertThat(cluster.member(2).log()).contains("certificate is not valid for an advertised URL");
        }
    }

    @Test
    void shouldBlameAPeerUrlThatWasNotUpdated() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            cluster.makeLeader(0);
            ServerProcess moved = cluster.member(2);
            String url = "http://127.0.0.1:" + Ports.next();
            moved.kill();
            moved.withFlags("--name=m2", "--listen-peer-urls=" + url, "--initial-advertise-peer-urls=" + url)
                    .start();

            assertThat(doctor(cluster, 0))
                    .contains("m2 advertises another peer URL", url, moved.peerUrl(), "member update")
                    .doesNotContain("[member-down]", "[network-cut]");

            moved.kill();
            ProcessCluster.poll("the end of m2")
                    .untilAsserted(() -> assertThat(doctor(cluster, 0))
                            .contains("m2 is down")
                            .doesNotContain(url));
        }
    }

    private void issue(Authority authority, int member, String address) throws IOException {
        Authority.write(
                authority.issue("member", address),
                directory.resolve(member + ".pem"),
                directory.resolve(member + ".key"));
    }

    private static String doctor(ProcessCluster cluster, int member) {
        return Etcdutl.ours("doctor", "--endpoints=" + cluster.member(member).target())
                .out()
                .replaceAll("\\s+", " ");
    }
}
