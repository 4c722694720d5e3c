package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.cairn.backup.archive.Target;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.it.backup.Backups;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.PeerTlsMode;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.RepairFormat;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: {@code etcdutl member seed} restores a backup if all members are empty, and at no other time. */
@Timeout(600)
class MemberSeedTest {
    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    void shouldRestoreAPointInTimeThatThePeerJoins() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ServerProcess first = prepare("m0").withPeerTls(PeerTlsMode.FILES.flags());
                ServerProcess second = prepare("m1").withPeerTls(PeerTlsMode.FILES.flags())) {
            List<String> flags = new ArrayList<>(PeerTlsMode.FILES.flags());
            flags.addAll(List.of("--auto-join", "--backup-dir=" + backups, "--backup-archive"));

            // Alone in its list, the first member bootstraps the cluster that is then lost.
            configure(first, "m0", flags, "--initial-cluster=m0=" + first.peerUrl());
            first.start();
            long lostId;
            long saved;
            try (StubClient client = StubClient.retrying(first)) {
                lostId = client.status().getHeader().getClusterId();
                // No state before the first full backup can be restored.
                new Backups(backups).awaitReached(new Target.AtRevision(client.put("key", "first")), first);
                saved = client.put("key", "saved");
                long later = client.put("key", "later");
                new Backups(backups).awaitReached(new Target.AtRevision(later), first);
            }
            first.terminate(LIMIT);
            first.withoutData();

            flags.add("--initial-cluster=m0=" + first.peerUrl() + ",m1=" + second.peerUrl());
            flags.add("--initial-cluster-state=existing");
            Map<String, String> ofFirst = configure(first, "m0", flags);
            Map<String, String> ofSecond = configure(second, "m1", flags);
            String source = backups.toString();
            assertRefused(seed(ofFirst, source, "--wait=0s"), "m1 (" + second.peerUrl() + ") has not answered");

            second.startInBackground(LIMIT.multipliedBy(8));
            Path empty = Files.createDirectory(directory.resolve("empty"));
            assertRefused(seed(ofFirst, empty.toString()), "has no full backup");
            // What a waiting server has written does not count as data.
            assertThat(seed(ofSecond, source).success()).contains("this member joins m0");
            long dated = RevisionBump.ofDate(Instant.now());
            assertThat(seed(ofFirst, source, "--to-revision=" + saved).success())
                    .contains("Restored revision " + saved, "as abandoned");
            assertThat(seed(ofFirst, "gone").success()).contains("has data");

            first.start();
            second.await("its promotion", LIMIT, () -> second.log().contains("join: finished"));
            try (StubClient client = StubClient.retrying(second)) {
                assertThat(client.values("key", "kez"))
                        .singleElement()
                        .asString()
                        .contains("saved");
                assertThat(client.revision()).isGreaterThanOrEqualTo(dated);
                assertThat(client.status().getHeader().getClusterId()).isNotEqualTo(lostId);
                new Backups(backups).awaitReached(new Target.AtRevision(client.put("key", "new")), first);
            }
            assertThat(Etcdutl.ours("backup", "verify", source).success()).contains("sound");
            assertThat(first.log()).doesNotContain("choose a branch");

            // The first member's volume is lost: its peer runs, and later only has the files of a removed member.
            ofFirst.put("ETCD_DATA_DIR", empty.toString());
            assertThat(seed(ofFirst, source).success()).contains("a peer runs a cluster");
            Etcdutl.ours("member", "trim", "--keep=m0=" + first.peerUrl(), "--endpoints=" + first.clientUrl())
                    .success();
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertRefused(seed(ofFirst, source, "--wait=0s"), "has belonged to one"));
            assertThat(empty.resolve("member")).doesNotExist();
        }
    }

    /** The arguments of a restore stay in a manifest, and the restored cluster then loses all its volumes too. */
    @Test
    @MostlyWaits
    void shouldNotDiscardTheRestoredClusterByRestoringTheSamePointAgain() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ServerProcess member = prepare("m0")) {
            Map<String, String> variables = configure(
                    member,
                    "m0",
                    List.of("--auto-join", "--backup-dir=" + backups, "--backup-archive"),
                    "--initial-cluster=m0=" + member.peerUrl());
            String point = "--to-revision=" + writeAndLoseVolume(member, backups, "old");
            String copy = directory.resolve("copy").toString();
            Command.run(List.of("cp", "-R", backups.toString(), copy), LIMIT).success();
            String source = backups.toString();
            String branch =
                    seed(variables, source, point).success().replaceFirst("(?s).*(--branch=\\p{XDigit}+).*", "$1");
            long newest = writeAndLoseVolume(member, backups, "new");

            assertRefused(seed(variables, source, point), "An abandoned branch may have this point");
            assertRefused(seed(variables, source, point, branch), "would discard");
            assertRefused(seed(variables, copy, point), "would discard");
            assertRefused(seed(variables, copy), "would discard");
            assertThat(seed(variables, source).success()).contains("Restored revision " + newest);

            writeAndLoseVolume(member, backups, "unwanted");
            Etcdutl.ours("backup", "choose", source, branch).success();
            assertThat(seed(variables, source, point, branch).success()).containsPattern("(?m)^Restored");
        }
    }

    /** Returns the revision of the write, which the backups have. */
    private static long writeAndLoseVolume(ServerProcess member, Path backups, String value) throws IOException {
        long revision;
        member.start();
        try (StubClient client = StubClient.retrying(member)) {
            revision = client.put("key", value);
            new Backups(backups).awaitReached(new Target.AtRevision(revision), member);
        }
        member.terminate(LIMIT);
        member.withoutData();
        return revision;
    }

    /** The peer is a stand-in, whose answers stop the command between writing the files and putting them in place. */
    @Test
    void shouldLeaveNoMemberBehindUntilASnapshotIsRestoredCompletely() throws IOException {
        String snapshot = directory.resolve("saved.db").toString();
        try (ServerProcess old = ServerProcess.start(real(), directory.resolve("old"))) {
            old.ctl("put", "key", "saved").success();
            old.ctl("snapshot", "save", snapshot).success();
        }
        try (ScriptedPeer peer = new ScriptedPeer();
                ServerProcess first = prepare("m0")) {
            Path data = first.dataDirectory();
            Path wal = directory.resolve("wal");
            Map<String, String> variables = configure(
                    first,
                    "m0",
                    List.of("--auto-join", "--wal-dir=" + wal),
                    "--initial-cluster=m0=" + first.peerUrl() + ",m1=" + peer.url);

            peer.answers.add(Presence.Kind.EMPTY);
            Command killed = start(variables, snapshot);
            await().atMost(LIMIT).until(() -> Files.exists(data.resolve("member/recover.tmp/member")));
            killed.kill();
            killed.await(LIMIT);
            assertThat(data.resolve("member").toFile().list()).containsOnly("lock", "recover.tmp");

            peer.answers.addAll(List.of(Presence.Kind.EMPTY, Presence.Kind.RUNS));
            assertThat(seed(variables, snapshot).success()).contains("a peer runs a cluster");
            assertThat(data.toFile().list()).containsExactly("member");
            assertThat(data.resolve("member").toFile().list()).containsExactly("lock");
            assertThat(wal).isEmptyDirectory();

            long dated = RevisionBump.ofDate(Instant.now());
            peer.answers.addAll(List.of(Presence.Kind.EMPTY, Presence.Kind.EMPTY));
            Map<String, String> crashing = new HashMap<>(variables);
            crashing.put("GOFAIL_FAILPOINTS", FailPoint.RECOVER_BEFORE_EXCHANGE.etcdName() + "=2*sleep(0)->panic");
            assertThat(seed(crashing, snapshot).exit()).isEqualTo(2);
            assertThat(first.tryStart(LIMIT)).as("a start on half of the files").isNotNull();
            assertThat(seed(variables, snapshot).success()).contains("has data");
            first.start();
            try (StubClient client = StubClient.retrying(first)) {
                assertThat(client.values("key", "kez"))
                        .singleElement()
                        .asString()
                        .contains("saved");
                assertThat(client.revision()).isGreaterThanOrEqualTo(dated);
            }
        }
    }

    /** Gives each of its answers once, and fails all other requests. */
    private static final class ScriptedPeer implements AutoCloseable {
        final Queue<Presence.Kind> answers = new ConcurrentLinkedQueue<>();
        final String url;
        private final HttpServer server;

        ScriptedPeer() throws IOException {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            url = "http://127.0.0.1:" + server.getAddress().getPort();
            server.createContext("/cairn/presence", exchange -> {
                try (exchange) {
                    Presence.Kind kind = answers.poll();
                    if (kind == null) {
                        exchange.sendResponseHeaders(503, -1);
                        return;
                    }
                    byte[] body = RepairFormat.encode(new Presence(kind, List.of(url), 0, List.of(), "", false));
                    exchange.sendResponseHeaders(200, body.length);
                    exchange.getResponseBody().write(body);
                }
            });
            server.start();
        }

        @Override
        public void close() {
            server.stop(0);
        }
    }

    private ServerProcess prepare(String name) {
        return ServerProcess.prepare(ours(), directory.resolve(name)).reserve();
    }

    /** Gives the server these flags, and returns the same settings as variables. */
    private static Map<String, String> configure(
            ServerProcess server, String name, List<String> shared, String... own) {
        List<String> flags = new ArrayList<>(shared);
        flags.addAll(List.of(own));
        flags.addAll(List.of(
                "--name=" + name,
                "--data-dir=" + server.dataDirectory(),
                "--listen-peer-urls=" + server.peerUrl(),
                "--initial-advertise-peer-urls=" + server.peerUrl()));
        server.withFlags(flags.toArray(String[]::new));
        Map<String, String> variables = new HashMap<>();
        for (String flag : flags) {
            String[] parts = flag.substring("--".length()).split("=", 2);
            variables.put(
                    "ETCD_" + parts[0].toUpperCase(Locale.ROOT).replace('-', '_'),
                    parts.length == 1 ? "true" : parts[1]);
        }
        return variables;
    }

    private Command start(Map<String, String> variables, String... arguments) {
        List<String> command =
                new ArrayList<>(List.of(ours().resolveSibling("etcdutl").toString(), "member", "seed"));
        command.addAll(List.of(arguments));
        return Command.start(command, variables, directory).input("");
    }

    private Command.Result seed(Map<String, String> variables, String... arguments) {
        return start(variables, arguments).await(LIMIT.multipliedBy(2));
    }

    private static void assertRefused(Command.Result result, String reason) {
        assertThat(result.err()).as("%s", result).contains(reason);
        assertThat(result.exit()).isOne();
    }
}
