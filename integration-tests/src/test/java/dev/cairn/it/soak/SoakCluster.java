package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.DeclaredCores;
import dev.cairn.it.process.Network;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.testing.tls.Authority;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The three processes, each on a machine of its own, and a connection to each. Only the connections are thread-safe.
 */
final class SoakCluster implements AutoCloseable {
    static final int COUNT = 3;

    /** One more, for a member of etcd. */
    static final int MACHINES = COUNT + 1;

    /** The name in the certificate of the clients. */
    static final String USER = "soak";

    /** No fault lasts nearly this long, so a call without an answer by then hangs. */
    static final Duration LIMIT = Duration.ofSeconds(90);

    final Network network;
    final Path backups;

    private final Path directory;
    private final ProcessCluster cluster;
    private final List<StubClient> clients = new ArrayList<>();

    SoakCluster(Network network, Path directory, DeclaredCores cores) throws IOException {
        this.network = network;
        this.directory = directory;
        backups = Files.createDirectory(directory.resolve("backups"));
        Authority authority = new Authority("soak");
        authority.write(file("ca.crt"));

        String[] hosts = IntStream.range(0, MACHINES).mapToObj(network::host).toArray(String[]::new);
        Authority.write(authority.server("EC", hosts), file("member.crt"), file("member.key"));
        Authority.write(authority.client(USER, hosts), file("client.crt"), file("client.key"));
        List<String> peerTls = new ArrayList<>(tlsFlags("--peer-"));
        peerTls.addAll(List.of(
                "--peer-client-cert-file=" + file("client.crt"), "--peer-client-key-file=" + file("client.key")));
        List<String> flags = List.of(
                // A member that was away for some seconds needs a snapshot.
                "--snapshot-count=1000",
                "--snapshot-catchup-entries=200",
                "--backup-dir=" + backups,
                "--backup-interval=15s",
                "--backup-retention=2",
                "--backup-archive",
                "--max-learners=3",
                "--bcrypt-cost=4",
                "--auto-repair",
                "--repair-empty-data-dir",
                "--scrub-interval=5s",
                "--compact-hash-check-time=5s");
        Consumer<ServerProcess> setup = member -> network.place(member.withPeerTls(peerTls)
                .withFailPoints()
                .withClientTls(tlsFlags("--"))
                .withVariables(Map.of("CAIRN_PROFILE", "", "CAIRN_JAVA_OPTS", cores.javaOption())));
        cluster = ProcessCluster.bootstrap(directory, flags, setup, Programs.ours(), Programs.ours(), Programs.ours());
        IntStream.range(0, COUNT).forEach(this::connect);
        cluster.prepare(Programs.real());
    }

    private List<String> tlsFlags(String port) {
        return List.of(
                port + "cert-file=" + file("member.crt"),
                port + "key-file=" + file("member.key"),
                port + "trusted-ca-file=" + file("ca.crt"),
                port + "client-cert-auth");
    }

    private Path file(String name) {
        return directory.resolve(name);
    }

    ServerProcess process(int member) {
        return cluster.member(member);
    }

    /** A server of etcd, which runs only after {@link #joinEtcd}. */
    ServerProcess etcd() {
        return process(COUNT);
    }

    /** Starts etcd without data. It must be among the members already. */
    void joinEtcd(List<Member> members) {
        String initial = members.stream()
                .map(member -> member.getPeerURLs(0))
                .map(url -> (url.equals(etcd().peerUrl()) ? "etcd" : "m" + url.hashCode()) + "=" + url)
                .collect(Collectors.joining(","));
        if (etcd().isRunning()) {
            etcd().kill();
        }
        if (Files.exists(etcd().dataDirectory())) {
            etcd().withoutData();
        }
        String failure = etcd().withFlags(
                        "--name=etcd",
                        "--initial-cluster-state=existing",
                        "--max-learners=3",
                        "--initial-cluster=" + initial)
                .tryStart(LIMIT);
        if (failure != null) {
            // The members may have changed, or have had no quorum.
            throw Status.UNAVAILABLE.withDescription("etcd has not joined").asRuntimeException();
        }
    }

    /** The shared connection to a member. */
    StubClient client(int member) {
        return clients.get(member);
    }

    /** Opens another connection, which is closed with this object. */
    StubClient connect(int member) {
        StubClient client = StubClient.overTls(
                        process(member).target(), file("ca.crt"), file("client.crt"), file("client.key"))
                .withLargeResponses()
                .withDeadline(LIMIT);
        clients.add(client);
        return client;
    }

    /** Whether a member has the unfinished copy of a defragmentation. Any thread. */
    boolean isCopying() {
        return cluster.members().stream()
                .anyMatch(process -> Files.exists(process.dataDirectory().resolve("member/lmdb/defragment.tmp")));
    }

    void checkRunning() {
        cluster.members()
                .subList(0, COUNT)
                .forEach(process -> assertThat(process.isRunning())
                        .as(() -> "a member has ended\n" + process.logTail())
                        .isTrue());
    }

    @Override
    public void close() {
        clients.forEach(StubClient::close);
        cluster.close();
    }
}
