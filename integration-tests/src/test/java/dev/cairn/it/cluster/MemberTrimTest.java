package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.MemberUrls;
import dev.cairn.proto.cairnpb.MembersComparison;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: {@code etcdutl member trim} shrinks a cluster without losing its quorum or a write, refuses a wrong list, and
 * does not fail if there is nothing to remove. Some members are etcd's, which start faster.
 */
@Timeout(600)
class MemberTrimTest {
    @TempDir
    Path directory;

    /** Without the strict check, only the command's own order of removals protects the quorum. */
    @Test
    void shouldShrinkFromFiveToThreeToOneWhileAClientWrites() throws Exception {
        List<String> flags = List.of("--strict-reconfig-check=false");
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, flags, ours(), ours(), real(), real(), ours())) {
            String learner = "http://127.0.0.1:" + Ports.next();
            cluster.changeUntilDone("member", "add", "m5", "--learner", "--peer-urls=" + learner);
            cluster.makeLeader(4);
            StubClient client = cluster.client(0);
            AtomicBoolean writing = new AtomicBoolean(true);
            AtomicInteger written = new AtomicInteger();
            FutureTask<Integer> writer = new FutureTask<>(() -> {
                while (writing.get()) {
                    client.put("key/" + written.get(), "value");
                    written.incrementAndGet();
                    TimeUnit.MILLISECONDS.sleep(20);
                }
                return written.get();
            });
            new Thread(writer, "writer").start();
            try {
                assertThat(trim(keep(cluster, 3), endpoints(cluster, 4)).success())
                        .containsSubsequence(learner, "Moved the leadership", "(m0, ", "Removed", "Removed");
                assertThat(names(cluster)).containsExactly("m0", "m1", "m2");
                assertThat(trim(keep(cluster, 3), endpoints(cluster, 4, 0)).success())
                        .startsWith("Nothing to remove");

                cluster.makeLeader(1);
                cluster.member(2).kill();
                assertThat(trim(keep(cluster, 1), endpoints(cluster, 2, 1)).success())
                        .containsSubsequence("Moved the leadership", "(m2, ", "(m1, ");
                assertThat(names(cluster)).containsExactly("m0");
                int before = written.get();
                await().atMost(LIMIT).until(() -> written.get() > before);
            } finally {
                writing.set(false);
            }
            int acknowledged = writer.get();
            assertThat(cluster.values(0, "key/")).hasSize(acknowledged);
        }
    }

    @Test
    @MostlyWaits
    void shouldRemoveNothingUnlessAllThatStayServe() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of("--bcrypt-cost=4"), ours(), real(), real())) {
            String at = endpoints(cluster, 0) + " --wait=0s";
            String larger = keep(cluster, 3) + ",m3=http://127.0.0.1:1";
            // These three end at the first response, which a busy machine may delay beyond one attempt.
            String patient = endpoints(cluster, 0);
            assertThat(trim(larger, patient).success()).startsWith("Nothing to remove");
            assertRefused(trim("--keep=m0=http://127.0.0.1:1", patient), "the peer URL of none of the members");
            assertRefused(trim(keep(cluster, 2) + ",m2=http://127.0.0.1:1", patient), "but another peer URL");
            assertRefused(trim(keep(cluster, 2) + ",m9=http://127.0.0.1:1", at), "m9 is to stay, but is not a member");

            assertThat(declared(cluster, 3)).isEqualTo(MembersComparison.Declared.OTHER);
            assertThat(declared(cluster, 3, "http://127.0.0.1:1")).isEqualTo(MembersComparison.Declared.SAME);
            try (ServerProcess other = ServerProcess.prepare(real(), Files.createDirectory(directory.resolve("other")))
                    .reserve()) {
                other.start();
                String both = endpoints(cluster, 0) + "," + other.clientUrl() + " --wait=0s";
                assertRefused(trim(keep(cluster, 3), both), "but another endpoint serves");
            }

            // The user is ignored while authentication is off.
            String root = at + " --user=root --password-file=" + Files.writeString(directory.resolve("pw"), "secret");
            cluster.makeLeader(0);
            cluster.member(1).kill();
            assertRefused(trim(keep(cluster, 2), root), "is to stay, but does not serve");
            cluster.member(2).kill();
            assertRefused(trim(keep(cluster, 3), at), "the time of --wait is up");

            cluster.start(1);
            cluster.makeLeader(0);
            for (String command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
                cluster.ctl(0, command.split(" ")).success();
            }
            // Without a quorum nobody can log in.
            cluster.member(1).kill();
            assertThat(trim(keep(cluster, 3), root + " --if-running").success()).contains("no cluster serves");

            // A member that starts without a quorum does not even list the members.
            ServerProcess alone = cluster.member(0);
            alone.kill();
            alone.startInBackground(LIMIT.multipliedBy(3));
            alone.await(
                    "its diagnosis",
                    LIMIT,
                    () -> Etcdutl.ours("doctor", endpoints(cluster, 0)).out().contains("serves no clients yet"));
            assertThat(trim(keep(cluster, 3), root + " --if-running").success()).contains("no cluster serves");
            assertRefused(trim(keep(cluster, 1), root + " --if-running"), "the time of --wait is up");
        }
    }

    @Test
    @MostlyWaits
    void shouldTellAnAbsentClusterFromASilentOne() throws IOException {
        String keep = "--keep=m0=http://127.0.0.1:1";
        String closed = "--wait=0s --endpoints=127.0.0.1:" + Ports.next();
        assertRefused(trim(keep, closed), "refused");
        assertThat(trim(keep, closed + " --if-running").success()).contains("no cluster serves");
        assertThat(trimWithoutNames(keep, "--if-running --endpoints=absent.invalid:2379 --cacert=missing")
                        .success())
                .contains("the name of no endpoint exists");
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            assertRefused(
                    trim(keep, closed + ",127.0.0.1:" + silent.getLocalPort() + " --if-running"),
                    "no response in time");
        }
    }

    @Test
    void shouldLogInOverTlsWithThePasswordOfAFile() throws IOException {
        Authority authority = new Authority();
        Path ca = directory.resolve("ca.crt");
        Path certificate = directory.resolve("server.crt");
        Path key = directory.resolve("server.key");
        authority.write(ca);
        Authority.write(authority.server("EC", "127.0.0.1"), certificate, key);
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).reserve()) {
            String url = "https://" + server.target();
            server.withFlags(
                            "--bcrypt-cost=4",
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--cert-file=" + certificate,
                            "--key-file=" + key)
                    .start();
            for (String command : List.of(
                    "member add joining --learner --peer-urls=http://127.0.0.1:" + Ports.next(),
                    "user add root:secret",
                    "user grant-role root root",
                    "auth enable")) {
                server.ctl((command + " --cacert=" + ca).split(" ")).success();
            }
            Path file = directory.resolve("password");
            String keep = "--keep=default=" + server.peerUrl();
            String root = "--endpoints=" + url + " --cacert=" + ca + " --user=root --password-file=" + file;

            assertRefused(trim(keep, root), "cannot be read");
            Files.writeString(file, "wrong\n");
            assertRefused(trim(keep, root), "authentication failed");
            Files.writeString(file, "secret\n");
            assertThat(trim(keep, root).success()).startsWith("Removed member");

            // A rollback to before the users has no password. It passes only if it has nothing to change.
            String anybody = "--endpoints=" + url + " --cacert=" + ca;
            assertThat(trim(keep, anybody).success()).startsWith("Nothing to remove");
            assertRefused(trim(keep + ",other=http://127.0.0.1:1", anybody), "user name is empty");
            assertRefused(
                    trim(keep, "--if-running --wait=0s --endpoints=127.0.0.1:" + Ports.next()), "a member may run at");
            assertThat(Etcdutl.ours(("quota list " + root).split(" ")).exit()).isZero();
        }
    }

    /** Compares the declared list with the first members and these further URLs. */
    private static MembersComparison.Declared declared(ProcessCluster cluster, int count, String... more) {
        MemberUrls.Builder urls = MemberUrls.newBuilder().addAllPeerURLs(List.of(more));
        IntStream.range(0, count)
                .forEach(i -> urls.addPeerURLs(cluster.member(i).peerUrl()));
        return cluster.client(0)
                .stub(AdminGrpc::newBlockingStub)
                .membersCompare(urls.build())
                .getDeclared();
    }

    private static String keep(ProcessCluster cluster, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "m" + i + "=" + cluster.member(i).peerUrl())
                .collect(Collectors.joining(",", "--keep=", ""));
    }

    private static String endpoints(ProcessCluster cluster, int... members) {
        return IntStream.of(members)
                .mapToObj(i -> cluster.member(i).clientUrl())
                .collect(Collectors.joining(",", "--endpoints=", ""));
    }

    private static List<String> names(ProcessCluster cluster) {
        return cluster.ctlUntilDone(0, "member", "list")
                .lines()
                .map(line -> line.split(", ", -1)[2])
                .sorted()
                .toList();
    }

    private static void assertRefused(Command.Result result, String reason) {
        assertThat(result.err()).as("%s", result).contains(reason);
        assertThat(result.exit()).isOne();
        assertThat(result.out()).isEmpty();
    }

    private static Command.Result trim(String keep, String flags) {
        return Etcdutl.ours(("member trim " + keep + " " + flags).split(" "));
    }

    /** The command looks names up in an empty file, so that it asks no name server. */
    private Command.Result trimWithoutNames(String keep, String flags) throws IOException {
        Path hosts = Files.writeString(directory.resolve("hosts"), "");
        List<String> command =
                new ArrayList<>(List.of(ours().resolveSibling("etcdutl").toString(), "member", "trim", keep));
        command.addAll(List.of(flags.split(" ")));
        return Command.start(command, Map.of("CAIRN_JAVA_OPTS", "-Djdk.net.hosts.file=" + hosts), directory)
                .input("")
                .await(LIMIT.multipliedBy(2));
    }
}
