package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How members resolve names of hosts and services, compared with etcd, with a DNS server for this test. */
@Timeout(600)
class NameResolutionTest {
    private static final Pattern ERROR =
            Pattern.compile("\"level\":\"fatal\".*?\"msg\":\"([^\"]*)\".*?\"error\":\"((?:[^\"\\\\]|\\\\.)*)\"");

    @TempDir
    Path directory;

    @Test
    void shouldBootstrapAMixedClusterFromSrvRecords() throws IOException {
        try (OwnResolver names = OwnResolver.start(directory);
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            for (Path server : List.of(real(), ours(), real())) {
                int member = cluster.prepare(names.around(server));
                String host = "m" + member + ".d.test";
                names.server
                        .host(host, "127.0.0.1")
                        .service("_etcd-server-x._tcp.d.test", 0, member, port(cluster.member(member)), host);
                cluster.member(member)
                        .withFlags(
                                "--name=m" + member,
                                "--initial-cluster=",
                                "--discovery-srv=d.test",
                                "--discovery-srv-name=x");
            }
            cluster.start(0, 1, 2);
            cluster.ctlUntilDone(1, "put", "k", "v");
            cluster.awaitEqualStores();
            String members = cluster.ctlUntilDone(1, "member", "list");
            for (int i = 0; i < 3; i++) {
                // The cluster uses the URLs of the SRV records, not the advertised ones.
                assertThat(members).contains("m" + i + ", http://m" + i + ".d.test:" + port(cluster.member(i)));
            }
            assertThat(cluster.member(1).logTail())
                    .contains("get cluster for etcd-server-ssl SRV")
                    .contains("got bootstrap from DNS for etcd-server");
        }
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldRefuseRecordsAsEtcdDoes() throws IOException {
        try (OwnResolver names = OwnResolver.start(directory);
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            List<List<String>> errors = new ArrayList<>();
            for (Path server : List.of(real(), ours())) {
                int member = cluster.prepare(names.around(server));
                names.server
                        .host("other.test", "127.0.0.1")
                        .service("_etcd-server._tcp.strangers.test", 0, 0, 1, "other.test")
                        .service("_etcd-server._tcp.lost.test", 0, 0, 1, "nowhere.test");
                List<String> told = new ArrayList<>();
                for (String domain : List.of("empty.test", "strangers.test", "lost.test")) {
                    cluster.member(member).withFlags("--name=m", "--initial-cluster=", "--discovery-srv=" + domain);
                    assertThat(cluster.member(member).tryStart(LIMIT)).contains("exit code 1");
                    told.add(error(cluster.member(member).logTail(), "discovery failed"));
                }
                errors.add(told);
            }
            assertThat(errors.get(1)).isEqualTo(errors.get(0));
            assertThat(errors.get(0).get(1))
                    .contains("error setting up initial cluster: cannot find local etcd member");
        }
    }

    /**
     * If members trust the system's CA certificates, peers must present certificates for the domain instead of their
     * hosts.
     */
    @Test
    void shouldExpectCertificatesForTheDomain() throws GeneralSecurityException, IOException {
        try (OwnResolver names = OwnResolver.start(directory);
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            Authority authority = new Authority();
            Path trusted = directory.resolve("ca.pem");
            Path store = directory.resolve("ca.p12");
            Path certificate = directory.resolve("domain.pem");
            Path key = directory.resolve("domain.key");
            authority.write(trusted);
            authority.writeStore(store);
            Authority.write(authority.issue("member", "d.test"), certificate, key);
            for (Path server : List.of(real(), ours(), real())) {
                int member = cluster.prepare(names.around(
                        server,
                        "SSL_CERT_FILE=" + trusted,
                        "CAIRN_JAVA_OPTS=-Djavax.net.ssl.trustStore=" + store
                                + " -Djavax.net.ssl.trustStorePassword=x"));
                String host = "m" + member + ".d.test";
                String url = cluster.member(member).peerUrl().replaceFirst("^http:", "https:");
                names.server
                        .host(host, "127.0.0.1")
                        .service("_etcd-server-ssl._tcp.d.test", 0, 0, port(cluster.member(member)), host);
                cluster.member(member)
                        .withFlags(
                                "--name=m" + member,
                                "--initial-cluster=",
                                "--discovery-srv=d.test",
                                "--listen-peer-urls=" + url,
                                "--initial-advertise-peer-urls=" + url,
                                "--peer-cert-file=" + certificate,
                                "--peer-key-file=" + key);
            }
            cluster.start(0, 1, 2);
            cluster.makeLeader(1);
            cluster.ctlUntilDone(0, "put", "k", "v");
            cluster.awaitEqualStores();
        }
    }

    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldReportMismatchedUrlsAsEtcdDoes() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real())) {
            assertThat(cluster.ctl(0, "member", "add", "m1", "--peer-urls=http://127.0.0.1:2")
                            .exit())
                    .isZero();
            List<String> told = new ArrayList<>();
            for (Path server : List.of(real(), ours())) {
                int stranger = cluster.prepare(server);
                cluster.member(stranger)
                        .withFlags(
                                "--name=x",
                                "--initial-cluster-state=existing",
                                "--initial-cluster=m0=" + cluster.member(0).peerUrl() + ",x=http://127.0.0.1:1");
                assertThat(cluster.member(stranger).tryStart(LIMIT)).contains("exit code 1");
                String message = server.equals(real()) ? "discovery failed" : "failed to start";
                String error = error(cluster.member(stranger).logTail(), message);
                // etcd prints the members in random order.
                assertThat(error)
                        .startsWith("error validating peerURLs {ClusterID:")
                        .contains(" RaftAttributes:{PeerURLs:[http://127.0.0.1:2] IsLearner:false}"
                                + " Attributes:{Name: ClientURLs:[]}}")
                        .contains(" Attributes:{Name:m0 ClientURLs:["
                                + cluster.member(0).clientUrl() + "]}}");
                told.add(error.substring(error.indexOf("RemovedMemberIDs:")));
            }
            assertThat(told.get(1)).isEqualTo(told.get(0)).contains("no match found for existing member");
        }
    }

    @Test
    void shouldFindTheSameUrlsBehindNamesAndAddresses() throws IOException {
        try (OwnResolver names = OwnResolver.start(directory);
                ProcessCluster cluster = ProcessCluster.empty(directory)) {
            for (Path server : List.of(real(), ours())) {
                int member = cluster.prepare(names.around(server));
                names.server.host("m" + member + ".d.test", "127.0.0.1");
            }
            // Both members advertise IP addresses instead of names.
            String initialMembers = "m0=" + named(cluster, 0) + ",m1=" + named(cluster, 1);
            for (int i = 0; i < 2; i++) {
                cluster.member(i).withFlags("--name=m" + i, "--initial-cluster=" + initialMembers);
            }
            cluster.start(0, 1);
            cluster.ctlUntilDone(1, "put", "k", "v");

            int joiner = cluster.prepare(names.around(ours()));
            names.server.host("m2.d.test", "127.0.0.1");
            await().atMost(LIMIT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> cluster.ctl(0, "member", "add", "m2", "--peer-urls=" + named(cluster, joiner))
                                    .exit()
                            == 0);
            cluster.member(joiner)
                    .withFlags(
                            "--name=m2",
                            "--initial-cluster-state=existing",
                            "--initial-cluster=m0=" + cluster.member(0).peerUrl() + ",m1="
                                    + cluster.member(1).peerUrl() + ",m2="
                                    + cluster.member(joiner).peerUrl());
            cluster.start(joiner);
            assertThat(cluster.values(joiner, "k")).containsExactly("v");
            cluster.awaitEqualStores();
        }
    }

    private static String named(ProcessCluster cluster, int member) {
        return "http://m" + member + ".d.test:" + port(cluster.member(member));
    }

    private static int port(ServerProcess server) {
        return Integer.parseInt(server.peerUrl().substring(server.peerUrl().lastIndexOf(':') + 1));
    }

    /** The reason why a member has stopped, without the address of the DNS server, which only Go's resolver prints. */
    private static String error(String log, String message) {
        Matcher found = ERROR.matcher(log);
        assertThat(found.find()).as(log).isTrue();
        assertThat(found.group(1)).isEqualTo(message);
        return found.group(2).replaceAll(" on [0-9.]+:[0-9]+", "").replaceAll("\\.: no such host", ": no such host");
    }
}
