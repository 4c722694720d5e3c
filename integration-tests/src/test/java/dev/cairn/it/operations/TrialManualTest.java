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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: "Try it beside your etcd" in {@code docs/operate/migration.md} prints what the page shows, and leaves etcd as
 * it was. Method: the test follows the page beside three members of the real etcd, with free loopback ports in place of
 * its addresses. SIGTERM stands in for Ctrl-C.
 */
@Tag("long")
@Tag("mixes")
@Timeout(600)
class TrialManualTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.\\d+:\\d+");

    /** The log is short, so that the replica gets a snapshot, as in a cluster that has run for a while. */
    private static final String START_ETCD = """
            exec '%1$s' --name=m%2$d --log-level=error --snapshot-count=5 --snapshot-catchup-entries=1 \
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

    @Test
    void shouldHaveEqualDataAndLeaveNoTrace() throws IOException {
        String members = startEtcd();
        TutorialPage page = new TutorialPage(
                onLoopback(Files.readString(Programs.repository().resolve("docs/operate/migration.md"))));

        run(page.commands("cat >trial.env"));
        Command replica = start("exec 2>&1\n" + page.commands("member add").replace("\netcd\n", "\nexec etcd\n"));
        servers.add(replica);
        TutorialPage.Output started = page.output();
        eventually(() -> started.check(replica.awaitLines(0, Duration.ZERO)));

        etcdctl("put later value");
        String compare = page.commands("hashkv");
        eventually(() -> assertThat(run(compare).lines()).hasSize(4));
        assertThat(run(compare).lines().map(line -> line.split(", ", -1)[1]).distinct())
                .hasSize(1);

        String cost = run(page.commands("/metrics"));
        page.output().check(cost);

        replica.stop(LIMIT);
        // The second terminal still has the variables of the comparison.
        String removed = run(compare.lines().findFirst().orElseThrow() + "\n" + page.commands("member remove"));
        page.output().check(removed);
        assertThat(page.isFinished()).isTrue();

        eventually(() -> assertThat(etcdctl("member list")).isEqualTo(members));
        assertThat(etcdctl("alarm list")).isEmpty();
        assertThat(directory.toFile().list()).containsExactlyInAnyOrder("m1.etcd", "m2.etcd", "m3.etcd");
    }

    /** Returns the list of members. */
    private String startEtcd() {
        for (int number = 1; number <= 3; number++) {
            servers.add(start(onLoopback(START_ETCD.formatted(Programs.real(), number))));
        }
        eventually(() -> assertThat(etcdctl("member list").lines()).hasSize(3).allMatch(m -> m.contains(" started,")));
        for (int write = 0; write < 12; write++) {
            etcdctl("put key" + write % 4 + " " + write);
        }
        etcdctl("compact 5");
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
