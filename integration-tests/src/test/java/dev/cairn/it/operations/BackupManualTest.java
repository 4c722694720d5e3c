package dev.cairn.it.operations;

import static dev.cairn.it.operations.RunbookPage.TO_A_POINT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.backup.archive.Target;
import dev.cairn.it.backup.Backups;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the commands that check the backups and restore a point in time work as they are printed, also for a second
 * restore. Method: three {@link Machine}s share a backup directory.
 */
@Timeout(600)
class BackupManualTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final List<Machine> machines = new ArrayList<>();
    private RunbookPage runbooks;

    /** The cron job, and then the steps of the restore under their numbers. */
    private List<String> blocks = List.of();

    @BeforeEach
    void bootstrapCluster() throws IOException {
        runbooks = RunbookPage.read();
        blocks = Stream.concat(
                        Stream.of(RunbookPage.read("docs/operate/backup.md").commands("check-the-backups")),
                        Objects.requireNonNull(runbooks.sections().get(TO_A_POINT)).stream())
                .toList();
        for (String name : List.of("a", "b", "c")) {
            machines.add(new Machine(directory, name));
        }
        String members = machines.stream().map(m -> m.name + "=" + m.peerUrl).collect(Collectors.joining(","));
        String endpoints = machines.stream().map(m -> m.clientUrl).collect(Collectors.joining(","));
        Path backups = Files.createDirectory(directory.resolve("backups"));
        Authority authority = new Authority("backups");
        for (Machine machine : machines) {
            machine.install(authority, members, endpoints);
            machine.export("BACKUPS", backups.toString());
            machine.export("POINT", "point.db");
            machine.export("CAIRN_PROFILE", "small");
            machine.run("printf '%s\\n' ETCD_BACKUP_DIR=$BACKUPS >>settings").success();
        }
        Parallel.forEach(
                machines, machine -> machine.run("systemctl start etcd").success());
    }

    @AfterEach
    void killCluster() {
        machines.forEach(Machine::close);
    }

    @Test
    void shouldRestoreAPointInTimeAndLeaveTheCronJobWorking() throws IOException {
        assertThat(blocks).hasSize(7);
        Machine first = machines.get(0);
        // The archive of a cluster continues across a failover.
        awaitBackedUp("before the failover");
        // A backup is visible before it is logged.
        Machine writer = await().atMost(Machine.LIMIT)
                .until(
                        () -> machines.stream()
                                .filter(machine -> machine.log().contains("took full backup"))
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
        writer.run("systemctl kill etcd; systemctl start etcd").success();
        awaitBackedUp("precious");
        first.export("TIME", Instant.now().toString());
        awaitBackedUp("spoilt");

        assertThat(step(1, first).success()).containsOnlyOnce("restorable").doesNotContain("gap");
        String exported = step(2, first).success();
        assertThat(exported).contains("wrote point.db");
        for (Machine other : machines.subList(1, 3)) {
            Files.copy(first.directory.resolve("point.db"), other.directory.resolve("point.db"));
        }
        for (int number : List.of(3, 4, 5)) {
            Parallel.forEach(machines, machine -> step(number, machine).success());
        }
        String firstRevision = exported.replaceAll("(?s).*begins at revision (\\d+).*", "$1");
        step(6, first).success();
        String revision =
                first.run("etcdctl get key -w fields | grep '\"Revision'").success();
        assertThat(Long.parseLong(revision.replaceAll("\\D", ""))).isGreaterThan(Long.parseLong(firstRevision));
        assertThat(first.run("etcdctl get key --print-value-only").success()).isEqualTo("precious\n");
        awaitBackedUp("restored");
        assertThat(step(0, first).success()).contains("sound");
        assertThat(first.run(runbooks.commands("forked-backups")).success()).contains("chosen", "abandoned");

        // The same time now precedes the chosen cluster.
        Files.delete(first.directory.resolve("point.db"));
        assertThat(step(2, first).err()).contains("An abandoned branch may have this point", "--branch=");
    }

    private void awaitBackedUp(String value) {
        Machine first = machines.get(0);
        await().atMost(Machine.LIMIT)
                .pollInSameThread()
                .until(() -> first.run("etcdctl put key '" + value + "'").exit() == 0);
        long revision = Long.parseLong(first.run("etcdctl get key -w fields | grep ModRevision")
                .success()
                .replaceAll("\\D", ""));
        Backups backups = new Backups(directory.resolve("backups"));
        await().atMost(Machine.LIMIT)
                .ignoreExceptions()
                .until(() -> backups.find(new Target.Latest(Instant.now())).revision() >= revision);
    }

    private Command.Result step(int number, Machine machine) {
        return machine.run(runbooks.preamble() + blocks.get(number));
    }
}
