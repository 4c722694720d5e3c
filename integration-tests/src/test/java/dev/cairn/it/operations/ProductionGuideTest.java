package dev.cairn.it.operations;

import static dev.cairn.it.operations.RunbookPage.TO_A_POINT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.operations.Hosts.Host;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the commands of {@code docs/operate/cluster.md} print what the page shows, and lead to the cluster that it
 * promises. Method: the test follows the page block by block, on {@link Hosts} with the real package, systemd and
 * Prometheus. It changes only what the page tells its reader to: addresses, names and the time of the restore. Grafana
 * and cron do not run. {@code -Dcairn.deb=FILE} tests that package instead of one from this build.
 */
@Tag("long")
@Tag("platforms")
@Timeout(3600)
class ProductionGuideTest {
    private static final int ADMIN = 100;

    static final String PAGE = "docs/operate/cluster.md";

    /** Takes the steps of {@code deploy/release} from the distribution to the packages. */
    private static final String BUILD_PACKAGE = """
            cp -a "$CHECKOUT"/deploy/target/dist/cairn-* bundled
            "$CHECKOUT/deploy/package/bundle" bundled
            "$CHECKOUT/deploy/package/build" bundled 0.0.0 .
            mv cairn_*.deb cairn.deb
            """;

    /** What Debian's package of Prometheus does beside the files in {@code /usr}. */
    private static final String INSTALL_PROMETHEUS = """
            useradd --system prometheus
            install -d -o prometheus /var/lib/prometheus
            mkdir /etc/prometheus
            touch /etc/default/prometheus
            """;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final List<Host> members = new ArrayList<>();
    private final List<String> configuration = new ArrayList<>();
    private Path deb;
    private Hosts hosts;
    private Host admin;
    private TutorialPage page;

    @BeforeEach
    void bootMachines() throws IOException {
        String text = Files.readString(Programs.repository().resolve(PAGE));
        page = new TutorialPage(text.replace("10.0.0.", Hosts.SUBNET));
        hosts = new Hosts(directory);
        String given = System.getProperty("cairn.deb", "");
        deb = given.isEmpty() ? buildPackage() : Path.of(given).toAbsolutePath();
        admin = hosts.boot(ADMIN, List.of(Programs.real("etcdctl") + ":/usr/bin/etcdctl:ro"));
        admin.shell(INSTALL_PROMETHEUS);
        for (int number = 1; number <= 3; number++) {
            members.add(bootWithPackage(number));
        }
    }

    @AfterEach
    void powerOff() {
        if (hosts != null) {
            hosts.close();
        }
    }

    @Test
    void shouldLeadToAMonitoredClusterAndThroughItsChanges() throws IOException {
        setUp();
        createUsers();
        checkBackups();
        monitor();
        undo();
        restore();
        changeMembers();
        renewCertificates();
        // The seeded procedures change the CAs.
        Stream.of("ca.new.crt", "ca.old.crt", "rm").forEach(page::commands);
        upgrade();
        assertThat(page.isFinished()).isTrue();
    }

    /** {@code -Dcairn.procedures=N} sets how many are taken. */
    @Test
    void shouldSurviveItsProceduresInAnyOrder() throws IOException {
        setUp();
        createUsers();
        GuideProcedures procedures =
                new GuideProcedures(admin, members, this::bootWithPackage, String.join("", configuration));
        Seed.run(Seed.choose(), seed -> {
            procedures.take(new Random(seed), Integer.getInteger("cairn.procedures", 12));
            return seed;
        });
    }

    private void setUp() {
        String createAuthorities = page.commands("cat >issue");
        admin.shell(createAuthorities + page.commands("./issue m1"));
        // A second run must keep the CAs, or the cluster would trust no later certificate.
        admin.shell(createAuthorities);
        admin.shell("cd ~/etcd-ca && ./issue named 127.0.0.1 etcd.example");
        assertThat(admin.shell("openssl x509 -text -in ~/etcd-ca/named/server.crt"))
                .contains("IP Address:127.0.0.1, DNS:etcd.example");
        Stream.of("NAME=m1", "/etc/default/etcd", "~/etcd.sh")
                .map(page::commands)
                .forEach(configuration::add);
        for (int number = 1; number <= 3; number++) {
            configure(members.get(number - 1), number);
        }
        onEachMember(page.commands("systemctl enable"));
        step(first(), "member wait");
        assertThat(first().shell("journalctl -u etcd")).contains("\"auto-compaction-retention\":\"1h0m0s\"");
    }

    private void configure(Host host, int number) {
        host.shell(String.join("", configuration)
                .replace(
                        "NAME=m1 ADDRESS=" + Hosts.SUBNET + 1,
                        "NAME=m" + number + " ADDRESS=" + Hosts.SUBNET + number));
    }

    private void createUsers() {
        step(first(), "auth enable");
        admin.shell(page.commands("./issue app"));
        admin.shell("""
                export ETCDCTL_ENDPOINTS=https://%s2:2379 ETCDCTL_CACERT=~/etcd-ca/app/ca.crt
                export ETCDCTL_CERT=~/etcd-ca/app/client.crt ETCDCTL_KEY=~/etcd-ca/app/client.key
                """.formatted(Hosts.SUBNET));
        admin.shell("etcdctl put /app/key precious");
        assertThat(admin.run("etcdctl put /other/key value").err()).contains("permission denied");

        // The client does not check the server, so only the server can refuse.
        String curl = "curl -sf --insecure ";
        String certificate = "--cert $ETCDCTL_CERT --key $ETCDCTL_KEY ";
        String version = "https://" + Hosts.SUBNET + "1:%d/version";
        admin.shell(curl + certificate + version.formatted(2379));
        assertThat(admin.run(curl + version.formatted(2379)).exit()).isNotZero();
        assertThat(admin.run(curl + certificate + version.formatted(2380)).exit())
                .isNotZero();
    }

    private void checkBackups() {
        step(first(), "backup verify");
        first().shell(page.commands("cron"));
        assertThat(first().shell("env -i PATH=/usr/bin:/bin sh -c \"$(cut -d ' ' -f 7- /etc/cron.d/etcd-backups)\""))
                .isEmpty();
    }

    private void monitor() {
        admin.shell(page.commands("systemctl restart prometheus"));
        repeatStep(admin, "promtool");
        assertThat(admin.shell("curl -sf localhost:9090/api/v1/rules")).contains("cairnFinding");
        assertThat(admin.shell("cat etcd.json")).contains("etcd_server_has_leader");
        repeatStep(first(), "doctor");
    }

    private void undo() {
        first().shell("TIME=" + Instant.now());
        admin.shell("etcdctl del /app/ --prefix");
        step(first(), "undo");
        assertServes();
    }

    private void restore() throws IOException {
        String time = Instant.now().toString();
        admin.shell("etcdctl put /app/key spoilt");
        onEachMember(page.commands("POINT="));
        List<String> steps =
                Objects.requireNonNull(RunbookPage.read().sections().get(TO_A_POINT));
        first().shell("TIME=" + time + "\n" + steps.get(0) + steps.get(1));
        steps.subList(2, 5).forEach(this::onEachMember);
        first().shell(steps.get(5));
        assertServes();
        first().shell("etcdutl backup verify /mnt/backups/etcd --max-age 10m");
    }

    private void changeMembers() throws IOException {
        Host added = bootWithPackage(4);
        admin.shell(page.commands("./issue m4"));
        first().shell(page.commands("user add root-m4"));
        configure(added, 4);
        step(added, "member add");
        members.add(added);

        assertServes();

        Host removed = members.removeFirst();
        step(removed, "member remove");
        assertThat(removed.run("etcdctl get /app/key").err()).contains("permission denied");
        assertServes();

        Host moved = members.get(1);
        admin.shell(page.commands("./issue m3"));
        step(moved, "member update");
        moved.shell("ip address flush dev link0; ip address add " + Hosts.SUBNET + "13/24 dev link0 scope global");
        moved.shell(page.commands("systemctl start"));
        onEachMember(". ~/etcd.sh");
        assertServes();
        assertThat(first().shell("echo $ETCDCTL_ENDPOINTS").strip().split(","))
                .containsExactlyInAnyOrder(
                        "https://" + Hosts.SUBNET + "2:2379",
                        "https://" + Hosts.SUBNET + "13:2379",
                        "https://" + Hosts.SUBNET + "4:2379");
        eventually(() -> assertThat(admin.shell("promtool query instant http://localhost:9090 'up == 1'")
                        .lines())
                .hasSize(3)
                .anyMatch(line -> line.contains(Hosts.SUBNET + "13:2381")));
    }

    private void renewCertificates() {
        String served =
                "openssl s_client -connect %s2:2379 </dev/null 2>/dev/null | openssl x509".formatted(Hosts.SUBNET);
        admin.shell(page.commands("./issue m2"));
        first().shell(page.commands("install"));
        assertThat(admin.shell(served)).isEqualTo(admin.shell("cat etcd-ca/m2/server.crt"));
    }

    /** The same package stands for a newer one. Tests of the release upgrade to another version. */
    private void upgrade() {
        String upgrade = page.commands("apt-get install");
        String process = "systemctl show --property=MainPID etcd";
        for (Host member : members) {
            String before = member.shell(process);
            member.shell("echo 'APT::Get::ReInstall true;' >/etc/apt/apt.conf\n" + upgrade);
            assertThat(member.shell(process)).isNotEqualTo(before);
        }
        assertServes();
        members.getLast().shell("systemctl stop etcd");
        String kept = first().shell(process);
        assertThat(first().shell(upgrade.lines().findFirst().orElseThrow())).contains("Do not stop m2");
        assertThat(first().shell(process)).isEqualTo(kept);
        members.getLast().shell("systemctl start etcd");
        // The doctor may still warn of the restarts, for ten minutes.
        eventually(() -> assertThat(first().run("etcdutl doctor").out().lines())
                .noneMatch(line -> line.contains("backup"))
                .filteredOn(line -> line.contains("healthy │ Cairn "))
                .hasSize(3));
    }

    /** Each member is a voter that serves, and the application has the value from before the mistake. */
    private void assertServes() {
        assertThat(first().shell("etcdutl member wait").lines())
                .filteredOn(line -> line.endsWith(" serves."))
                .hasSameSizeAs(members);
        assertThat(admin.shell("etcdctl get /app/key --print-value-only")).isEqualTo("precious\n");
    }

    private Path buildPackage() {
        Programs.installed("go", "Go 1.27");
        Map<String, String> variables =
                Map.of("CHECKOUT", Programs.repository().toString(), "JAVA_HOME", System.getProperty("java.home"));
        Command.start(List.of("sh", "-ec", BUILD_PACKAGE), variables, directory)
                .await(Duration.ofMinutes(15))
                .success();
        return directory.resolve("cairn.deb");
    }

    private Host bootWithPackage(int number) {
        try {
            Host host = hosts.boot(number, List.of(deb + ":/root/cairn_0.deb:ro"));
            host.shell("apt-get install ./cairn_*.deb");
            return host;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Host first() {
        return members.get(0);
    }

    private void onEachMember(String commands) {
        Parallel.forEach(members, member -> member.shell(commands));
    }

    /** Runs the next commands of the page, which contain these words, and checks their output. */
    private void step(Host host, String words) {
        String printed = host.shell(page.commands(words));
        page.output().check(printed);
    }

    /** Repeats a step that only reads, because the cluster reaches its state while a person is still reading. */
    private void repeatStep(Host host, String words) {
        String commands = page.commands(words);
        TutorialPage.Output output = page.output();
        eventually(() -> output.check(host.shell(commands)));
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(Hosts.LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .untilAsserted(assertion);
    }
}
