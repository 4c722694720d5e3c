package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Goal: the doctor's first finding names the fault, the metrics have it, and its advice ends it. Method: each fault is
 * planted in a new cluster, once on an idle machine and once beside busy loops. Those are a true finding themselves.
 */
@Tag("long")
@Tag("faults")
@Timeout(600)
class DoctorFaultsTest {
    private static final Duration LONG_LIMIT = Duration.ofMinutes(3);
    private static final Pattern ALARM = Pattern.compile("(?m)^(?:CRITICAL|WARNING): (.* \\[[a-z-]+])$");

    private interface Step {
        void take(ProcessCluster cluster) throws Exception;
    }

    /** @param summary a part of the finding's title */
    private record Fault(String kind, String summary, Step planting, Step advice) {
        @Override
        public String toString() {
            return kind;
        }
    }

    @TempDir
    Path directory;

    private final List<Command> loops = new ArrayList<>();

    static Stream<Arguments> faults() {
        return Stream.of(
                        new Fault(
                                "member-down",
                                "m2 is down",
                                cluster -> cluster.member(2).kill(),
                                cluster -> cluster.start(2)),
                        new Fault("member-stuck", "m2 is stuck", cluster -> cluster.signal(2, "STOP"), cluster -> {
                            cluster.member(2).kill();
                            cluster.start(2);
                        }),
                        new Fault(
                                "lost-directory",
                                "m2 has lost its data",
                                DoctorFaultsTest::loseDisk,
                                DoctorFaultsTest::replace),
                        new Fault(
                                "no-leader",
                                "the quorum is lost",
                                cluster -> {
                                    cluster.member(1).kill();
                                    cluster.member(2).kill();
                                },
                                cluster -> cluster.start(1, 2)),
                        new Fault(
                                "slow-disk",
                                "The disk of m0",
                                cluster -> {
                                    FailPointControl.set(cluster.member(0), "walBeforeSync", "sleep(\"150ms\")");
                                    cluster.client(0).putMany("key", 20, 1);
                                },
                                cluster -> FailPointControl.switchOff(cluster.member(0), "walBeforeSync")),
                        new Fault(
                                "nospace",
                                "history takes most",
                                DoctorFaultsTest::fillWithHistory,
                                cluster -> cluster.client(0)
                                        .compact(cluster.client(0).revision())),
                        new Fault(
                                "unpromoted-learner",
                                "m3 does not vote",
                                cluster -> {
                                    cluster.addLearner(
                                            ours(), flags(backups(cluster)).toArray(String[]::new));
                                    cluster.changeUntilDone("member", "remove", cluster.id(2));
                                    cluster.member(2).kill();
                                },
                                cluster -> onMember(cluster, "promote", "m3")),
                        new Fault(
                                "stale-backups",
                                "Backups",
                                cluster -> Files.move(
                                        backups(cluster), backups(cluster).resolveSibling("unmounted")),
                                cluster -> Files.move(backups(cluster).resolveSibling("unmounted"), backups(cluster))))
                .flatMap(fault -> Stream.of(Arguments.of(fault, false), Arguments.of(fault, true)));
    }

    private static Path backups(ProcessCluster cluster) {
        return cluster.member(0).directory().resolveSibling("backups");
    }

    private static List<String> flags(Path backups) {
        return List.of("--quota-backend-bytes=4000000", "--backup-dir=" + backups);
    }

    private static void loseDisk(ProcessCluster cluster) {
        cluster.member(2).kill();
        cluster.member(2).withoutData().withFlags(cluster.flags(2, "existing"));
        assertThat(cluster.member(2).tryStart(LIMIT)).isNotNull();
    }

    private static void replace(ProcessCluster cluster) {
        ServerProcess lost = cluster.member(2);
        onMember(
                cluster,
                "replace",
                "--name=m2",
                "--initial-advertise-peer-urls=" + lost.peerUrl(),
                "--data-dir=" + lost.dataDirectory());
        lost.withFlags(cluster.flags(2, "existing", flags(backups(cluster)).toArray(String[]::new)))
                .start();
    }

    private static void onMember(ProcessCluster cluster, String... arguments) {
        Etcdutl.ours(Stream.of(
                                List.of("member"),
                                List.of(arguments),
                                List.of("--endpoints=" + cluster.member(0).target()))
                        .flatMap(List::stream)
                        .toArray(String[]::new))
                .success();
    }

    private static void fillWithHistory(ProcessCluster cluster) {
        for (int refusals = 0; refusals < 90; ) {
            try {
                cluster.client(refusals % 3).put("/app/state", "x".repeat(100_000));
            } catch (StatusRuntimeException e) {
                assertThat(e).hasMessageContaining("space exceeded");
                refusals++;
            }
        }
    }

    @AfterEach
    void endLoops() {
        loops.forEach(Command::kill);
    }

    @ParameterizedTest(name = "{0}, starved: {1}")
    @MethodSource("faults")
    void shouldNameTheFaultFirstAndEndItByItsAdvice(Fault fault, boolean starved) throws Exception {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        try (ProcessCluster cluster = ProcessCluster.bootstrap(
                directory, flags(backups), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            cluster.makeLeader(0);
            for (int loop = 0; starved && loop < 3 * Runtime.getRuntime().availableProcessors(); loop++) {
                loops.add(Command.start(List.of("sh", "-c", "while :; do :; done")));
            }
            assertThat(alarms(cluster))
                    .as("the first diagnosis of a healthy cluster")
                    .isEmpty();

            fault.planting().take(cluster);
            eventually(() -> assertThat(alarms(cluster)).first().asString().contains(fault.summary(), fault.kind()));
            eventually(() -> assertThat(cluster.member(0).page("/metrics"))
                    .containsPattern("cairn_findings\\{kind=\"" + fault.kind() + "\".* [1-9]"));

            fault.advice().take(cluster);
            eventually(() -> assertThat(alarms(cluster)).noneMatch(alarm -> alarm.contains(fault.kind())));
        }
    }

    /** The titles of the warnings and critical findings, unless they are all about the CPUs. */
    private static List<String> alarms(ProcessCluster cluster) {
        String endpoints = cluster.members().stream()
                .filter(ServerProcess::isRunning)
                .map(ServerProcess::target)
                .collect(Collectors.joining(","));
        List<String> alarms = ALARM.matcher(
                        Etcdutl.ours("doctor", "--endpoints=" + endpoints).out())
                .results()
                .map(alarm -> alarm.group(1))
                .toList();
        return alarms.stream().allMatch(alarm -> alarm.endsWith("[member-starved]")) ? List.of() : alarms;
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(LONG_LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .untilAsserted(assertion);
    }
}
