package dev.cairn.it.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kubernetes.LoopbackNamespace;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the log contains the lines that operators' tools search for in etcd's log, with the same level and text.
 * Method: a cluster is started and stopped and goes through a change of leader, slow requests, compaction, snapshots, a
 * full store and membership changes. The expected lines were logged by etcd 3.7.1 in the same situations.
 */
@Timeout(180)
class LogMessagesTest {
    private static final Pattern LINE =
            Pattern.compile("\\{\"level\":\"([a-z]+)\".*?\"msg\":\"((?:[^\"\\\\]|\\\\.)*)\"");
    private static final Pattern IDS = Pattern.compile("\\b[0-9a-f]{14,16}\\b");
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static final List<String> START = List.of(
            "info Running: ",
            "info starting an etcd server",
            "info configuring peer listeners",
            "info configuring client listeners",
            "info enabled backend quota",
            "info starting local member",
            "info now serving peer/client/metrics",
            "info serving peer traffic",
            "info added member",
            "info added remote peer",
            "info established TCP streaming connection with remote peer",
            "info peer became active",
            "info initialized peer connections; fast-forwarding election ticks",
            "info ID became follower at term N",
            "info ID became pre-candidate at term N",
            "info ID became candidate at term N",
            "info ID became leader at term N",
            "info raft.node: ID elected leader ID at term N",
            "info setting up initial cluster version using vN API",
            "info set initial cluster version",
            "info enabled capabilities for version",
            "info published local member to cluster through raft",
            "info ready to serve client requests",
            "info serving client traffic insecurely; this is strongly discouraged!",
            "info notifying init daemon",
            "info successfully notified init daemon",
            "info Cairn is ready");

    private static final List<String> WORK = List.of(
            "warn apply request took too long",
            "warn request stats",
            "info finished scheduled compaction",
            "info triggering snapshot",
            "info saved snapshot to disk",
            "info starting defragment",
            "info defragmenting",
            "info finished defragmenting directory",
            "info finished defragment",
            "info sending database snapshot to client",
            "info sending database shaN checksum to client",
            "info successfully sent database snapshot to client",
            "warn message exceeded backend quota; raising alarm");

    private static final List<String> CHANGES = List.of(
            "warn lost TCP streaming connection with remote peer",
            "info raft.node: ID lost leader ID at term N",
            "info server has already been initialized",
            "info kvstore restored",
            "info recovered/added member from store",
            "info set cluster version from store",
            "info restarting local member",
            "info removed member",
            "info removed remote peer");

    private static final List<String> STOP = List.of(
            "info received signal; shutting down",
            "info closing etcd server",
            "info skipped leadership transfer; local server is not leader",
            "info leadership transfer starting",
            "info leadership transfer finished",
            "info stopping serving peer traffic",
            "info stopped serving peer traffic",
            "info closed etcd server");

    @TempDir
    Path directory;

    @Test
    void shouldLogEveryEventAsEtcdDoes() {
        List<String> flags = List.of(
                "--snapshot-count=20",
                "--quota-backend-bytes=" + (4 << 20),
                "--warning-apply-duration=1ns",
                "--warning-unary-request-duration=1ns");
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, flags, Programs.ours(), Programs.ours(), Programs.ours())) {
            awaitLines(cluster, START);

            for (int i = 0; i < 50; i++) {
                cluster.ctl(0, "put", "k" + i, "v").success();
            }
            cluster.ctl(0, "compact", "10").success();
            cluster.ctl(0, "defrag").success();
            cluster.ctl(0, "snapshot", "save", directory.resolve("backup.db").toString())
                    .success();
            fill(cluster);
            awaitLines(cluster, WORK);
            cluster.ctl(0, "del", "big", "--prefix").success();
            cluster.ctl(0, "alarm", "disarm");

            int leader = cluster.awaitLeader();
            cluster.member(leader).kill();
            int next = (leader + 1) % 3;
            cluster.ctlUntilDone(next, "put", "after", "v");
            cluster.member(leader).start();
            cluster.ctlUntilDone(leader, "get", "after");
            cluster.ctlUntilDone(next, "member", "remove", cluster.id(leader));
            assertThat(cluster.member(leader).awaitEnd(LIMIT))
                    .as("a removed member ends")
                    .isZero();
            awaitLines(cluster, CHANGES);

            int last = cluster.awaitLeader();
            int other = 3 - leader - last;
            cluster.member(last).terminate(LIMIT);
            cluster.member(other).terminate(LIMIT);
            awaitLines(cluster, STOP);
        }
    }

    @Test
    void shouldAnnounceListenersHealthAndADowngradeAsEtcdDoes() {
        String[] flags = {
            "--listen-client-http-urls=http://127.0.0.1:" + Ports.next(),
            "--listen-metrics-urls=http://127.0.0.1:" + Ports.next()
        };
        for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
            Path home = directory.resolve(program.equals(Programs.ours()) ? "ours" : "etcd");
            try (ServerProcess server = ServerProcess.start(program, home, flags)) {
                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThat(server.log())
                                .containsSubsequence(
                                        "ready to serve client requests",
                                        "\"grpc service status changed\",\"service\":\"\",\"status\":\"SERVING\"")
                                .containsOnlyOnce("\"SERVING\"")
                                .containsOnlyOnce("\"serving metrics\",\"address\":\"http://127.0.0.1:")
                                .containsOnlyOnce("\"traffic\":\"grpc\",\"address\":\"" + server.target())
                                .containsOnlyOnce("\"traffic\":\"http\"")
                                .doesNotContain("grpc+http", "ready to downgrade"));

                await().atMost(LIMIT)
                        .untilAsserted(
                                () -> server.ctl("downgrade", "enable", "3.6").success());
                await().atMost(LIMIT)
                        .untilAsserted(() -> assertThat(server.log())
                                .contains("\"The server is ready to downgrade\",\"target-version\":\"3.6.0\""));
            }
        }
    }

    @Test
    void shouldNotWarnOfAMachineWithoutHardwareAddresses() throws IOException {
        try (LoopbackNamespace namespace = LoopbackNamespace.create();
                ServerProcess server = ServerProcess.prepare(Programs.ours(), directory)
                        .through(namespace.command().toArray(String[]::new))) {
            List<String> tool = namespace.command(
                    Programs.ours().resolveSibling("etcdutl").toString(), "quota", "list", "--endpoints=127.0.0.1:1");
            assertThat(Command.run(tool, LIMIT).err()).startsWith("Error: 127.0.0.1:1");

            server.start();
            assertThat(server.log()).contains("ready to serve client requests").doesNotContain("hardware address");
        }
    }

    private static void fill(ProcessCluster cluster) {
        String value = "x".repeat(1_000_000);
        for (int i = 0; i < 20; i++) {
            Command.Result result = Command.start(List.of(
                            Programs.real("etcdctl").toString(),
                            "--endpoints=" + cluster.member(0).target(),
                            "put",
                            "big" + i))
                    .input(value)
                    .await(LIMIT);
            if (result.exit() != 0) {
                assertThat(result.err()).contains("database space exceeded");
                return;
            }
        }
        throw new AssertionError("the quota was never reached");
    }

    private static void awaitLines(ProcessCluster cluster, List<String> wanted) {
        await().atMost(LIMIT).untilAsserted(() -> assertThat(lines(cluster)).containsAll(wanted));
    }

    private static Set<String> lines(ProcessCluster cluster) {
        Set<String> lines = new TreeSet<>();
        for (int member = 0; member < 3; member++) {
            Matcher matcher = LINE.matcher(cluster.member(member).log());
            while (matcher.find()) {
                String message = IDS.matcher(matcher.group(2)).replaceAll("ID").replaceAll("\\d+", "N");
                lines.add(matcher.group(1) + " " + message);
            }
        }
        return lines;
    }
}
