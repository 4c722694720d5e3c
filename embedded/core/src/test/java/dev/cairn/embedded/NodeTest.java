package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.assertFails;
import static dev.cairn.embedded.ClientAssertions.passThrough;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.config.EtcdUrl;
import dev.cairn.files.Directories;
import dev.cairn.testing.tls.Authority;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.WalReader;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members of applications, on disk and on loopback ports. */
@Tag("slow")
@Timeout(120)
class NodeTest {
    private static final String MARKED = "a value that is easy to find";

    private final ReservedPorts ports = new ReservedPorts();
    private final Map<String, URI> peers = new TreeMap<>();
    private final List<AutoCloseable> started = new ArrayList<>();
    private final Path directory;

    NodeTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : started) {
            each.close();
        }
        ports.close();
    }

    private URI peer(String name) {
        return peers.computeIfAbsent(name, unknown -> URI.create("http://127.0.0.1:" + ports.reserve()));
    }

    private EtcdNode.Builder node(String name) {
        return EtcdNode.builder()
                .name(name)
                .dataDirectory(directory.resolve(name))
                .option("heartbeat-interval", "50")
                .option("election-timeout", "500")
                // It makes changes wait until the members have been connected for five seconds.
                .option("strict-reconfig-check", "false");
    }

    private EtcdNode start(EtcdNode.Builder builder) {
        ports.beforeListening();
        EtcdNode node = builder.start();
        started.add(node);
        return node;
    }

    private List<EtcdNode> startThree(UnaryOperator<EtcdNode.Builder> settings) {
        Stream.of("a", "b", "c").forEach(this::peer);
        List<EtcdNode> nodes = peers.keySet().stream()
                .map(name -> start(settings.apply(node(name).cluster(peers))))
                .toList();
        nodes.forEach(node -> node.ready().join());
        return nodes;
    }

    @Test
    void shouldStartBeforeItsPeersAndServeOnceTheyCome() throws Exception {
        Stream.of("a", "b", "c").forEach(this::peer);
        EtcdNode first = start(node("a").cluster(peers));
        assertThat(first.ready()).isNotDone();
        assertThat(first.isLeader()).isFalse();
        assertThat(first.leader()).isEmpty();
        var watch = first.client().withTimeout(Duration.ofMillis(1)).async().watch(KeyRange.key("k"));
        assertFails(
                EtcdException.Reason.UNAVAILABLE,
                () -> first.client().withTimeout(Duration.ofMillis(50)).put("k", "v"));
        CompletableFuture<Long> early = passThrough(first.client(), "/lock");

        EtcdNode second = start(node("b").cluster(peers));
        assertThat(early.get()).isPositive();
        assertThat(watch.get().ended()).isNotDone();
        first.ready().get();
        second.ready().get();
        assertThat(second.members())
                .extracting(ClusterMember::peerUris)
                .flatMap(uris -> uris)
                .containsExactlyInAnyOrderElementsOf(peers.values());
        assertThat(second.members()).flatMap(ClusterMember::clientUris).isEmpty();
    }

    @Test
    void shouldCloseAtOnceWithoutAQuorumAndLeaveNoThread() throws Exception {
        Set<Thread> before = Set.copyOf(Thread.getAllStackTraces().keySet());
        Stream.of("a", "b").forEach(this::peer);
        EtcdNode alone = start(node("a").cluster(peers));
        CompletableFuture<Long> waiting = passThrough(alone.client(), "/lock");
        alone.close();
        assertThatThrownBy(alone.ready()::get).hasMessageContaining("closed");
        assertThatThrownBy(waiting::get).hasMessageContaining("closed");
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("etcd-") && !before.contains(thread)));

        assertThatThrownBy(node("a")::start).hasMessageContaining("cluster of 2 members");
    }

    @Test
    void shouldHandOverLeadershipAndLocksWhenClosed() throws Exception {
        List<EtcdNode> nodes = startThree(builder -> builder);
        Map<String, Boolean> told = new ConcurrentHashMap<>();
        nodes.forEach(node -> node.addLeadershipListener(leads -> told.put(node.name(), leads)));
        await().until(() -> told.size() == 3 && Collections.frequency(told.values(), true) == 1);
        EtcdNode leader = await().until(
                        () -> nodes.stream().filter(EtcdNode::isLeader).findFirst(), Optional::isPresent)
                .orElseThrow();
        EtcdNode follower = nodes.get((nodes.indexOf(leader) + 1) % 3);
        Lock held = leader.client().withSessionTtl(Duration.ofHours(1)).lock("/lock");

        leader.close();
        held.lost().get();
        assertThat(follower.client().lock("/lock").fencingToken()).isGreaterThan(held.fencingToken());
        await().until(() -> Boolean.FALSE.equals(told.get(leader.name())) && told.containsValue(true));
        await().until(() -> follower.leader()
                .filter(now -> !now.name().equals(leader.name()))
                .isPresent());
    }

    @Test
    void shouldGrowFromDefaultsToAClusterWithAReplica() throws Exception {
        try (EtcdNode alone = node("a").start()) {
            alone.client().put("k", "from the start");
            assertThat(alone.members().get(0).peerUris()).isEmpty();
            assertThatThrownBy(() -> alone.addLearner(peer("b"))).hasMessageContaining("no peer port");
        }
        Stream.of("a", "c").forEach(this::peer);
        EtcdNode first = start(node("a").peerUri(peer("a")));
        long second = first.addLearner(peer("b"));
        EtcdNode voter = start(node("b").join(Map.of("a", peer("a"), "b", peer("b"))));
        first.promote(second);
        assertThat(voter.client().get("k")).isPresent();

        long third = first.addLearner(peer("c"));
        EtcdNode replica = start(node("c").join(peers).replica(true));
        replica.client().put("k", "through the replica");
        assertThat(replica.members())
                .filteredOn(ClusterMember::isLearner)
                .extracting(ClusterMember::id)
                .containsExactly(third);

        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        replica.addFailureListener(failure::complete);
        first.removeMember(third);
        assertThat(failure.get()).hasMessageContaining("removed");
    }

    @Test
    void shouldTakeARealPeerUrlAfterAStartWithDefaults() {
        EmbeddedEtcd.builder().dataDirectory(directory).start().close();
        String url = peer("etcd0").toString();
        ports.beforeListening();
        try (var etcd = EmbeddedEtcd.builder()
                .dataDirectory(directory)
                .option("listen-peer-urls", url)
                .option("initial-advertise-peer-urls", url)
                .start()) {
            assertThat(etcd.member(0).server().cluster().view().members().get(0).peerUrls())
                    .containsExactly(url);
        }
    }

    @Test
    void shouldRepairAnEmptiedDirectory() throws Exception {
        List<EtcdNode> nodes = startThree(builder -> builder.autoRepair(true));
        nodes.get(0).client().put("k", "acknowledged");
        List<Long> before =
                nodes.get(0).members().stream().map(ClusterMember::id).toList();
        nodes.get(2).close();
        Directories.deleteTree(directory.resolve("c"));

        EtcdNode emptied = start(node("c").cluster(peers).autoRepair(true).repairEmptyDataDir(true));
        emptied.ready().get();
        assertThat(emptied.client().withTimeout(Duration.ofMinutes(1)).get("k")).isPresent();
        assertThat(emptied.members())
                .noneMatch(ClusterMember::isLearner)
                .filteredOn(member -> !before.contains(member.id()))
                .extracting(ClusterMember::name)
                .containsExactly("c");
    }

    @Test
    void shouldRepairDamageThatAReadFinds() throws Exception {
        List<EtcdNode> nodes = startThree(builder -> builder.autoRepair(true));
        nodes.get(2).client().put("k", MARKED);
        nodes.get(2).close();
        EtcdNode damaged = start(node("c").cluster(peers).autoRepair(true));
        damaged.ready().get();
        damageMarkedValue("c");

        assertThat(damaged.client()
                        .withTimeout(Duration.ofMinutes(1))
                        .get("k")
                        .orElseThrow()
                        .value())
                .isEqualTo(MARKED);
    }

    @Test
    void shouldReportDamageThatItCannotRepairAndGiveUpItsLocks() throws Exception {
        try (EtcdNode node = node("a").start()) {
            node.client().put("k", MARKED);
        }
        EtcdNode node = start(node("a"));
        Lock lock = node.client().withSessionTtl(Duration.ofHours(1)).lock("/lock");
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        node.addFailureListener(failure::complete);
        damageMarkedValue("a");

        assertFails(EtcdException.Reason.CLOSED, () -> node.client().get("k"));
        assertThat(failure.get()).hasMessageContainingAll("a has failed", "damaged");
        lock.lost().get();
    }

    private void damageMarkedValue(String name) throws IOException {
        Path store;
        try (Stream<Path> files = Files.walk(directory.resolve(name))) {
            store = files.filter(file -> file.endsWith("data.mdb")).findFirst().orElseThrow();
        }
        String content = Files.readString(store, StandardCharsets.ISO_8859_1);
        assertThat(content.contains(MARKED)).isTrue();
        try (FileChannel file = FileChannel.open(store, StandardOpenOption.WRITE)) {
            for (int at = content.indexOf(MARKED); at >= 0; at = content.indexOf(MARKED, at + 1)) {
                file.write(ByteBuffer.wrap(new byte[1]), at);
            }
        }
    }

    @Test
    void shouldRequireCertificatesOfPeersAndClients() throws Exception {
        Path certificate = directory.resolve("node.crt");
        Path key = directory.resolve("node.key");
        Path trusted = directory.resolve("ca.crt");
        Authority authority = new Authority();
        authority.write(trusted);
        Authority.write(authority.issue("node", "127.0.0.1"), certificate, key);
        Stream.of("a", "b").forEach(name -> peers.put(name, URI.create("https://127.0.0.1:" + ports.reserve())));
        URI clients = URI.create("https://127.0.0.1:" + ports.reserve());
        EtcdNode first = start(node("a")
                .cluster(peers)
                .peerTls(certificate, key, trusted)
                .clientUri(clients)
                .clientTls(certificate, key, trusted));
        start(node("b").cluster(peers).peerTls(certificate, key, trusted));
        first.client().withTimeout(Duration.ofMinutes(1)).put("k", "over TLS");

        TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder().trustManager(trusted.toFile());
        try (TestClient anonymous = new TestClient(clients, tls.build());
                TestClient known = new TestClient(
                        clients,
                        tls.keyManager(certificate.toFile(), key.toFile()).build())) {
            assertThatThrownBy(() -> anonymous.get("k")).hasMessageContaining("UNAVAILABLE");
            assertThat(known.get("k")).contains("over TLS");
        }
    }

    @Test
    void shouldRefuseTlsForAPortWithoutItButNotForAPortThatStaysClosed() throws Exception {
        Path certificate = directory.resolve("node.crt");
        Path key = directory.resolve("node.key");
        Authority.write(new Authority().issue("node", "127.0.0.1"), certificate, key);

        assertThatThrownBy(() -> start(node("a").clientUri(peer("clients")).clientTls(certificate, key, certificate)))
                .hasMessageContainingAll("--client-cert-auth", "https://");
        assertThatThrownBy(() -> start(node("b").peerUri(peer("b")).peerTls(certificate, key, certificate)))
                .hasMessageContainingAll("--peer-client-cert-auth", "https://");
        start(node("c").clientTls(certificate, key, certificate).peerTls(certificate, key, certificate))
                .client()
                .withTimeout(Duration.ofMinutes(1))
                .put("k", "v");
    }

    @Test
    void shouldUseItsLoginForTheClientAndForSnapshots() throws Exception {
        URI uri = peer("clients");
        EtcdNode node =
                start(node("a").clientUri(uri).option("bcrypt-cost", "4").user("root", "secret"));
        node.client().put("k", "v");
        try (TestClient admin = new TestClient(uri, InsecureChannelCredentials.create())) {
            admin.enableAuthAndLogIn();
        }
        node.snapshot(directory.resolve("snapshot.db"));
        assertThat(node.client().get("k")).isPresent();
    }

    @Test
    void shouldRestoreASnapshotWithHigherRevisions() throws Exception {
        Path file = directory.resolve("snapshot.db");
        long lastToken;
        byte[] large = new byte[1 << 20];
        new Random(1).nextBytes(large);
        try (EtcdNode node = node("old").start()) {
            node.client().put("k", large);
            node.snapshot(file);
            node.client().put("later", "");
            lastToken = node.client().lock("/lock").fencingToken();
        }
        assertThatThrownBy(() -> node("old").restore(file)).hasMessageContaining("cannot restore");
        EtcdNode restored = start(node("new").restore(file));
        assertThat(restored.client().get("k").orElseThrow().bytes()).isEqualTo(large);
        assertThat(restored.client().get("later")).isEmpty();
        long restoredToken = restored.client().lock("/lock").fencingToken();
        assertThat(restoredToken).isGreaterThan(lastToken);
        restored.close();
        assertThat(start(node("again").restore(file)).client().lock("/lock").fencingToken())
                .isGreaterThan(restoredToken);
    }

    @Test
    void shouldRestoreSeveralMembersAboveAnEarlierRestore() throws Exception {
        Path file = directory.resolve("snapshot.db");
        try (EtcdNode node = node("old").start()) {
            node.snapshot(file);
        }
        long lastToken;
        try (EtcdNode node = node("first").restore(file).start()) {
            lastToken = node.client().lock("/lock").fencingToken();
        }
        Instant date = Instant.now();
        Stream.of("a", "b", "c").forEach(this::peer);
        for (String name : peers.keySet()) {
            node(name).cluster(peers).restore(file, date);
        }
        for (EtcdNode node : startThree(builder -> builder)) {
            try (Lock lock = node.client().lock("/lock")) {
                assertThat(lock.fencingToken()).isGreaterThan(lastToken);
                lastToken = lock.fencingToken();
            }
        }
    }

    @Test
    void shouldKeepMembersOfDifferentSnapshotsApart() throws Exception {
        Instant date = Instant.now();
        Stream.of("a", "b").forEach(this::peer);
        List<Long> clusterIds = new ArrayList<>();
        for (String name : peers.keySet()) {
            // Both snapshots have revision 2.
            try (EtcdNode old = node("old-" + name).start()) {
                Path file = directory.resolve(name + ".db");
                old.client().put("/key", name);
                old.snapshot(file);
                node(name).cluster(peers).restore(file, date);
                try (WalReader log = WalReader.open(directory.resolve(name + "/member/wal"), 0, 0)) {
                    clusterIds.add(log.read(EntrySink.DISCARD).metadata().clusterId());
                }
            }
        }
        assertThat(clusterIds).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void shouldStayWithinItsMemoryBudget() {
        EtcdNode node = start(node("a").memoryBudget(32 << 20));
        for (int key = 0; key < 10; key++) {
            node.client().put("/large/" + key, new byte[1 << 20]);
        }
        assertFails(EtcdException.Reason.TOO_LARGE, () -> node.client().get(Query.prefix("/large/")));
        assertThat(node.client().scan(Query.prefix("/large/")).count()).isEqualTo(10);
        List<Metric> metrics = new CopyOnWriteArrayList<>();
        node.addMetricListener(metrics::add);
        assertThat(metrics)
                .filteredOn(metric -> metric.name().contains("max")
                        && metric.name().startsWith("cairn_queue")
                        && metric.name().contains("bytes"))
                .hasSizeGreaterThan(5)
                .allMatch(limit -> limit.value() <= 16 << 20);
    }

    @Test
    void shouldServeEtcdsClientsIfAskedAndSayWhyItCannotStart() throws Exception {
        URI uri = peer("clients");
        EtcdNode node = start(node("a").clientUri(uri));
        node.ready().get();
        try (InputStream health = uri.resolve("/health").toURL().openStream()) {
            assertThat(new String(health.readAllBytes(), UTF_8)).contains("\"health\":\"true\"");
        }
        assertThatThrownBy(node("a")::start).hasMessageContaining("in use by another");
        assertThatThrownBy(node("b").clientUri(uri)::start).hasMessageContaining("address already in use");
        assertThatThrownBy(node("b").cluster(" x = http://127.0.0.1:1,\r\n y=http://127.0.0.1:2\n")::start)
                .hasMessageContaining("not among those of the cluster: [x, y]");
        assertThatThrownBy(EtcdNode.builder()::start).hasMessageContaining("dataDirectory()");
    }

    @Test
    void shouldAnswerAtOnceThatTheLeaderIsOutside() {
        Stream.of("a", "b").forEach(this::peer);
        EtcdNode leader = start(node("a").cluster(peers));
        try (var etcd = EmbeddedEtcd.builder()
                .option("name", "b")
                .option("election-timeout", "50000")
                .option("initial-election-tick-advance", "false")
                .option("initial-cluster", "a=" + peer("a") + ",b=" + peer("b"))
                .option("listen-peer-urls", peer("b").toString())
                .option("initial-advertise-peer-urls", peer("b").toString())
                .start()) {
            await().until(leader::isLeader);
            assertThatThrownBy(etcd::leader).hasMessageContaining("not a member of this EmbeddedEtcd");
            assertThat(etcd.followers()).isEqualTo(etcd.members());
            etcd.clock().advance(Duration.ofSeconds(1));
        }
    }

    @Test
    void shouldListenOnAllAddressesForAHostName() {
        var flags = Map.of("name", "a", "advertise-client-urls", "http://a.invalid:2379,http://127.0.0.1:2479");
        assertThat(EtcdUrl.texts(NodeSettings.config(flags, directory, 64 << 20).listenClientUrls()))
                .containsExactlyInAnyOrder("http://0.0.0.0:2379", "http://127.0.0.1:2479");
    }
}
