package dev.cairn.it.heavy;

import com.google.common.base.Ascii;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.it.proxy.ProxyProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The members and proxies of a load, all of Cairn or all of etcd. Each member has a plain port and one with mutual TLS.
 * The memory limit is declared and measured, but not enforced, so that no control group is needed. Confined to one
 * thread.
 */
final class Servers implements Closeable {
    private static final int LEADER = 0;
    private static final int FOLLOWER = 1;
    private static final int ABSENT = 2;

    private final Path program;
    private final Load load;
    private final Path directory;
    private final Map<String, String> variables;
    private final ProcessCluster cluster;
    private final List<Integer> tlsPorts = new ArrayList<>();
    private final List<ServerProcess> members = new ArrayList<>();
    private final Map<Load.Route, ProxyProcess> proxies = new HashMap<>();
    private final PeakMemory memory = new PeakMemory();

    Servers(Path program, Load load, Path directory) {
        this.program = program;
        this.load = load;
        this.directory = directory;
        variables = Map.of(
                "CAIRN_JAVA_OPTS",
                "-XX:MaxRAM=" + load.memoryMib() + "m " + load.cores().javaOption(),
                "GOMAXPROCS",
                Integer.toString(load.cores().count()));
        cluster = ProcessCluster.empty(directory);
    }

    /** Starts the members. If the load has one that catches up, it is stopped again. */
    void start() throws IOException {
        Authority authority = new Authority("heavy");
        authority.write(file("ca.crt"));
        Authority.write(authority.server("EC", "127.0.0.1"), file("server.crt"), file("server.key"));
        // A proxy refuses to present a certificate with a common name.
        Authority.write(authority.nameless(), file("client.crt"), file("client.key"));
        int[] all = IntStream.range(0, load.catchesUp() ? 3 : 1)
                .map(i -> cluster.prepare(program))
                .toArray();
        IntStream.of(all).forEach(this::configure);
        cluster.start(all);
        follow(LEADER);
        if (load.catchesUp()) {
            follow(FOLLOWER);
            cluster.makeLeader(LEADER);
            cluster.member(ABSENT).kill();
        }
    }

    private void configure(int number) {
        ServerProcess member = cluster.member(number);
        tlsPorts.add(Ports.next());
        List<String> flags = new ArrayList<>(listenerTls());
        flags.add("--listen-client-urls=" + member.clientUrl() + ",https://127.0.0.1:" + tlsPorts.get(number));
        flags.add("--quota-backend-bytes=" + load.quotaBytes());
        // All servers and clients share the cores of one machine, which must not cause an election.
        flags.add("--election-timeout=5000");
        if (!program.equals(Programs.ours())) {
            // If a TLS port of etcd also serves HTTP, long responses starve the renewals on the same connection.
            flags.add("--listen-client-http-urls=http://127.0.0.1:" + Ports.next());
        }
        member.withVariables(variables).withFlags(cluster.flags(number, "new", flags.toArray(String[]::new)));
    }

    private void follow(int number) {
        members.add(cluster.member(number));
        memory.follow(memberName(number), cluster.member(number).pid());
    }

    /** Starts the absent member, and waits until it is ready. */
    void startAbsentMember(Duration limit) {
        ServerProcess member = cluster.member(ABSENT);
        long formerPid = member.pid();
        Thread starting = member.startInBackground(limit);
        // A member catches up before it is ready, so the samples must begin earlier.
        member.await("a new process", limit, () -> member.pid() != formerPid);
        follow(ABSENT);
        Uninterruptibles.joinUninterruptibly(starting);
    }

    /** Returns the port of a route. Starts its proxy at the first use. */
    int port(Load.Route route) {
        return route.proxied()
                ? proxies.computeIfAbsent(route, this::startProxy).port()
                : memberPort(route);
    }

    private int memberPort(Load.Route route) {
        int number = route.toFollower() ? FOLLOWER : LEADER;
        return route.tls() ? tlsPorts.get(number) : cluster.member(number).clientPort();
    }

    private ProxyProcess startProxy(Load.Route route) {
        List<String> flags =
                new ArrayList<>(List.of("--endpoints=127.0.0.1:" + memberPort(route), "--advertise-client-url="));
        if (route.tls()) {
            flags.addAll(listenerTls());
            flags.addAll(List.of(
                    "--cacert=" + file("ca.crt"), "--cert=" + file("client.crt"), "--key=" + file("client.key")));
        }
        ProxyProcess proxy = ProxyProcess.start(
                program, "grpc-proxy", directory, Ports.next(), variables, flags.toArray(String[]::new));
        memory.follow(proxyName(route), proxy.handle().pid());
        return proxy;
    }

    private List<String> listenerTls() {
        return List.of(
                "--cert-file=" + file("server.crt"),
                "--key-file=" + file("server.key"),
                "--trusted-ca-file=" + file("ca.crt"));
    }

    private Path file(String name) {
        return directory.resolve(name);
    }

    ServerProcess leader() {
        return cluster.member(LEADER);
    }

    /** The names under which {@link #peaksMib} has the processes that receive the calls of a route. */
    static List<String> namesOn(Load.Route route) {
        String member = memberName(route.toFollower() ? FOLLOWER : LEADER);
        return route.proxied() ? List.of(member, proxyName(route)) : List.of(member);
    }

    private static String memberName(int number) {
        return "m" + number;
    }

    private static String proxyName(Load.Route route) {
        return (route.tls() ? "tls-" : "") + "proxy-of-" + memberName(route.toFollower() ? FOLLOWER : LEADER);
    }

    Map<String, Integer> peaksMib() {
        return memory.peaksMib();
    }

    /** Reads the logs, because an alarm may have ended by itself. */
    boolean hasRaisedAlarm() {
        return members.stream().anyMatch(member -> member.log().contains("alarm raised"));
    }

    /** What the members have seen that bears on a lost lease: their counters, and their log lines about it. */
    String leaseEvidence() {
        Pattern series = Pattern.compile("^etcd_(debugging_(server_)?lease_(expired|renewed)|server_leader_changes).*");
        Pattern lines =
                Pattern.compile("expiry of leases|no progress|too much memory|dropping responses|elected leader");
        return members.stream()
                .filter(ServerProcess::isRunning)
                .flatMap(member -> Stream.of(
                        member.page("/metrics").lines().filter(series.asMatchPredicate()),
                        member.log().lines().filter(lines.asPredicate()).map(line -> Ascii.truncate(line, 300, "..."))))
                .flatMap(Function.identity())
                .collect(Collectors.joining("\n", "\n", ""));
    }

    void checkRunning() {
        for (ServerProcess member : members) {
            if (!member.isRunning()) {
                throw new AssertionError("a member has ended\n" + member.logTail());
            }
        }
        for (ProxyProcess proxy : proxies.values()) {
            if (!proxy.handle().isAlive()) {
                throw new AssertionError("a proxy has ended\n" + proxy.log());
            }
        }
    }

    /** Waits until each member accepts a write that is not small and serves a read, and all have the same data. */
    void checkServing() {
        for (int number = 0; number < members.size(); number++) {
            cluster.ctlUntilDone(number, "put", "/afterwards", "v".repeat(100_000));
            cluster.ctlUntilDone(number, "get", "/afterwards");
        }
        if (load.catchesUp()) {
            cluster.awaitEqualStores();
        }
    }

    @Override
    public void close() {
        memory.close();
        proxies.values().forEach(ProxyProcess::close);
        cluster.close();
    }
}
