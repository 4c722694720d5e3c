package dev.cairn.it.operations;

import static dev.cairn.it.operations.RunbookPage.FROM_SURVIVORS;
import static dev.cairn.it.operations.RunbookPage.TO_A_POINT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the commands of the runbooks work as they are printed. Method: one cluster of three {@link Machine}s has the
 * troubles one after the other, and every block of commands on the page is run. Slow and full disks are not provoked.
 */
@Tag("long")
@Tag("faults")
@Timeout(900)
class RunbookTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Authority authority = new Authority("runbooks");
    private final List<Machine> machines = new ArrayList<>();
    private final Set<String> notRun = ConcurrentHashMap.newKeySet();
    private RunbookPage page;
    private Machine a;
    private Machine b;
    private Machine c;

    @BeforeEach
    void bootstrapCluster() throws IOException {
        page = RunbookPage.read();
        // ConfigurationFileManualTest forces a cluster.
        page.sections().remove("a-forced-cluster");
        page.sections().forEach((section, blocks) -> blocks.forEach(block -> notRun.add(section + ": " + block)));
        a = new Machine(directory, "a");
        b = new Machine(directory, "b");
        c = new Machine(directory, "c");
        machines.addAll(List.of(a, b, c));
        String members = machines.stream().map(m -> m.name + "=" + m.peerUrl).collect(Collectors.joining(","));
        String endpoints = machines.stream().map(m -> m.clientUrl).collect(Collectors.joining(","));
        for (Machine machine : machines) {
            machine.install(authority, members, endpoints);
        }
        Parallel.forEach(machines, machine -> shell(machine, "systemctl start etcd"));
        shell(a, "etcdctl put /kept/key precious");
    }

    @AfterEach
    void killCluster() {
        machines.forEach(Machine::close);
    }

    @Test
    @MostlyWaits
    void shouldGetOutOfEveryTrouble() {
        assertAll(Stream.<Executable>of(
                        this::diagnoses,
                        this::noSpace,
                        this::expiredCertificate,
                        this::newSettings,
                        this::corruptAlarm,
                        this::damagedMember,
                        this::staleBackups,
                        this::lostQuorum,
                        this::restore,
                        this::memberDown)
                .map(trouble -> () -> {
                    trouble.execute();
                    eventually(() -> run("member-down", 2, a).success());
                    assertThat(shell(a, "etcdctl put written 1; etcdctl get /kept/key"))
                            .contains("precious");
                }));
        assertThat(notRun).isEmpty();
    }

    private void diagnoses() {
        // DifferentDataTest checks this finding.
        assertThat(run("different-data", 0, a).out()).isNotBlank().doesNotContain("different-data");
        assertThat(run("heavy-clients", 0, a).success()).contains("/kept/");
        assertThat(run("full-disk", 0, a).success()).contains("data/member/wal");
        assertThat(run("full-disk", 1, a).success()).contains("Finished defragmenting");
        // The audit has recorded the defragmentation.
        assertThat(run("failing-audit", 0, a).success()).contains("audit.log");
        run("failing-audit", 1, a).success();
        Machine leader = leader();
        leader.export("VOTER", id(leader == a ? b : a));
        run("slow-disk", 0, leader).success();
        assertThat(leader()).isNotSameAs(leader);
    }

    private void memberDown() {
        shell(c, "systemctl kill etcd");
        assertThat(run("member-down", 0, c).out()).contains("\"level\":").contains("runbooks.md#member-down");
        run("member-down", 1, c).success();
    }

    private void noSpace() {
        Command.Result filling = a.run("while head -c 400000 /dev/urandom | etcdctl put big; do :; done");
        assertThat(filling.err()).contains("database space exceeded");
        shell(a, "etcdctl del big");
        run("nospace", 0, a).success();
        assertThat(run("nospace", 1, a).success()).contains("compacted revision");
        run("nospace", 2, a).success();
        assertThat(run("nospace", 3, a).success()).isBlank();
    }

    private void expiredCertificate() throws IOException {
        Path at = b.directory;
        Authority.write(
                authority.expired(Authority.Use.SERVER, "b", "127.0.0.1"),
                at.resolve("server.crt"),
                at.resolve("server.key"));
        assertThat(b.run("etcdctl endpoint health --command-timeout=1s").err()).contains("certificate has expired");
        assertThat(run("expired-certificates", 0, b).success()).contains("server.crt notAfter=");
        Authority.write(authority.server("EC", "127.0.0.1"), at.resolve("new.crt"), at.resolve("new.key"));
        run("expired-certificates", 1, b).success();
        run("expired-certificates", 2, b).success();
    }

    /** Each of the sections that restart members takes one of them. */
    private void newSettings() {
        run("rolling-upgrade", 0, a).success();
        run("rolling-upgrade", 1, a).success();
        run("rolling-upgrade", 2, a).success();
        run("frequent-elections", 0, b).success();
        assertThat(b.log()).contains("\"election-timeout\":\"2s\"");
        run("no-compaction", 0, c).success();
        assertThat(c.log()).contains("\"auto-compaction-retention\":\"1h");
    }

    private void corruptAlarm() {
        shell(a, "curl -sf --cacert ca.crt " + a.clientUrl + "/v3/maintenance/alarm -d '{\"action\":1,\"alarm\":2}'");
        assertThat(run("corrupt", 0, a).success()).contains("alarm:CORRUPT");
        String before = id(b);
        assertThat(replace(b)).contains("Removed member " + before, "data/old-1");
        run("corrupt", 1, a).success();
    }

    private void damagedMember() {
        String before = id(c);
        shell(c, "systemctl stop etcd; LC_ALL=C sed -i s/precious/poisoned/g data/member/lmdb/data.mdb");
        Command.Result check = run("damaged-member", 0, c);
        assertThat(check.out() + check.err()).contains("does not match its checksum");
        run("damaged-member", 1, c).success();
        eventually(() -> {
            // Makes the member see the damage, unless it times out before it gets there.
            c.run("ETCDCTL_ENDPOINTS=" + c.clientUrl + " etcdctl get /kept/key --command-timeout=3s");
            assertVoter(c, run("damaged-member", 2, c), before);
        });
        assertThat(c.directory.resolve("data/member/set-aside")).isDirectory();
    }

    private void staleBackups() throws IOException {
        shell(a, "mkdir backups; printf '%s\\n' ETCD_BACKUP_DIR=$PWD/backups ETCD_BACKUP_INTERVAL=1s >>settings");
        shell(a, "systemctl restart etcd; rm -r backups");
        eventually(() -> shell(a, "etcdctl move-leader " + id(a)));
        eventually(() -> assertThat(run("stale-backups", 0, a).success()).contains("failed to take full backup"));
        shell(a, "mkdir backups");
        a.export("BACKUPS", a.directory.resolve("backups").toString());
        eventually(() -> assertThat(run("forked-backups", 0, a).success()).contains("restorable", "chosen"));
        a.export("TIME", "latest");
        a.export("POINT", "point.db");
        run(TO_A_POINT, 0, a).success();
        run(TO_A_POINT, 1, a).success();
        Path backup = Files.copy(a.directory.resolve("by-hand.db"), directory.resolve("backup.db"));
        machines.forEach(machine -> machine.export("POINT", backup.toString()));
    }

    /** The backup is from before the lost quorum. */
    private void restore() {
        shell(a, "etcdctl put /kept/key spoilt");
        long before = revision();
        Parallel.forEach(machines, machine -> run(TO_A_POINT, 2, machine).success());
        // One machine gets a damaged copy first, and another has a new disk.
        shell(a, "head -c -32 $POINT >damaged.db; head -c 32 /dev/zero >>damaged.db");
        a.export("POINT", "damaged.db");
        assertThat(run(TO_A_POINT, 3, a).exit()).isNotZero();
        assertThat(a.directory.resolve("data/member")).isDirectory();
        a.export("POINT", directory.resolve("backup.db").toString());
        shell(b, "rm -r data/member");
        Parallel.forEach(machines, machine -> run(TO_A_POINT, 3, machine).success());
        assertThat(b.directory.resolve("data/member/snap/db")).exists();
        machines.forEach(machine -> run(TO_A_POINT, 4, machine).success());
        run(TO_A_POINT, 5, a).success();
        assertThat(revision()).isGreaterThan(before);
    }

    private long revision() {
        return Long.parseLong(
                shell(a, "etcdctl get any -w fields | grep '\"Revision\"'").replaceAll("\\D", ""));
    }

    private void lostQuorum() {
        shell(b, "systemctl kill etcd");
        shell(c, "systemctl kill etcd");
        assertThat(run(FROM_SURVIVORS, 0, a).success()).contains("position");
        run(FROM_SURVIVORS, 1, a).success();
        run(FROM_SURVIVORS, 2, a).success();
        WritingClient.during(a, () -> {
            Parallel.forEach(
                    List.of(b, c), machine -> run(FROM_SURVIVORS, 3, machine).success());
            eventually(() -> assertThat(shell(a, "etcdutl member wait").lines())
                    .filteredOn(line -> line.endsWith(" serves."))
                    .hasSize(3));
        });
    }

    private String replace(Machine machine) {
        String before = id(machine);
        String printed = run("replace-a-member", 0, machine).success();
        run("replace-a-member", 1, machine).success();
        eventually(() -> assertVoter(machine, run("replace-a-member", 2, machine), before));
        return printed;
    }

    private String id(Machine machine) {
        return row(machine, machine.run("etcdctl member list")).split(",", -1)[0];
    }

    private static void assertVoter(Machine machine, Command.Result list, String oldId) {
        assertThat(row(machine, list)).contains(", started,").endsWith("false").doesNotContain(oldId);
    }

    private static String row(Machine machine, Command.Result list) {
        return list.success()
                .lines()
                .filter(line -> line.contains(machine.peerUrl + ","))
                .findFirst()
                .orElseThrow(() -> new AssertionError(machine.name + " is not in " + list.out()));
    }

    private Machine leader() {
        String status = shell(a, "etcdctl endpoint status");
        return machines.stream()
                .filter(machine -> status.lines()
                        .anyMatch(line -> line.startsWith(machine.clientUrl) && line.contains(", true, false,")))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no leader in " + status));
    }

    private Command.Result run(String section, int block, Machine machine) {
        String commands = page.sections().getOrDefault(section, List.of()).get(block);
        notRun.remove(section + ": " + commands);
        return machine.run(page.preamble() + commands);
    }

    private String shell(Machine machine, String commands) {
        return machine.run(page.preamble() + commands).success();
    }

    private static void eventually(Runnable check) {
        await().atMost(Machine.LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .pollInSameThread()
                .untilAsserted(check::run);
    }
}
