package dev.cairn.it.past;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MemberUpdateRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.EntrySink;
import dev.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** A cluster of real processes, and what operators do to one over the years. Each step leaves all members running. */
final class OldCluster implements AutoCloseable {
    /** A value of {@code --snapshot-count} that a test never reaches. */
    static final int NO_SNAPSHOTS = 100_000;

    /** A machine that runs a member, or has run one. */
    static final class Node {
        final String name;
        final ServerProcess process;
        boolean learner;

        private Node(String name, ServerProcess process) {
            this.name = name;
            this.process = process;
        }
    }

    private final Path directory;
    private final Random random;
    private final ProcessCluster processes;
    private final List<Node> machines = new ArrayList<>();
    private final List<Node> nodes = new ArrayList<>();
    private Release release;
    private int snapshotCount = NO_SNAPSHOTS;
    private String token = "first";
    private int files;

    OldCluster(Path directory, Release release, Random random) {
        this.directory = directory;
        this.processes = ProcessCluster.empty(directory);
        this.release = release;
        this.random = random;
    }

    Release release() {
        return release;
    }

    List<Node> nodes() {
        return List.copyOf(nodes);
    }

    List<Node> voters() {
        return nodes.stream().filter(node -> !node.learner).toList();
    }

    /** A voter that runs. */
    ServerProcess endpoint() {
        return voters().stream()
                .map(node -> node.process)
                .filter(ServerProcess::isRunning)
                .findFirst()
                .orElseThrow();
    }

    Writes writes() {
        return new Writes(endpoint(), random);
    }

    /** Applies from the next start of each member. */
    void snapshotEvery(int entries) {
        snapshotCount = entries;
    }

    void bootstrap(int size) {
        use(size);
        start(nodes, "--initial-cluster-state=new");
        awaitVersion();
    }

    /** Takes the first machines, so that a restore with the first token brings their first IDs back. */
    private void use(int size) {
        while (machines.size() < size) {
            newMachine();
        }
        nodes.clear();
        nodes.addAll(machines.subList(0, size));
    }

    private Node newMachine() {
        int number = processes.prepare(release.server());
        Node node = new Node("m" + number, processes.member(number));
        machines.add(node);
        return node;
    }

    void upgrade(Release next) {
        replacePrograms(next);
        // The version stays as it is while etcd waits for that of a former member.
        if (awaitEqualMembers().size() == nodes.size()) {
            awaitVersion();
        }
    }

    private void replacePrograms(Release next) {
        release = next;
        for (Node node : nodes) {
            node.process.terminate(Calls.LIMIT);
            node.process.withProgram(next.server());
            start(List.of(node));
        }
    }

    /** Notes that all members run this release now, and waits until the cluster has its version. */
    void awaitRelease(Release reached) {
        release = reached;
        awaitVersion();
    }

    void killAndRestart(List<Node> victims) {
        victims.forEach(node -> node.process.kill());
        start(victims);
    }

    /** These members take a Raft snapshot after a first restart, and start from it at a second. */
    void restartFromSnapshot(List<Node> which) {
        which.forEach(node -> node.process.kill());
        start(which, "--snapshot-count=1");
        // The first snapshot may lack the last entries, whose commit a killed etcd has not written yet.
        long committed = Calls.call(endpoint(), client -> client.status().getRaftIndex());
        for (Node node : which) {
            Calls.eventually(() -> {
                // The list of alarms goes through the log.
                Calls.call(endpoint(), Content::alarms);
                assertThat(newestSnapshot(node).index()).isGreaterThanOrEqualTo(committed);
            });
        }
        killAndRestart(which);
    }

    /** Adds a learner and starts it. */
    Node addLearner(String... flags) {
        Node node = newMachine();
        node.learner = true;
        propose(node.process.peerUrl(), true);
        awaitEqualMembers();
        nodes.add(node);
        start(List.of(node), flags);
        return node;
    }

    /** Proposes a member. The log gets the entry even if the cluster refuses it. */
    void propose(String peerUrl, boolean learner) {
        MemberAddRequest request = MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl)
                .setIsLearner(learner)
                .build();
        Calls.change(endpoint(), client -> client.cluster().memberAdd(request));
    }

    void promote(Node node) {
        long id = id(node);
        MemberPromoteRequest request =
                MemberPromoteRequest.newBuilder().setID(id).build();
        Calls.eventually(() -> {
            // Followers of old releases forward a promotion without its token.
            Calls.change(leader().process, client -> client.cluster().memberPromote(request));
            assertThat(members(endpoint())).anyMatch(member -> member.id() == id && !member.learner());
        });
        node.learner = false;
    }

    void remove(Node node) {
        long id = id(node);
        nodes.remove(node);
        lead(voters().get(0), node);
        remove(id);
        node.process.kill();
    }

    void remove(long id) {
        MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(id).build();
        Calls.change(endpoint(), client -> client.cluster().memberRemove(request));
    }

    /** Gives a voter other ports for peers and clients. The cluster must have a quorum without it. */
    void changeUrls(Node node) {
        node.process.terminate(Calls.LIMIT);
        node.process.reserve();
        publishPeerUrl(node);
        start(List.of(node));
    }

    void publishPeerUrl(Node node) {
        MemberUpdateRequest request = MemberUpdateRequest.newBuilder()
                .setID(id(node))
                .addPeerURLs(node.process.peerUrl())
                .build();
        Calls.change(endpoint(), client -> client.cluster().memberUpdate(request));
    }

    void forceNewCluster(Node survivor) {
        awaitEqualMembers();
        if (random.nextBoolean()) {
            survivor.process.terminate(Calls.LIMIT);
        }
        close();
        nodes.retainAll(List.of(survivor));
        start(nodes, "--force-new-cluster");
    }

    Path saveSnapshot() {
        ByteString content = Calls.call(endpoint(), client -> {
            List<ByteString> parts = new ArrayList<>();
            client.maintenance()
                    .snapshot(SnapshotRequest.getDefaultInstance())
                    .forEachRemaining(part -> parts.add(part.getBlob()));
            return ByteString.copyFrom(parts);
        });
        try {
            return Files.write(directory.resolve("snapshot-" + ++files), content.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces the cluster by one that this tool restores, and this server runs. */
    void restore(Path snapshot, Release tool, Release server, int size, boolean newToken) {
        close();
        release = server;
        token = newToken ? "token-" + ++files : token;
        use(size);
        for (Node node : nodes) {
            node.learner = false;
            node.process.withProgram(server.server());
            if (Files.exists(node.process.dataDirectory())) {
                node.process.withoutData();
            }
            List<String> command =
                    new ArrayList<>(List.of(tool.tool().toString(), "snapshot", "restore", snapshot.toString()));
            command.addAll(identity(node));
            if (tool == Release.CAIRN) {
                // A past is compared with its revisions, which etcd's tools keep by default.
                command.add("--bump-revision=0");
            }
            Command.run(command, Calls.LIMIT).success();
        }
        start(nodes);
        awaitVersion();
    }

    void start(List<Node> which, String... more) {
        Parallel.forEach(
                which, node -> node.process.withFlags(flags(node, more)).start());
    }

    String[] flags(Node node, String... more) {
        List<String> flags = new ArrayList<>(identity(node));
        flags.addAll(List.of(
                "--initial-cluster-state=existing",
                "--snapshot-count=" + snapshotCount,
                "--strict-reconfig-check=false",
                "--pre-vote",
                "--heartbeat-interval=50",
                "--election-timeout=500",
                "--bcrypt-cost=4"));
        flags.addAll(List.of(more));
        return flags.toArray(String[]::new);
    }

    private List<String> identity(Node node) {
        return List.of(
                "--name=" + node.name,
                "--data-dir=" + node.process.dataDirectory(),
                "--initial-advertise-peer-urls=" + node.process.peerUrl(),
                "--initial-cluster-token=" + token,
                nodes.stream()
                        .map(each -> each.name + "=" + each.process.peerUrl())
                        .collect(Collectors.joining(",", "--initial-cluster=", "")));
    }

    /** The members as this one sees them. The peer port has them on learners too. */
    static List<Member> members(ServerProcess server) {
        String page = Http.request(server, "GET", server.peerUrl() + "/members", "");
        assertThat(page).startsWith("200");
        List<Member> members = new ArrayList<>();
        for (JsonElement member :
                JsonParser.parseString(page.substring(page.indexOf('['))).getAsJsonArray()) {
            try {
                members.add(MemberFormat.decode(ByteString.copyFromUtf8(member.toString())));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return members;
    }

    /** Returns the members when all have applied every change, and agree on them. */
    List<Member> awaitEqualMembers() {
        Calls.call(endpoint(), Content::revision);
        Calls.eventually(() -> assertThat(nodes)
                .allSatisfy(
                        node -> assertThat(members(node.process)).as(node.name).isEqualTo(members(endpoint()))));
        return members(endpoint());
    }

    /** Reads the ID from the log, because the list of members may have a former member with the same URL. */
    static long id(Node node) {
        AtomicLong id = new AtomicLong();
        Calls.eventually(() -> {
            SnapshotMetadata start = newestSnapshot(node);
            try (WalReader log = WalReader.open(wal(node), start.index(), start.term())) {
                id.set(log.read(EntrySink.DISCARD).metadata().nodeId());
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        });
        return id.get();
    }

    /** The snapshot from which the member would start. The read may fail while the member writes its log. */
    private static SnapshotMetadata newestSnapshot(Node node) {
        try {
            return WalReader.newestSnapshot(wal(node)).orElseThrow();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static Path wal(Node node) {
        return node.process.dataDirectory().resolve("member/wal");
    }

    private Node leader() {
        return voters().stream().filter(OldCluster::leads).findAny().orElseThrow(() -> new AssertionError("no leader"));
    }

    private static boolean leads(Node node) {
        return node.process.page("/metrics").contains("\netcd_server_is_leader 1");
    }

    /** A leader that removes itself may end before the last other voter has learnt of the commit. */
    private static void lead(Node successor, Node leaving) {
        if (leads(leaving)) {
            MoveLeaderRequest request =
                    MoveLeaderRequest.newBuilder().setTargetID(id(successor)).build();
            Calls.change(leaving.process, client -> client.maintenance().moveLeader(request));
        }
    }

    private void awaitVersion() {
        Calls.eventually(() -> assertThat(nodes)
                .allSatisfy(node -> assertThat(node.process.page("/version"))
                        .contains("\"etcdcluster\":\"" + release.clusterVersion())));
    }

    @Override
    public void close() {
        processes.close();
    }
}
