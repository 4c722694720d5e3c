package dev.cairn.it.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the commands of {@code docs/start/tutorial.md} print what the page shows. Method: the test follows the page
 * block by block. It replaces the ports, on the page and in {@code bin/local-cluster}, and lengthens the timeouts for a
 * busy machine. SIGTERM stands in for Ctrl-C.
 */
@Timeout(900)
class TutorialTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Pattern PORT = Pattern.compile("\\b[123]?23(79|80)\\b");
    private static final Pattern EXPORT = Pattern.compile("(?m)^export (\\w+)=(.*)$");
    private static final Pattern CONSOLE = Pattern.compile("<(http://\\S+/console/)>");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Map<String, String> ports = new HashMap<>();
    private final Map<String, String> variables = new HashMap<>();
    private final List<Command> started = new ArrayList<>();
    private String text = "";
    private TutorialPage page = new TutorialPage("");

    @BeforeEach
    void install() throws IOException {
        text = withFreePorts(Files.readString(Programs.repository().resolve("docs/start/tutorial.md")));
        page = new TutorialPage(text);

        Path bin = Files.createDirectory(directory.resolve("bin"));
        for (Path program :
                List.of(Programs.ours(), Programs.ours().resolveSibling("etcdutl"), Programs.real("etcdctl"))) {
            writeScript(bin.resolve(program.getFileName()), "#!/bin/sh\nexec '" + program + "' \"$@\"\n");
        }
        String script = Files.readString(Programs.repository().resolve("bin/local-cluster"));
        writeScript(bin.resolve("local-cluster"), withFreePorts(script));

        variables.put("PATH", bin + ":" + System.getenv("PATH"));
        variables.put("ETCDCTL_ENDPOINTS", withFreePorts("127.0.0.1:2379"));
        variables.put("ETCDCTL_DIAL_TIMEOUT", "60s");
        variables.put("ETCDCTL_COMMAND_TIMEOUT", "60s");
        // An election that the page does not cause could fail a write. More would lengthen the page's lease.
        variables.put("ETCD_ELECTION_TIMEOUT", "5000");
    }

    @AfterEach
    void closeTerminals() {
        // Unlike a loop, this goes on to the other commands if one does not stop.
        assertThat(started).allSatisfy(command -> command.stop(LIMIT));
    }

    @Test
    void shouldPrintWhatThePageShows() throws IOException {
        Command server = startServer();
        readRevisions();
        watchWhileRunning("del /config/limit");
        commitTwice();
        watchWhileRunning("lease grant");
        takeTurns();
        server.stop(LIMIT);

        Command cluster = startCluster();
        step("export ETCDCTL_ENDPOINTS");
        String killed = killLeader();
        openConsole(killed);
        deleteAndUndo();
        cluster.stop(LIMIT);
        restoreFromAFile();
        refuseToBootstrapAgain();

        run(page.commands("rm -r")).success();
        assertThat(directory.toFile().list()).containsExactly("bin");
        assertThat(page.isFinished()).isTrue();
    }

    /** The page does not show this: the cluster compacts, and does not begin anew after it has lost its data. */
    private void refuseToBootstrapAgain() {
        assertThat(directory.resolve("tutorial/cluster/m1.log"))
                .content()
                .contains("\"auto-compaction-retention\":\"1h0m0s\"");
        assertThat(run("rm -r tutorial/cluster/m?.etcd; bin/local-cluster tutorial/cluster")
                        .err())
                .contains("has run a cluster, but no member has data");
    }

    private Command startServer() {
        String urls = withFreePorts(" --listen-client-urls http://127.0.0.1:2379"
                + " --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380"
                + " --initial-advertise-peer-urls http://127.0.0.1:2380");
        Command server = start(page.commands("bin/etcd").strip() + urls + " 2>&1");
        awaitOutput(server);
        return server;
    }

    private void readRevisions() {
        step("put");
        step("-w fields");
        step("--rev");
    }

    private void watchWhileRunning(String words) {
        Command watch = start(page.commands("watch"));
        step(words);
        awaitOutput(watch);
        watch.stop(LIMIT);
    }

    private void commitTwice() {
        String transaction = page.commands("txn");
        page.output().check(run(transaction).success());
        page.output().check(run(transaction).success());
    }

    private void takeTurns() {
        Command holder = start(page.commands("lock"));
        awaitOutput(holder);
        Command waiter = start(page.commands("lock"));
        eventually(() ->
                assertThat(run("etcdctl get --prefix /jobs/ -w fields").out()).contains("\"Count\" : 2"));
        assertThat(printed(waiter)).isEmpty();
        holder.stop(LIMIT);
        page.output().check(waiter.await(LIMIT).success());
    }

    private Command startCluster() {
        Command cluster = start(page.commands("bin/local-cluster"));
        awaitOutput(cluster);
        return cluster;
    }

    private String killLeader() {
        String killed = step("kill -9");
        repeatStep("doctor");
        step("put");
        return killed;
    }

    private void openConsole(String killed) throws IOException {
        List<String> links =
                CONSOLE.matcher(text).results().map(link -> link.group(1)).toList();
        URI link = URI.create(links.get(killed.contains("m1") ? 1 : 0));
        URLConnection connection = link.toURL().openConnection();
        connection.setReadTimeout(Math.toIntExact(LIMIT.toMillis()));
        try (InputStream console = connection.getInputStream()) {
            assertThat(console.readAllBytes()).asString().contains("<html");
        }
    }

    private void deleteAndUndo() {
        step("del --prefix");
        repeatStep("etcdutl log");
        step("etcdutl undo");
        step("get --prefix");
    }

    /** The page does not show this: the script also starts a cluster from a snapshot. */
    private void restoreFromAFile() {
        run("bin/etcdutl backup export tutorial/cluster/backups tutorial/point.db --to-revision 3")
                .success();
        Command restored = start("bin/local-cluster tutorial/restored tutorial/point.db");
        eventually(() -> assertThat(printed(restored)).contains("The cluster is ready"));
        assertThat(run("etcdctl get /config/limit").success()).contains("10");
        restored.stop(LIMIT);
    }

    /** Runs the next commands of the page, which contain these words, and checks and returns their output. */
    private String step(String words) {
        String printed = run(page.commands(words)).success();
        page.output().check(printed);
        return printed;
    }

    /** Repeats a step that only reads, because the cluster reaches its state while a person is still reading. */
    private void repeatStep(String words) {
        String commands = page.commands(words);
        awaitOutput(() -> run(commands).out());
    }

    private Command.Result run(String commands) {
        // The reader's shell keeps these variables for later commands.
        EXPORT.matcher(commands).results().forEach(export -> variables.put(export.group(1), export.group(2)));
        return shell(commands).await(LIMIT);
    }

    /** Starts a command that occupies its terminal. */
    private Command start(String line) {
        Command command = shell("exec " + line);
        started.add(command);
        return command;
    }

    private Command shell(String commands) {
        return Command.start(List.of("sh", "-ec", commands), variables, directory)
                .input("");
    }

    private void awaitOutput(Command command) {
        awaitOutput(() -> printed(command));
    }

    private void awaitOutput(Supplier<String> printed) {
        TutorialPage.Output output = page.output();
        eventually(() -> output.check(printed.get()));
    }

    private static String printed(Command command) {
        return command.awaitLines(0, Duration.ZERO);
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(LIMIT).pollInSameThread().untilAsserted(assertion);
    }

    private static void writeScript(Path file, String script) throws IOException {
        Files.setPosixFilePermissions(Files.writeString(file, script), PosixFilePermissions.fromString("rwx------"));
    }

    private String withFreePorts(String original) {
        return PORT.matcher(original)
                .replaceAll(port -> ports.computeIfAbsent(port.group(), _ -> String.valueOf(Ports.next())));
    }
}
