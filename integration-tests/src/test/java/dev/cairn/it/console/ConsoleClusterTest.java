package dev.cairn.it.console;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console of a cluster with two members of Cairn and one of etcd. */
@Timeout(300)
@OwnProcesses("freezes a member")
class ConsoleClusterTest {
    /** From a fault until the top of the page names it. */
    private static final Duration PROMPT = Duration.ofSeconds(10);

    @Test
    void shouldNameEachFaultOnTheFirstScreen(@TempDir Path directory) throws IOException {
        try (Browser browser = new Browser(directory);
                ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), Programs.real("etcd"))) {
            cluster.member(0).kill();
            cluster.member(0)
                    .withFlags(
                            "--quota-backend-bytes=500000",
                            "--console=write",
                            "--audit-log=log",
                            "--backup-dir=" + Files.createDirectory(directory.resolve("backups")))
                    .start();
            cluster.makeLeader(0);
            cluster.ctlUntilDone(0, "put", "/key", "value");

            showsAGoodDay(browser, cluster);
            namesAndDisarmsAlarms(browser, cluster);
            movesTheLeader(browser, cluster);
            namesFrozenMembers(browser, cluster);
            namesALostQuorumAtTheLogin(browser, cluster);
            assertThat(browser.errors()).isEmpty();
        }
    }

    private static String console(ProcessCluster cluster, int member) {
        return cluster.member(member).clientUrl() + "/console/";
    }

    private static void showsAGoodDay(Browser browser, ProcessCluster cluster) throws IOException {
        browser.open(console(cluster, 0))
                .sees("3 of 3 members up", "(this)", "leader", "follower", "etcd", "Cairn", "good")
                .picture("cluster");
        assertThat(browser.evaluate(
                                "[...document.querySelectorAll('.scroll')].some(e => e.scrollWidth > e.clientWidth)")
                        .getAsBoolean())
                .as("a table is wider than the page")
                .isFalse();
        assertThat(browser.clickAt("//td//a")
                        .sees("read-only")
                        .open(console(cluster, 1) + "#keys?key=/key")
                        .sees("Put")
                        .text())
                .as("the author, from the first member")
                .doesNotContain("Edit");
        Command watcher = Command.start(Command.etcdctl(cluster.member(0), "watch", "/key"));
        try {
            browser.click("Clients").seesPattern("127.0.0.1:\\d+\\s+grpc-go").picture("clients");
        } finally {
            watcher.kill();
        }
        browser.click("Metrics")
                .sees("p99 / p50")
                .seesPattern("(?s)Heap.*default [\\d.]+ MB.*Collector pauses.*Store")
                .picture("metrics");
        browser.pointAt("//figure/*[name()='svg']").seesPattern("at \\d\\d:\\d\\d:\\d\\d");
    }

    private static void namesAndDisarmsAlarms(Browser browser, ProcessCluster cluster) throws IOException {
        browser.open(console(cluster, 0) + "#keys").sees("no alarms");
        // Incompressible values, so that the store stays full and the alarm does not clear by itself.
        byte[] noise = new byte[25_000];
        Random random = new Random(1);
        Command.Result put;
        do {
            random.nextBytes(noise);
            put = Command.start(Command.etcdctl(cluster.member(0), "put", "/large"))
                    .input(new String(noise, StandardCharsets.ISO_8859_1))
                    .await(Duration.ofMinutes(1));
        } while (put.out().contains("OK"));
        browser.seesAtTop(PROMPT, "(?s)Critical.*NOSPACE")
                .click("Cluster")
                .sees("Raised by")
                .picture("alarm");
        // Escape leaves the keyboard's focus in the view, which must go on following the cluster.
        browser.click("Runbook").sees("alarm disarm", "In your cluster").press(Browser.ESCAPE);
        cluster.ctlUntilDone(0, "del", "/large");
        browser.click("Compact").type("revision", revision(cluster)).type("confirmation", "compact" + Browser.ENTER);
        browser.sees("no alarms").seesNo("Raised by");

        browser.evaluate("fetch('api/maintenance/alarm', {method: 'POST', body: JSON.stringify("
                + "{action: 'ACTIVATE', alarm: 'CORRUPT', memberID: String(0x" + cluster.id(2)
                + "n)})}).then(r => r.ok)");
        browser.seesAtTop(PROMPT, "(?s)Critical.*CORRUPT")
                .click("Disarm")
                .type("confirmation", "disarm" + Browser.ENTER)
                .sees("Disarm CORRUPT of m2: done", "no alarms");
    }

    private static String revision(ProcessCluster cluster) {
        return cluster.ctlUntilDone(0, "get", "/key", "-w", "fields")
                .replaceFirst("(?s).*\"Revision\" : (\\d+).*", "$1");
    }

    private static void movesTheLeader(Browser browser, ProcessCluster cluster) throws IOException {
        cluster.makeLeader(0);
        browser.seesAtTop(PROMPT, "leader default")
                .click("Move leader")
                .clickAt("//option[contains(., '" + cluster.id(1) + "')]")
                .type("confirmation", "move" + Browser.ENTER)
                .sees("Move leader: done");
        assertThat(cluster.awaitLeader()).isEqualTo(1);
        assertThat(cluster.member(0).log()).contains("MoveLeader");
        browser.click("Events").sees("NOSPACE", "m1 leads").picture("events");
    }

    private static void namesFrozenMembers(Browser browser, ProcessCluster cluster) throws IOException {
        browser.open(console(cluster, 1)).sees("3 of 3 members up");
        cluster.member(0).signal("STOP");
        browser.seesAtTop(PROMPT, "(?s)stuck.*2 of 3 members up");
        cluster.member(0).signal("CONT");

        browser.open(console(cluster, 0)).sees("3 of 3 members up");
        cluster.member(0).signal("STOP");
        browser.seesAtTop(PROMPT, "(?s)has not answered for \\d+ s.*Try").picture("frozen");
        cluster.member(0).signal("CONT");
        browser.seesAtTop(PROMPT, "3 of 3 members up");
    }

    private static void namesALostQuorumAtTheLogin(Browser browser, ProcessCluster cluster) throws IOException {
        cluster.member(2).kill();
        browser.seesAtTop(PROMPT, "(?s)down.*2 of 3 members up").seesPattern("down\\s+–\\s+no response");

        cluster.ctlUntilDone(0, "user", "add", "root:secret");
        cluster.ctlUntilDone(0, "auth", "enable");
        cluster.member(1).kill();
        browser.open(console(cluster, 0))
                .seesAtTop(PROMPT, "(?s)Critical.*quorum.*1 of 3 members up.*no leader")
                .sees("Nobody can log in")
                .type("name", "root")
                .type("password", "secret" + Browser.ENTER)
                .seesPattern("quorum.* \\(etcdserver: ")
                .picture("login");
    }
}
