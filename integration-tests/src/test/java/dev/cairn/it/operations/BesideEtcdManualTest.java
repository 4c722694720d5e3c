package dev.cairn.it.operations;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: {@code docs/operate/beside-etcd.md} prints what the page shows, and leads back to a cluster of etcd alone.
 * Method: the test follows the page beside three members of the real etcd, with free loopback ports in place of
 * its addresses. SIGTERM stands in for Ctrl-C.
 */
@Tag("long")
@Tag("mixes")
@Timeout(600)
class BesideEtcdManualTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.\\d+:\\d+");

    /** With a short log, the replica gets a snapshot, as in a cluster that has run for a while. 3.5 has no flag for it. */
    private static final String START_ETCD = """
            exec '%1$s' --name=m%2$d --data-dir=m%2$d.%3$s --log-level=error --snapshot-count=5 \
                --listen-client-urls=http://10.0.0.%2$d:2379 --advertise-client-urls=http://10.0.0.%2$d:2379 \
                --listen-peer-urls=http://10.0.0.%2$d:2380 --initial-advertise-peer-urls=http://10.0.0.%2$d:2380 \
                --initial-cluster=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Map<String, String> addresses = new HashMap<>();
    private final List<Command> servers = new ArrayList<>();

    @AfterEach
    void killServers() {
        servers.forEach(Command::kill);
        servers.forEach(server -> server.await(LIMIT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"v35", "v36", "latest"})
    void shouldBackUpEtcdAndLeaveNoTrace(String release) throws IOException {
        Path etcd = release.equals("latest") ? Programs.real() : Programs.earlier(release);
        String members = startEtcd(etcd, "etcd");
        for (int write = 0; write < 12; write++) {
            etcdctl("put key" + write % 4 + " " + write);
        }
        etcdctl("compact 5");
        TutorialPage page = new TutorialPage(
                onLoopback(Files.readString(Programs.repository().resolve("docs/operate/beside-etcd.md"))));

        run(page.commands("cat >replica.env"));
        String startReplica = "exec 2>&1\n" + page.commands("member add").replace("\nenv ", "\nexec env ");
        Command replica = start(startReplica);
        servers.add(replica);
        TutorialPage.Output started = page.output();
        eventually(() -> started.check(replica.awaitLines(0, Duration.ZERO)));

        etcdctl("put later value");
        String check = page.commands("hashkv");
        TutorialPage.Output checked = page.output();
        eventually(() -> checked.check(run(check)));
        assertThat(run(check)
                        .lines()
                        .limit(4)
                        .map(line -> line.split(", ", -1)[1])
                        .distinct())
                .hasSize(1);
        // The second terminal keeps its variables.
        String terminal = check.lines().findFirst().orElseThrow() + "\n";
        assertThat(run(terminal + "etcdutl top")).contains("(total)");
        refuseWrites();

        String time = Instant.now().toString();
        etcdctl("del key --prefix");
        assertThat(run(terminal + "etcdutl undo key --yes --to-time=" + time)).contains("4 written");
        eventually(() -> run(terminal + "etcdutl backup export backups check.db --to-revision=16"));

        etcdctl("put later spoilt");
        run("TIME=" + time + "\n" + page.commands("backup export"));
        String restore = "THEIRS=" + etcd.resolveSibling("etcdutl") + "\n" + page.commands("snapshot restore");

        replica.stop(LIMIT);
        Command again = start(startReplica);
        servers.add(again);
        eventually(() -> assertThat(again.awaitLines(0, Duration.ZERO)).contains("ready to serve client requests"));
        again.stop(LIMIT);
        String removed = run(terminal + page.commands("member remove"));
        page.output().check(removed);
        assertThat(page.isFinished()).isTrue();
        eventually(() -> assertThat(etcdctl("member list")).isEqualTo(members));
        assertThat(etcdctl("alarm list")).isEmpty();

        killServers();
        for (int number = 1; number <= 3; number++) {
            run(restore.replace("m1 ", "m" + number + " ")
                    .replace("m1.restored", "m" + number + ".restored")
                    .replace(
                            onLoopback("urls http://10.0.0.1:2380"),
                            onLoopback("urls http://10.0.0." + number + ":2380")));
        }
        startEtcd(etcd, "restored");
        assertThat(etcdctl("get later --print-value-only")).isEqualTo("value\n");
        etcdctl("put later again");
    }

    private void refuseWrites() {
        String onReplica = onLoopback("etcdctl --endpoints=10.0.0.4:2379 --command-timeout=2s ");
        assertThat(run(onReplica + "get later")).contains("value");
        for (String write :
                List.of("put a b", "del later", "lease grant 9", "compact 6", "user add u:p", "member remove 1")) {
            assertThat(start(onReplica + write).await(LIMIT).err()).as(write).contains("not supported for learner");
        }
        assertThat(run(onLoopback("curl -s -X PUT http://10.0.0.4:2379/v2/keys/a -d value=b")))
                .contains("404");
        assertThat(run(onLoopback("curl -s http://10.0.0.4:2379/v3/kv/put -d '{\"key\": \"YQ==\"}'")))
                .contains("learner");
    }

    /** Returns the list of members. */
    private String startEtcd(Path etcd, String suffix) {
        for (int number = 1; number <= 3; number++) {
            servers.add(
                    start(onLoopback(START_ETCD.formatted(etcd, number, suffix)).strip()
                            + (etcd.toString().contains("v35") ? "" : " --snapshot-catchup-entries=1")));
        }
        eventually(() -> assertThat(etcdctl("member list").lines()).hasSize(3).allMatch(m -> m.contains(" started,")));
        return etcdctl("member list");
    }

    private String etcdctl(String arguments) {
        return run(onLoopback("etcdctl --endpoints=10.0.0.1:2379 --command-timeout=30s " + arguments));
    }

    private String run(String commands) {
        return start(commands).await(LIMIT).success();
    }

    private Command start(String commands) {
        String path = Stream.of(Programs.ours(), Programs.real("etcdctl"))
                .map(program -> program.getParent() + ":")
                .collect(joining("", "", System.getenv("PATH")));
        return Command.start(List.of("sh", "-ec", commands), Map.of("PATH", path), directory)
                .input("");
    }

    private String onLoopback(String text) {
        return ADDRESS.matcher(text)
                .replaceAll(found -> addresses.computeIfAbsent(found.group(), _ -> "127.0.0.1:" + Ports.next()));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(LIMIT).pollInSameThread().untilAsserted(assertion);
    }
}
