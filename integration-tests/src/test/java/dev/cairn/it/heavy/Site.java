package dev.cairn.it.heavy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.heavy.Case.Ending;
import dev.cairn.it.heavy.Case.Stage;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.it.proxy.ProxyProcess;
import dev.cairn.testing.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import java.util.regex.Pattern;

/**
 * Plays rounds on two voters with small heaps, each with a proxy. A voter has no quorum while the other one is
 * suspended, and keeps its role meanwhile, because the election timeout is long. Confined to one thread.
 */
final class Site implements AutoCloseable {
    private static final int HEAP_MIB = 96;
    private static final Map<String, String> VARIABLES = Map.of("CAIRN_JAVA_OPTS", "-Xmx" + HEAP_MIB + "m");
    private static final List<String> FLAGS = List.of(
            "--enable-pprof",
            "--auto-tls",
            "--election-timeout=5000",
            "--bcrypt-cost=4",
            // The rounds write gigabytes, so old segments of the log must be deleted early.
            "--snapshot-count=500",
            "--snapshot-catchup-entries=100",
            "--unsafe-no-fsync");

    /** Exceeds the timeout of a request, which is 5 s and two election timeouts. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static final Pattern FAULT =
            Pattern.compile("OutOfMemoryError|LEAK:|\\wException|\"stacktrace\"|\"level\":\"(panic|fatal)\"");
    private static final int LEADER = 0;
    private static final int FOLLOWER = 1;
    private static final List<Integer> MEMBERS = List.of(LEADER, FOLLOWER);

    /**
     * These are called before the idle state is recorded. They show that the clients speak each interface, and they
     * open the connections that a proxy keeps for calls, watches and renewals.
     */
    private static final String FIRST_CALLS = "v2/set|.*/Status|.*Watch/Watch|.*/LeaseKeepAlive";

    private final Path directory;
    private final ProcessCluster cluster;
    private final StubClient client;
    private final StoredKeys keys;
    private final List<Integer> tlsPorts = List.of(Ports.next(), Ports.next());
    private final List<ProxyProcess> proxies = new ArrayList<>();
    private final List<MemoryCheck> ofMembers = new ArrayList<>();
    private final List<MemoryCheck> ofProxies = new ArrayList<>();

    Site(Path directory) {
        this.directory = directory;
        cluster = ProcessCluster.empty(directory);
        MEMBERS.forEach(number -> cluster.prepare(Programs.ours()));
        client = StubClient.of(cluster.member(LEADER)).withDeadline(LIMIT);
        keys = new StoredKeys(client);
    }

    /** Starts the processes, stores the data, and records the idle state. */
    void start(List<Rpc> table) {
        for (int number : MEMBERS) {
            ServerProcess member = cluster.member(number);
            List<String> flags = new ArrayList<>(FLAGS);
            flags.add("--listen-client-urls=" + member.clientUrl() + ",https://127.0.0.1:" + tlsPorts.get(number));
            member.withVariables(VARIABLES).withFlags(cluster.flags(number, "new", flags.toArray(String[]::new)));
        }
        cluster.start(LEADER, FOLLOWER);
        cluster.makeLeader(LEADER);
        keys.restore();
        for (int number : MEMBERS) {
            ServerProcess member = cluster.member(number);
            String[] flags = {"--endpoints=" + member.target(), "--advertise-client-url=", "--enable-pprof"};
            proxies.add(ProxyProcess.start(Programs.ours(), "grpc-proxy", directory, Ports.next(), VARIABLES, flags));
            table.stream().filter(rpc -> rpc.name().matches(FIRST_CALLS)).forEach(rpc -> callPolitely(number, rpc));
            String url = "http://127.0.0.1:" + proxies.get(number).port();
            ofProxies.add(new MemoryCheck(
                    "proxy" + number, path -> Http.request(member, "GET", url + path, ""), "/proxy/metrics"));
        }
        for (int number : MEMBERS) {
            ofMembers.add(new MemoryCheck("m" + number, cluster.member(number)::page, "/metrics"));
        }
    }

    private void callPolitely(int number, Rpc rpc) {
        var round = new Round(rpc, number == LEADER, true, List.of(new Case(Ending.COMPLETED, Stage.MID_RESPONSE)), 1);
        try (Crowd crowd = new Crowd(round, port(number, rpc.api()), keys, new Random(0))) {
            crowd.advanceTo(Stage.MID_RESPONSE);
            crowd.complete(LIMIT);
            if (!rpc.streams()) {
                assertThat(crowd.statuses().keySet()).as("%s", round).isSubsetOf("0", "200", "201");
            }
        }
    }

    private int port(int number, Api api) {
        if (api == Api.GRPC_PROXY) {
            return proxies.get(number).port();
        }
        return api.usesTls() ? tlsPorts.get(number) : cluster.member(number).clientPort();
    }

    /** Plays a round and returns its figures. After a failure, the site is of no further use. */
    String play(Round round, Random random) {
        try {
            return playAndMeasure(round, random);
        } finally {
            // An end or a logged fault is the cause of any other failure, and replaces it.
            checkProcesses();
        }
    }

    private String playAndMeasure(Round round, Random random) {
        int number = round.atLeader() ? LEADER : FOLLOWER;
        ServerProcess other = cluster.member(round.atLeader() ? FOLLOWER : LEADER);
        boolean proxied = round.rpc().api() == Api.GRPC_PROXY;
        StringJoiner figures = new StringJoiner("; ");
        cluster.makeLeader(LEADER);
        keys.restore();
        keys.overwriteAndCompact(random.nextInt(StoredKeys.LONG_VALUES));
        putV2Values(round);
        try (Crowd crowd = new Crowd(round, port(number, round.rpc().api()), keys, random)) {
            // Most responses need a quorum to begin.
            crowd.advanceTo(Stage.MID_RESPONSE);
            keys.overwriteAndCompact(random.nextInt(StoredKeys.LONG_VALUES));
            if (round.rpc().streams()) {
                putV2Values(round);
            }
            if (!round.hasQuorum()) {
                other.signal("STOP");
            }
            crowd.advanceTo(Stage.MID_REQUEST, Stage.AFTER_REQUEST);
            figures.add(ofMembers.get(number).checkHeap("held"));
            if (proxied) {
                figures.add(ofProxies.get(number).checkHeap("held"));
            }
            crowd.abandon();
            figures.add(ofMembers.get(number).checkHeap("abandoned"));
            if (!round.hasQuorum()) {
                other.signal("CONT");
            }
            crowd.complete(LIMIT);
            figures.add(crowd.toString());
            if (round.rpc().api().isGrpc()) {
                // Clients of gRPC keep their connections, so the end of a call must suffice.
                ofMembers.get(number).awaitCallsReleased(LIMIT);
            }
        }
        for (MemoryCheck check :
                proxied ? List.of(ofMembers.get(0), ofMembers.get(1), ofProxies.get(number)) : ofMembers) {
            check.awaitCallsReleased(LIMIT);
            check.awaitConnectionsReleased(LIMIT);
        }
        if (proxied) {
            figures.add(ofProxies.get(number).checkHeap("afterwards"));
        }
        checkServing(port(number, proxied ? Api.GRPC_PROXY : Api.GRPC));
        return figures.toString();
    }

    private void putV2Values(Round round) {
        for (int i = 0; round.rpc().service().equals("v2") && i < StoredKeys.LONG_VALUES; i++) {
            Connection connection =
                    new Connection(Api.V2_HTTP1, cluster.member(LEADER).clientPort(), 0);
            var put = new Rpc.Request("PUT", StoredKeys.V2_DIRECTORY + "/" + i, Arguments.LONG_FORM, false);
            Exchange exchange = new Exchange(connection, Api.V2_HTTP1, put, Stage.AFTER_REQUEST, null);
            exchange.complete();
            cluster.member(LEADER).await("a v2 write", LIMIT, exchange::hasEnded);
            connection.close();
            assertThat(exchange.status()).as("status of a v2 write").startsWith("20");
        }
    }

    private static void checkServing(int port) {
        try (StubClient polite = StubClient.of("127.0.0.1:" + port).withDeadline(LIMIT)) {
            new StoredKeys(polite).writeAndRead();
        }
    }

    private void checkProcesses() {
        for (int number : MEMBERS) {
            checkProcess(
                    "m" + number,
                    cluster.member(number).isRunning(),
                    cluster.member(number).log());
            checkProcess(
                    "proxy" + number,
                    proxies.get(number).handle().isAlive(),
                    proxies.get(number).log());
        }
    }

    private static void checkProcess(String name, boolean runs, String log) {
        assertThat(log.lines().filter(FAULT.asPredicate()).limit(3))
                .as("faults in the log of %s", name)
                .isEmpty();
        assertThat(runs).as("%s runs", name).isTrue();
    }

    @Override
    public void close() {
        client.close();
        proxies.forEach(ProxyProcess::close);
        cluster.close();
    }
}
