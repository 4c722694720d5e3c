package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Network;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The members of one cluster, each a separate process. Confined to the test's thread. */
public final class Group implements AutoCloseable {
    /** Allows for slow machines that run several builds at the same time. */
    static final Duration LIMIT = Duration.ofSeconds(60);

    /** The time for which members must have been connected before the strict check permits the next change. */
    private static final Duration HEALTHY = Duration.ofSeconds(30);

    private final Path directory;
    private final PeerTls peerTls;
    private final @Nullable Network network;
    private final List<ServerProcess> members = new ArrayList<>();
    private final Map<Integer, Client> clients = new HashMap<>();

    private Group(Path directory, PeerTls peerTls, @Nullable Network network) {
        this.directory = directory;
        this.peerTls = peerTls;
        this.network = network;
    }

    /** Creates a cluster of the given servers; returns when all are ready. */
    static Group bootstrap(Path directory, Path... servers) {
        return bootstrap(directory, List.of(), servers);
    }

    /** A group whose members have their ports and flags, but do not run yet. */
    static Group unstarted(Path directory, List<String> more, Path... servers) {
        Group group = new Group(directory, PeerTls.NONE, null);
        for (Path server : servers) {
            group.prepare(server);
        }
        group.configureAsInitialMembers(more);
        return group;
    }

    /** Like {@link #bootstrap(Path, Path...)}, with additional flags for all members. */
    public static Group bootstrap(Path directory, List<String> more, Path... servers) {
        return bootstrap(directory, PeerTls.NONE, more, servers);
    }

    /** Like {@link #bootstrap(Path, List, Path...)}, with these TLS settings between members. */
    static Group bootstrap(Path directory, PeerTls peerTls, List<String> more, Path... servers) {
        return bootstrap(new Group(directory, peerTls, null), more, member -> {}, servers);
    }

    /** Like {@link #bootstrap(Path, List, Path...)}, with each member on its own simulated machine. */
    static Group bootstrap(Path directory, Network network, List<String> more, Path... servers) {
        return bootstrap(new Group(directory, PeerTls.NONE, network), more, member -> {}, servers);
    }

    /** Like {@link #bootstrap(Path, List, Path...)}, with controllable fail points in all members. */
    public static Group bootstrapWithFailPoints(Path directory, List<String> more, Path... servers) {
        return bootstrap(directory, more, ServerProcess::withFailPoints, servers);
    }

    /** Like {@link #bootstrap(Path, List, Path...)}, with further settings for the process of each member. */
    public static Group bootstrap(
            Path directory, List<String> more, Consumer<ServerProcess> prepared, Path... servers) {
        return bootstrap(new Group(directory, PeerTls.NONE, null), more, prepared, servers);
    }

    /**
     * Like {@link #bootstrap(Path, List, Path...)}, from a snapshot that this {@code etcdutl} restores for each member.
     */
    static Group restore(
            Path directory,
            List<String> more,
            Path snapshot,
            Function<String[], Command.Result> tool,
            Path... servers) {
        Group group = new Group(directory, PeerTls.NONE, null);
        for (Path server : servers) {
            group.prepare(server);
        }
        for (int i = 0; i < servers.length; i++) {
            ServerProcess member = group.member(i);
            tool.apply(new String[] {
                        "snapshot",
                        "restore",
                        snapshot.toString(),
                        "--name=m" + i,
                        "--data-dir=" + member.dataDirectory(),
                        "--initial-advertise-peer-urls=" + member.peerUrl(),
                        group.initialCluster()
                    })
                    .success();
        }
        return startAll(group, more);
    }

    private static Group bootstrap(Group group, List<String> more, Consumer<ServerProcess> prepared, Path... servers) {
        for (Path server : servers) {
            prepared.accept(group.member(group.prepare(server)));
        }
        return startAll(group, more);
    }

    private void configureAsInitialMembers(List<String> more) {
        for (int i = 0; i < size(); i++) {
            members.get(i).withFlags(flags(i, "new", more.toArray(String[]::new)));
        }
    }

    private static Group startAll(Group group, List<String> more) {
        group.configureAsInitialMembers(more);
        try {
            group.start(IntStream.range(0, group.size()).toArray());
        } catch (RuntimeException | AssertionError e) {
            group.close();
            throw e;
        }
        return group;
    }

    /** The client addresses of the members. */
    List<String> targets() {
        return members.stream().map(ServerProcess::target).toList();
    }

    /** Prepares another process with reserved ports, without starting it; returns its number. */
    public int prepare(Path server) {
        ServerProcess member = ServerProcess.prepare(server, directory.resolve("m" + members.size()))
                .withPeerTls(peerTls.flags())
                .reserve();
        if (network != null) {
            member.on(network, members.size());
        }
        members.add(member);
        return members.size() - 1;
    }

    /** The flags that describe the cluster to a member. */
    public String[] flags(int member, String state, String... more) {
        List<String> flags =
                new ArrayList<>(List.of("--name=m" + member, "--initial-cluster-state=" + state, initialCluster()));
        flags.addAll(List.of(more));
        return flags.toArray(String[]::new);
    }

    private String initialCluster() {
        return IntStream.range(0, members.size())
                .mapToObj(i -> "m" + i + "=" + members.get(i).peerUrl())
                .collect(Collectors.joining(",", "--initial-cluster=", ""));
    }

    /** Starts these members concurrently and waits until all are ready. */
    public void start(int... which) {
        Parallel.forEach(IntStream.of(which).mapToObj(members::get).toList(), ServerProcess::start);
    }

    public ServerProcess member(int member) {
        return members.get(member);
    }

    int size() {
        return members.size();
    }

    /** The client connection to a member. */
    Client client(int member) {
        return clients.computeIfAbsent(member, number -> new Client(members.get(number)));
    }

    /** Runs etcdctl against one member. */
    public Command.Result ctl(int member, String... arguments) {
        return Command.run(Command.etcdctl(members.get(member), arguments), LIMIT);
    }

    /** Runs etcdctl against one member until it succeeds; returns its output. */
    public String ctlUntilDone(int member, String... arguments) {
        Command.Result[] last = new Command.Result[1];
        await("etcdctl " + String.join(" ", arguments) + " at m" + member)
                .atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> {
                    last[0] = ctl(member, arguments);
                    return last[0].exit() == 0;
                });
        return last[0].out();
    }

    /**
     * Changes the membership through the first member. The strict check may reject the change until all members have
     * been connected for some time, so it is retried; the change is made only once.
     */
    public void changeUntilDone(String... arguments) {
        changeUntilDone(0, arguments);
    }

    /** Like {@link #changeUntilDone(String...)}, through this member. */
    void changeUntilDone(int asked, String... arguments) {
        await("etcdctl " + String.join(" ", arguments))
                .atMost(HEALTHY.plus(LIMIT))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> {
                    Command.Result result = ctl(asked, arguments);
                    return result.exit() == 0
                            || result.err().contains("Peer URLs already exists")
                            || result.err().contains("member not found");
                });
    }

    /** The status that a running member reports. */
    JsonObject status(int member) {
        JsonElement all = JsonParser.parseString(ctlUntilDone(member, "endpoint", "status", "--write-out=json"));
        return all.getAsJsonArray().get(0).getAsJsonObject().getAsJsonObject("Status");
    }

    public String id(int member) {
        return Long.toHexString(status(member)
                .getAsJsonObject("header")
                .get("member_id")
                .getAsBigInteger()
                .longValue());
    }

    /** Waits until the running members agree on a leader; returns its number. */
    public int awaitLeader() {
        int[] found = {-1};
        await("a leader")
                .atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    found[0] = -1;
                    long leader = 0;
                    for (int i : running()) {
                        StatusResponse status = client(i).status();
                        if (status.getLeader() == 0 || leader != 0 && leader != status.getLeader()) {
                            return false;
                        }
                        leader = status.getLeader();
                        if (leader == status.getHeader().getMemberId()) {
                            found[0] = i;
                        }
                    }
                    return found[0] >= 0;
                });
        return found[0];
    }

    /** Sends a signal to a member's process. */
    void signal(int member, String name) {
        members.get(member).signal(name);
    }

    /** Makes this member the leader, whichever member leads now. */
    public void makeLeader(int member) {
        long id = client(member).status().getHeader().getMemberId();
        await("leadership of m" + member)
                .atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .until(() -> {
                    int leader = awaitLeader();
                    if (leader != member) {
                        client(leader).moveLeader(id);
                    }
                    return awaitLeader() == member;
                });
    }

    /** Waits until the digests of all running members are equal. */
    public void awaitEqualStores() {
        await("equal stores")
                .atMost(LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> {
                    List<String> hashes = new ArrayList<>();
                    for (int i : running()) {
                        HashKVResponse hash = client(i).hashKv();
                        assertThat(hash.getHeader().getRevision()).isGreaterThan(1);
                        hashes.add(hash.getHash() + "@" + hash.getHashRevision() + "/"
                                + hash.getHeader().getRevision());
                    }
                    assertThat(hashes).hasSizeGreaterThan(1).containsOnly(hashes.get(0));
                });
    }

    private int[] running() {
        return IntStream.range(0, members.size())
                .filter(i -> members.get(i).isRunning())
                .toArray();
    }

    /** All values under a prefix, read through one member. */
    List<String> values(int member, String prefix) {
        return ctlUntilDone(member, "get", "--prefix", prefix, "--print-value-only")
                .lines()
                .toList();
    }

    @Override
    public void close() {
        clients.values().forEach(Client::close);
        members.forEach(ServerProcess::close);
    }

    public static Path ours() {
        return Programs.ours();
    }

    public static Path real() {
        return Programs.real("etcd");
    }
}
