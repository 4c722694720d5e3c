package dev.cairn.it.operations;

import static dev.cairn.it.operations.RunbookPage.FROM_SURVIVORS;
import static dev.cairn.it.operations.RunbookPage.TO_A_POINT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.parallel.Parallel;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the runbooks work as {@code docs/operate/configuration-file.md} says, and so do the commands for a forced
 * cluster and of {@code docs/operate/auth.md}. Method: three {@link Machine}s that have only a configuration file
 * follow them.
 */
@Tag("long")
@Tag("faults")
@Timeout(600)
class ConfigurationFileManualTest {
    /** Stands for the person who puts the printed keys or variables into the file. */
    private static final String EDITOR = """
            edit() {
                sed -E 's/^ETCD_([A-Z_]+)=/\\L\\1: /' | tr _ - | grep . | while read -r line; do
                    sed -i -e "\\$a $line" -e "/^${line%%:*}:/d" "$ETCD_CONFIG_FILE"
                done
            }
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private List<Machine> machines = List.of();
    private RunbookPage page;
    private RunbookPage runbooks;
    private Machine a;
    private Machine b;
    private Machine c;

    @BeforeEach
    void bootstrapCluster() throws IOException {
        page = RunbookPage.read("docs/operate/configuration-file.md");
        runbooks = RunbookPage.read();
        a = new Machine(directory, "a");
        b = new Machine(directory, "b");
        c = new Machine(directory, "c");
        machines = List.of(a, b, c);
        String members = machines.stream().map(m -> m.name + "=" + m.peerUrl).collect(joining(","));
        String endpoints = machines.stream().map(m -> m.clientUrl).collect(joining(","));
        Authority authority = new Authority("configuration file");
        for (Machine machine : machines) {
            machine.install(authority, members, endpoints);
            machine.export("CAIRN_PROFILE", "small");
            moveSettingsToFile(machine);
        }
        Parallel.forEach(machines, machine -> shell(machine, "systemctl start etcd"));
    }

    private static void moveSettingsToFile(Machine machine) throws IOException {
        Path settings = machine.directory.resolve("settings");
        Path file = machine.directory.resolve("etcd.conf.yml");
        StringBuilder yaml = new StringBuilder("client-transport-security:");
        yaml.append("\n  cert-file: ").append(machine.directory.resolve("server.crt"));
        yaml.append("\n  key-file: ").append(machine.directory.resolve("server.key"));
        for (String line : Files.readAllLines(settings)) {
            String[] parts = line.substring("ETCD_".length()).split("=", 2);
            String key = parts[0].toLowerCase(Locale.ROOT).replace('_', '-');
            if (!key.endsWith("-file")) {
                yaml.append("\n%s: '%s' # a comment".formatted(key, parts[1]));
            }
        }
        Files.writeString(file, yaml);
        Files.writeString(settings, "ETCD_CONFIG_FILE=" + file + "\n");
    }

    @AfterEach
    void killCluster() {
        machines.forEach(Machine::close);
    }

    @Test
    void shouldFollowBothPages() throws IOException {
        shell(a, "etcdctl put /app/key saved");
        shell(a, runbook("rolling-upgrade", 0));

        shell(a, runbooks.commands("no-compaction"));
        assertThat(a.log()).contains("\"auto-compaction-retention\":\"1h0m0s\"");

        WritingClient.during(a, () -> assertThat(replace(c)).contains("Removed member", "Added member"));
        assertWhole("saved");

        shell(a, "etcdctl put /app/key later");
        List<String> force = Objects.requireNonNull(runbooks.sections().get("a-forced-cluster"));
        Parallel.forEach(machines, machine -> shell(machine, force.get(0)));
        assertThat(shell(a, force.get(1))).hasLineCount(1);
        shell(a, force.get(2));
        replace(b);
        replace(c);
        shell(a, "systemctl restart etcd");
        assertWhole("later");

        Parallel.forEach(machines, machine -> shell(machine, runbook(FROM_SURVIVORS, 0)));
        shell(b, runbook(FROM_SURVIVORS, 1) + runbook(FROM_SURVIVORS, 2));
        replace(a);
        replace(c);
        assertWhole("later");

        restore();
        assertWhole("saved");

        enableAndDisableUsers();
    }

    private String replace(Machine machine) {
        String printed = shell(machine, runbook("replace-a-member", 0) + runbook("replace-a-member", 1));
        await().atMost(Machine.LIMIT)
                .pollInSameThread()
                .until(() -> !shell(machine, runbook("replace-a-member", 2)).contains(", true"));
        return printed;
    }

    private void restore() {
        String file = a.directory.resolve("before-upgrade.db").toString();
        machines.forEach(machine -> machine.export("POINT", file));
        for (int step : List.of(2, 3, 4)) {
            Parallel.forEach(machines, machine -> shell(machine, runbook(TO_A_POINT, step)));
        }
    }

    private void enableAndDisableUsers() throws IOException {
        RunbookPage users = RunbookPage.read("docs/operate/auth.md");
        a.export("ROOT_PASSWORD", "first");
        a.export("APP_PASSWORD", "second");
        var enabled = a.run(users.commands("enable-users"));
        assertThat(enabled.success()).contains("Authentication Status: true");
        assertThat(enabled.err()).contains("permission denied", "user name is empty");
        assertThat(shell(a, users.commands("disable-users"))).endsWith("/app/key\nvalue\n");
    }

    private void assertWhole(String value) {
        shell(a, "etcdutl member wait; etcdctl endpoint health");
        assertThat(shell(a, "etcdctl member list").lines()).hasSize(3).allMatch(line -> line.endsWith(", false"));
        assertThat(shell(a, "etcdctl get /app/key --print-value-only")).isEqualTo(value + "\n");
    }

    private String runbook(String section, int block) {
        return Objects.requireNonNull(runbooks.sections().get(section)).get(block);
    }

    private String shell(Machine machine, String commands) {
        String preamble = page.commands("follow-a-runbook")
                .replace("/etc/etcd", machine.directory.toString())
                .replace("/var/lib/etcd", machine.directory.resolve("data").toString());
        return machine.run(EDITOR + preamble + commands.replace(">>\"$SETTINGS\"", "| edit"))
                .success();
    }
}
