package dev.cairn.it.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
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
import org.awaitility.core.ConditionFactory;

/**
 * The members of one cluster, each a {@link ServerProcess}. They are numbered from 0 and named {@code m0}, {@code m1}
 * and so on. Each may run another program. Confined to the test's thread.
 */
public final class ProcessCluster implements AutoCloseable {
    /** Allows for slow machines that run several builds at the same time. */
    public static final Duration LIMIT = Duration.ofSeconds(60);
    /** The time for which members must have been connected before the strict check permits the next change. */
    private static final Duration HEALTHY = Duration.ofSeconds(30);

    private final Path directory;
    private final Consumer<ServerProcess> setup;
    private final List<ServerProcess> members = new ArrayList<>();
    private final Map<Integer, StubClient> clients = new HashMap<>();

    private ProcessCluster(Path directory, Consumer<ServerProcess> setup) {
        this.directory = directory;
        this.setup = setup;
    }

    /** Starts a member of each of these programs; returns when all are ready. */
    public static ProcessCluster bootstrap(Path directory, Path... servers) {
        return bootstrap(directory, List.of(), servers);
    }

    /** Like {@link #bootstrap(Path, Path...)}, with additional flags for these members. */
    public static ProcessCluster bootstrap(Path directory, List<String> flags, Path... servers) {
        return unstarted(directory, flags, servers).startAll();
    }

    /**
     * Like {@link #bootstrap(Path, List, Path...)}, with further settings for each process, also for those that are
     * prepared later: for example {@code ServerProcess::withFailPoints} or {@link PeerTlsMode#FILES}.
     */
    public static ProcessCluster bootstrap(
            Path directory, List<String> flags, Consumer<ServerProcess> setup, Path... servers) {
        return unstarted(directory, flags, setup, servers).startAll();
    }

    /** A cluster without members, for a test that {@linkplain #prepare prepares} and configures each one itself. */
    public static ProcessCluster empty(Path directory) {
        return unstarted(directory, List.of());
    }

    /** A cluster whose members have their ports and flags, but do not run yet. */
    public static ProcessCluster unstarted(Path directory, List<String> flags, Path... servers) {
        return unstarted(directory, flags, member -> {}, servers);
    }

    public static ProcessCluster unstarted(
            Path directory, List<String> flags, Consumer<ServerProcess> setup, Path... servers) {
        ProcessCluster cluster = new ProcessCluster(directory, setup);
        List.of(servers).forEach(cluster::prepare);
        for (int i = 0; i < servers.length; i++) {
            cluster.member(i).withFlags(cluster.flags(i, "new", flags.toArray(String[]::new)));
        }
        return cluster;
    }

    /** Starts a cluster from a snapshot, which this {@code etcdutl} restores for each member. */
    public static ProcessCluster restore(
            Path directory,
            List<String> flags,
            Path snapshot,
            Function<String[], Command.Result> tool,
            Path... servers) {
        return restored(directory, flags, snapshot, tool, servers).startAll();
    }

    /** As {@link #restore}, but starts no member. */
    public static ProcessCluster restored(
            Path directory,
            List<String> flags,
            Path snapshot,
            Function<String[], Command.Result> tool,
            Path... servers) {
        ProcessCluster cluster = unstarted(directory, flags, servers);
        for (int i = 0; i < servers.length; i++) {
            ServerProcess member = cluster.member(i);
            String[] arguments = {
                "snapshot",
                "restore",
                snapshot.toString(),
                "--name=m" + i,
                "--data-dir=" + member.dataDirectory(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                cluster.initialCluster()
            };
            tool.apply(arguments).success();
        }
        return cluster;
    }

    private ProcessCluster startAll() {
        try {
            Parallel.forEach(members, ServerProcess::start);
        } catch (RuntimeException | AssertionError e) {
            close();
            throw e;
        }
        return this;
    }

    /** The client addresses of the members. */
    public List<String> targets() {
        return members.stream().map(ServerProcess::target).toList();
    }

    /** Prepares another process with reserved ports, without starting it; returns its number. */
    public int prepare(Path server) {
        ServerProcess member = ServerProcess.prepare(server, directory.resolve("m" + members.size()))
                .reserve();
        setup.accept(member);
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

    /** Adds a voter through the first member, and starts it; returns its number. */
    public int addVoter(Path server, String... flags) {
        return add(server, false, flags);
    }

    /** Adds a learner through the first member, and starts it; returns its number. */
    public int addLearner(Path server, String... flags) {
        return add(server, true, flags);
    }

    private int add(Path server, boolean learner, String... more) {
        int number = prepare(server);
        String url = member(number).peerUrl();
        changeUntilDone("member", "add", "m" + number, "--learner=" + learner, "--peer-urls=" + url);
        member(number).withFlags(flags(number, "existing", more)).start();
        return number;
    }

    /** Stops a member in an orderly way, and starts another program with its data, ports and flags. */
    public void restartAs(int member, Path server) {
        assertThat(member(member).terminate(LIMIT))
                .as("the exit code of m%d", member)
                .isIn(0, 143);
        member(member).withProgram(server).start();
    }

    public List<ServerProcess> members() {
        return List.copyOf(members);
    }

    public ServerProcess member(int member) {
        return members.get(member);
    }

    public int size() {
        return members.size();
    }

    /** The {@linkplain StubClient#retrying retrying} client of a member, which is closed with the cluster. */
    public StubClient client(int member) {
        return clients.computeIfAbsent(member, number -> StubClient.retrying(members.get(number)));
    }

    /** Runs etcdctl against one member. */
    public Command.Result ctl(int member, String... arguments) {
        return member(member).ctl(arguments);
    }

    /** Runs etcdctl against one member until it succeeds; returns its output. */
    public String ctlUntilDone(int member, String... arguments) {
        return poll("etcdctl " + String.join(" ", arguments) + " at m" + member)
                .pollInterval(Duration.ofMillis(200))
                .until(() -> ctl(member, arguments), result -> result.exit() == 0)
                .out();
    }

    /**
     * Changes the membership through the first member. The strict check may reject the change until all members have
     * been connected for some time, so it is retried; the change is made only once.
     */
    public void changeUntilDone(String... arguments) {
        changeUntilDone(0, arguments);
    }

    /** Like {@link #changeUntilDone(String...)}, through this member. */
    public void changeUntilDone(int asked, String... arguments) {
        poll("etcdctl " + String.join(" ", arguments))
                .atMost(HEALTHY.plus(LIMIT))
                .pollInterval(Duration.ofMillis(500))
                .until(() -> {
                    Command.Result result = ctl(asked, arguments);
                    return result.exit() == 0
                            || result.err().contains("Peer URLs already exists")
                            || result.err().contains("member not found");
                });
    }

    /** The status that a running member reports. */
    public JsonObject status(int member) {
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
        poll("a leader").until(() -> {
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
    public void signal(int member, String name) {
        members.get(member).signal(name);
    }

    /** Makes this member the leader, whichever member leads now. */
    public void makeLeader(int member) {
        long id = client(member).status().getHeader().getMemberId();
        poll("leadership of m" + member).until(() -> {
            int leader = awaitLeader();
            if (leader != member) {
                moveLeader(leader, id);
            }
            return awaitLeader() == member;
        });
    }

    private void moveLeader(int leader, long target) {
        try {
            client(leader)
                    .withDeadline(Duration.ofSeconds(10))
                    .maintenance()
                    .moveLeader(
                            MoveLeaderRequest.newBuilder().setTargetID(target).build());
        } catch (StatusRuntimeException e) {
            // There is already another leader, or the transfer timed out: the caller checks the status and retries.
            client(leader).connection().resetConnectBackoff();
        }
    }

    /**
     * Grants a lease of two seconds through one member, and puts a key on it through another. Returns the lease. If it
     * expires in between, as on a busy machine, another one is granted.
     */
    public long putOnBriefLease(int granting, int putting, String key) {
        return poll("a key on a brief lease")
                .ignoreExceptionsMatching(e -> Status.fromThrowable(e).getCode() == Status.Code.NOT_FOUND)
                .until(
                        () -> {
                            long lease = client(granting).grant(2);
                            client(putting).put(key, "v", lease);
                            return lease;
                        },
                        lease -> true);
    }

    /** Waits until the digests of all running members are equal. */
    public void awaitEqualStores() {
        poll("equal stores").untilAsserted(() -> {
            List<String> hashes = new ArrayList<>();
            for (int i : running()) {
                HashKVResponse hash = client(i).hashKv(0);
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
    public List<String> values(int member, String prefix) {
        return ctlUntilDone(member, "get", "--prefix", prefix, "--print-value-only")
                .lines()
                .toList();
    }

    @Override
    public void close() {
        clients.values().forEach(StubClient::close);
        members.forEach(ServerProcess::close);
    }

    /** A wait that checks at once, and then ten times a second, for up to {@link #LIMIT}. */
    public static ConditionFactory poll(String what) {
        return await(what).atMost(LIMIT).pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(100));
    }
}
