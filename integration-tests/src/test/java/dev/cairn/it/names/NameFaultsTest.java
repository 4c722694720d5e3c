package dev.cairn.it.names;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static dev.cairn.testing.dns.NameServer.Conduct.HEALTHY;
import static dev.cairn.testing.dns.NameServer.Conduct.REFUSING;
import static dev.cairn.testing.dns.NameServer.Conduct.SILENT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.cairn.it.names.Deployment.Use;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import dev.cairn.testing.dns.NameServer.Conduct;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Where etcd becomes healthy in spite of its name servers, Cairn does too, at most ten seconds later. */
@Timeout(600)
class NameFaultsTest {
    private static final Duration ETCD_LIMIT = Duration.ofSeconds(45);
    private static final Duration OUR_LIMIT = Duration.ofSeconds(60);
    private static final Duration MARGIN = Duration.ofSeconds(10);

    private enum Machine {
        /** All of Cairn's time counts. */
        QUIET,
        /** Other tests compete for the cores, so only Cairn's {@link IdleTime} counts. */
        BUSY
    }

    @TempDir
    Path directory;

    private static Faults firstIsSilent(String... settings) {
        return new Faults(List.of(SILENT, HEALTHY), List.of(settings), HEALTHY, true);
    }

    private static Faults otherDomains(Conduct conduct, String... settings) {
        return new Faults(List.of(HEALTHY), List.of(settings), conduct, true);
    }

    @Test
    void shouldRestartWhileOneNameServerIsSilent() throws IOException {
        assertThat(compare(Use.RESTART_WITH_TLS, firstIsSilent("options timeout:1"), Machine.BUSY))
                .isTrue();
    }

    @Test
    void shouldGoOnInTheSearchListAfterARefusal() throws IOException {
        assertThat(compare(Use.V3_DISCOVERY, otherDomains(REFUSING, Faults.SEARCH), Machine.BUSY))
                .isTrue();
    }

    static Stream<Arguments> chosenFaults() {
        return Stream.of(
                arguments(Use.SRV_DISCOVERY, otherDomains(HEALTHY, Faults.TCP_ONLY)),
                arguments(Use.WILDCARD_TLS, otherDomains(HEALTHY, Faults.TCP_ONLY)),
                arguments(Use.RESTART_WITH_TLS, firstIsSilent("options timeout:1")),
                arguments(Use.V3_DISCOVERY, otherDomains(REFUSING, Faults.SEARCH)),
                arguments(Use.RESTART_WITH_TLS, firstIsSilent()),
                arguments(Use.WILDCARD_TLS, firstIsSilent()),
                arguments(Use.SRV_DISCOVERY, firstIsSilent()),
                arguments(Use.GRPC_PROXY, otherDomains(SILENT)),
                arguments(Use.GATEWAY, firstIsSilent("options timeout:1")),
                arguments(Use.SRV_DISCOVERY, otherDomains(REFUSING, Faults.SEARCH, "options ndots:5")));
    }

    static Stream<Arguments> faultsOfSingleProcesses() {
        List<Faults> kinds = List.of(
                firstIsSilent(),
                firstIsSilent("options timeout:4"),
                new Faults(List.of(Conduct.FAILING, Conduct.SLOW), List.of(), HEALTHY, true),
                new Faults(List.of(Conduct.STALE), List.of(), HEALTHY, false),
                new Faults(List.of(Conduct.FAILING), List.of(), HEALTHY, false),
                otherDomains(REFUSING, Faults.SEARCH));
        return Stream.of(
                        Use.V2_DISCOVERY,
                        Use.V2_DISCOVERY_AFTER_MOVE,
                        Use.LISTENER,
                        Use.DOCTOR,
                        Use.RESTORE,
                        Use.JAVA_CLIENT)
                .flatMap(use -> kinds.stream().map(faults -> arguments(use, faults)));
    }

    @ParameterizedTest
    @MethodSource({"chosenFaults", "faultsOfSingleProcesses"})
    @Tag("long")
    @Tag("comparisons")
    void shouldKeepUpUnderChosenFaults(Use use, Faults faults) throws IOException {
        compare(use, faults, Machine.QUIET);
    }

    static LongStream seeds() {
        return Seed.of(List.of(), Integer.getInteger("cairn.names.seeds", 24));
    }

    @ParameterizedTest(name = "-Dcairn.seed={0}")
    @MethodSource("seeds")
    @Tag("long")
    @Tag("comparisons")
    void shouldKeepUpUnderGeneratedFaults(long seed) throws IOException {
        Random random = new Random(seed);
        Faults faults = Faults.draw(random);
        System.out.println(Seed.replay(seed));
        compare(Faults.pick(random, List.of(Use.values())), faults, Machine.QUIET);
    }

    /** Each lookup takes the default timeout, which is as long as a peer waits for the check of its certificate. */
    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldOutlastTheDefaultTimeoutAndNameDns() throws IOException {
        try (Site site = new Site(directory, firstIsSilent())) {
            Deployment ours = new Deployment(site, ours(), OUR_LIMIT);
            assertThat(ours.becomesHealthy(Use.RESTART_WITH_TLS)).as(ours::logs).isTrue();

            assertThat(Command.etcdutl(
                                    "doctor",
                                    "--endpoints=" + site.cluster().member(0).target())
                            .out())
                    .contains("DNS lookups are slow on m0 [failing-dns]", "m1.cluster.test to reach m1");
        }
    }

    @ParameterizedTest
    @CsvSource({"SILENT, DNS has not resolved its name in time", "FAILING, lookup a.other.test: server misbehaving"})
    @Tag("long")
    @Tag("comparisons")
    void shouldNameDnsIfTheDoctorFindsNoAddress(Conduct conduct, String evidence) throws IOException {
        try (Site site = new Site(directory, otherDomains(conduct))) {
            site.beginFaults();
            Command.Result doctor = site.start(
                            ours().resolveSibling("etcdutl").toString(), "doctor", "--endpoints=a.other.test:1")
                    .await(OUR_LIMIT);

            assertThat(doctor.out()).contains(evidence);
            assertThat(doctor.err()).isEmpty();
        }
    }

    /** A lookup takes a minute here. The JVM must not look up the machine's own name either. */
    @Test
    @Tag("long")
    @Tag("comparisons")
    void shouldServeWithoutTheNamesOfCollectorAndBucket() throws IOException {
        try (Site site = new Site(directory, otherDomains(SILENT, "search .", "options timeout:30"))) {
            site.beginFaults();
            ServerProcess member = site.prepare(ours())
                    .withVariables(Map.of(
                            "AWS_EC2_METADATA_DISABLED",
                            "true",
                            "AWS_ACCESS_KEY_ID",
                            "id",
                            "AWS_SECRET_ACCESS_KEY",
                            "secret",
                            "AWS_REGION",
                            "test"))
                    .withFlags(
                            "--enable-distributed-tracing",
                            "--distributed-tracing-address=traces.other.test:1",
                            "--distributed-tracing-sampling-rate=1000000",
                            "--backup-dir=" + site.file("backups"),
                            "--backup-url=s3://bucket/backups?endpoint=http://s3.other.test:1");
            member.start();
            site.cluster().ctlUntilDone(0, "put", "k", "v");
            assertThat(site.sinceFirstQuery()).isLessThan(MARGIN);
            member.await("both lookups", OUR_LIMIT, () -> site.asked().size() >= 2);

            assertThat(member.page("/metrics")).startsWith("200");
            assertThat(member.page("/health")).startsWith("200");
            member.terminate(MARGIN.multipliedBy(2));
            assertThat(site.asked()).allMatch(name -> name.endsWith(".other.test"));
        }
    }

    /** Returns whether etcd has become healthy. If not, nothing is expected of Cairn. */
    private boolean compare(Use use, Faults faults, Machine machine) throws IOException {
        String subject = use + " under " + faults;
        Duration ofEtcd;
        try (Site site = new Site(directory.resolve("etcd"), faults)) {
            if (!new Deployment(site, real(), ETCD_LIMIT).becomesHealthy(use)) {
                System.out.println(subject + ": etcd is not healthy");
                return false;
            }
            ofEtcd = site.sinceFirstQuery();
        }
        try (Site site = new Site(directory.resolve("ours"), faults);
                IdleTime idle = new IdleTime(
                        () -> machine == Machine.BUSY && !site.asked().isEmpty())) {
            Deployment ours = new Deployment(site, ours(), OUR_LIMIT.multipliedBy(machine == Machine.BUSY ? 2 : 1));
            assertThat(ours.becomesHealthy(use))
                    .as(() -> subject + "\n" + ours.logs())
                    .isTrue();
            Duration took = machine == Machine.BUSY ? idle.elapsed() : site.sinceFirstQuery();
            System.out.println(subject + ": etcd " + ofEtcd.toMillis() + " ms, Cairn " + took.toMillis() + " ms");
            assertThat(took).as(() -> subject + "\n" + ours.logs()).isLessThanOrEqualTo(ofEtcd.plus(MARGIN));
        }
        return true;
    }
}
