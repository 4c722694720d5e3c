package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.ClientLoad;
import dev.cairn.proto.cairnpb.ClusterEvent;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.Sample;
import dev.cairn.proto.cairnpb.TimelineRequest;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: {@code etcdutl doctor} names each fault of three real members. Method: each cluster suffers several faults,
 * one after the other.
 *
 * <p>Members that wait for a processor are a true finding, and so are their slow requests. So that no finding has to be
 * ignored, these tests run in the timed phase, and the members have priority. That needs root; without it, leave the
 * machine idle.
 */
@Timeout(300)
class DiagnosisTest {
    private static final Duration NAMED_WITHIN = Duration.ofSeconds(10);

    private static final String VALUE = "x".repeat(100_000);
    private static final Pattern ALARM = Pattern.compile("(?m)^(CRITICAL|WARNING): .* \\[([a-z-]+)]$");

    @TempDir
    Path directory;

    private ProcessCluster bootstrapWithPriority(List<String> flags) {
        return ProcessCluster.bootstrap(
                directory,
                flags,
                member -> member.withFailPoints().through("nice", "-n", "-15"),
                ours(),
                ours(),
                ours());
    }

    /** The kinds of all warnings and critical findings. */
    private static List<String> alarms(ProcessCluster cluster) {
        return ALARM.matcher(doctor(cluster).out())
                .results()
                .map(alarm -> alarm.group(2))
                .toList();
    }

    private static Command.Result doctor(ProcessCluster cluster, String... more) {
        return Etcdutl.ours(Stream.concat(
                        Stream.of("doctor", "--endpoints=" + String.join(",", cluster.targets())), Stream.of(more))
                .toArray(String[]::new));
    }

    /** One last attempt begins when the time is over, because a diagnosis waits seconds for a stuck member. */
    static void soon(ThrowingRunnable assertion) {
        try {
            await().atMost(NAMED_WITHIN)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(200))
                    .pollInSameThread()
                    .untilAsserted(assertion);
        } catch (ConditionTimeoutException e) {
            assertDoesNotThrow(assertion::run);
        }
    }

    private void awaitFinding(ProcessCluster cluster, int exit, String... texts) {
        soon(() -> {
            Command.Result result = doctor(cluster);
            assertThat(result.out()).containsSubsequence(texts);
            assertThat(result.exit()).as(result.out()).isEqualTo(exit);
        });
        afterFinding(cluster);
    }

    /** Runs while the fault that the doctor has just named lasts. */
    void afterFinding(ProcessCluster cluster) {}

    private static <R> R ask(ProcessCluster cluster, int member, Function<AdminGrpc.AdminBlockingStub, R> call) {
        return call.apply(cluster.client(member).stub(AdminGrpc::newBlockingStub));
    }

    /** The newest first. */
    private static List<String> events(ProcessCluster cluster) {
        return ask(cluster, 0, admin -> admin.events(NoArguments.getDefaultInstance())).getEventsList().stream()
                .map(ClusterEvent::getText)
                .toList();
    }

    /** The pages of etcd's database have no checksums, so a peer URL can be changed in one member alone. */
    @Test
    void shouldFindAMemberOfEtcdWithAnotherMembership() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), real())) {
            cluster.changeUntilDone("member", "add", "m2", "--learner", "--peer-urls=http://127.0.0.201:1");
            cluster.ctlUntilDone(1, "put", "k", "v");
            String endpoint = "--endpoints=" + cluster.member(0).target();
            assertThat(Etcdutl.ours("doctor", endpoint).out())
                    .contains("never started")
                    .doesNotContain("different-memberships");

            cluster.member(1).terminate(LIMIT);
            Path database = cluster.member(1).dataDirectory().resolve("member/snap/db");
            String bytes = Files.readString(database, StandardCharsets.ISO_8859_1);
            Files.writeString(database, bytes.replace("127.0.0.201:1", "127.0.0.202:1"), StandardCharsets.ISO_8859_1);
            cluster.start(1);

            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(Etcdutl.ours("doctor", endpoint).out())
                                    .containsPattern("CRITICAL: .*different-memberships")
                                    .containsPattern("m0 has learner .* at http://127.0.0.201:1")
                                    .containsPattern("m1 has learner .* at http://127.0.0.202:1"));
        }
    }

    @Test
    @OwnProcesses("freezes a member")
    @Tag("timed")
    void shouldNameSlowStuckAndDeadMembersAndALostQuorum() throws Exception {
        try (ProcessCluster cluster = bootstrapWithPriority(List.of())) {
            cluster.makeLeader(0);
            soon(() -> assertThat(doctor(cluster).success()).containsSubsequence("m0", "leader", "healthy"));

            FailPointControl.set(cluster.member(1), "walBeforeSync", "sleep(\"150ms\")");
            FailPointControl.set(cluster.member(2), "beforeApplyOneEntryNormal", "sleep(\"1s\")");
            // m2 applies one entry a second, so these writes make it lag for half a minute.
            cluster.client(0).putMany("backlog", 30);
            soon(() -> {
                cluster.client(0).putMany("k", 6, 1);
                assertThat(doctor(cluster).out())
                        .containsSubsequence("The disk of m1 is slow", "p50 ", "#slow-disk", "m2 is behind");
            });
            afterFinding(cluster);
            FailPointControl.switchOff(cluster.member(1), "walBeforeSync");
            FailPointControl.set(cluster.member(2), "beforeApplyOneEntryNormal", "sleep(\"1h\")");
            cluster.client(0).put("k", "v");
            awaitFinding(cluster, 2, "m2 is stuck", "etcd-apply has made no progress", "#member-down");

            cluster.member(2).kill();
            awaitFinding(cluster, 2, "m2 is down", "refused", "if one more voter fails");
            assertThat(doctor(cluster).out()).doesNotContain("(..)");
            for (int leader : new int[] {1, 0, 1, 0}) {
                cluster.makeLeader(leader);
            }
            assertThat(doctor(cluster).out()).as("planned hand-overs").doesNotContain("[frequent-elections]");
            soon(() -> assertThat(events(cluster)).anyMatch(text -> text.startsWith("m0 leads in term")));

            cluster.signal(1, "STOP");
            assertThat(cluster.ctl(0, "--command-timeout=2s", "put", "a", "b").exit())
                    .isNotZero();
            awaitFinding(cluster, 3, "the quorum is lost", "1 of 3 voters", "#lost-quorum", "m1 is stuck", "frozen");
            cluster.member(1).kill();
            assertHistory(cluster);
            assertDiagnosisOfAMemberThatCannotStart(cluster);
        }
    }

    private static void assertHistory(ProcessCluster cluster) {
        assertThat(events(cluster))
                .containsSubsequence("m0 is no longer the leader", "Lost contact with m2", "m0 started");
        soon(() -> assertThat(
                        ask(cluster, 0, admin -> admin.timeline(TimelineRequest.getDefaultInstance()))
                                .getMembersList()
                                .stream()
                                .flatMap(member -> member.getSamplesList().stream()))
                .anyMatch(sample -> sample.getWriteLatency().getP99Micros() > 0)
                .anyMatch(sample -> sample.getErrors() > 0)
                .anyMatch(Sample::getLeaderless));
    }

    /** A member that starts without a quorum serves no client, except the doctor. */
    private void assertDiagnosisOfAMemberThatCannotStart(ProcessCluster cluster) {
        cluster.member(0).kill();
        awaitFinding(cluster, 3, "No endpoint responds", cluster.member(0).target(), "/diagnosis");
        String url = "http://127.0.0.1:" + Ports.next();
        Command waiting = Command.start(List.of(
                ours().toString(),
                "--name=m0",
                "--data-dir=" + cluster.member(0).dataDirectory(),
                "--listen-peer-urls=" + cluster.member(0).peerUrl(),
                "--initial-advertise-peer-urls=" + cluster.member(0).peerUrl(),
                "--listen-client-urls=" + cluster.member(0).clientUrl(),
                "--advertise-client-urls=" + cluster.member(0).clientUrl(),
                "--listen-metrics-urls=" + url));
        try {
            await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> {
                try (InputStream page = URI.create(url + "/diagnosis").toURL().openStream()) {
                    assertThat(page).asString(StandardCharsets.UTF_8).contains("the quorum is lost");
                }
            });
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(
                                    doctor(cluster, "--command-timeout=3s").out())
                            .contains("the quorum is lost", cluster.member(0).target() + " serves no clients yet"));
        } finally {
            waiting.kill();
        }
    }

    @Test
    @Tag("timed")
    void shouldNameWhoFillsAndLoadsTheClusterOnlyToRoot() throws Exception {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        List<String> flags = List.of(
                "--quota-backend-bytes=4000000", "--bcrypt-cost=4", "--backup-dir=" + backups, "--backup-interval=1s");
        try (ProcessCluster cluster = bootstrapWithPriority(flags)) {
            cluster.makeLeader(0);
            cluster.client(1).putMany("/app/small/", 1500, 20);
            awaitFinding(cluster, 0, "[no-compaction]");
            assertThat(doctor(cluster).out()).as("load without a symptom").doesNotContain("[heavy-clients]");
            assertWatchersAreCounted(cluster);

            Files.move(backups, directory.resolve("unmounted"));
            Files.createFile(backups);
            awaitFinding(cluster, 2, "[stale-backups]", "the last attempt of m0 has failed");

            fill(cluster);
            awaitFinding(cluster, 2, "[low-space]", "/app/jobs/: 100 kB in 1 key,", "MB of history");
            await().atMost(LIMIT)
                    .until(() -> cluster.ctl(1, "put", "/app/jobs/state", VALUE)
                            .err()
                            .contains("space exceeded"));
            awaitFinding(cluster, 3, "NOSPACE alarm", "the alarm names m1", "/app/jobs/", "#nospace");
            assertThat(alarms(cluster)).containsOnly("nospace", "stale-backups");

            cluster.client(1).compact(cluster.client(1).revision());
            await("the follower disarms its alarm")
                    .atMost(LIMIT)
                    .until(() -> cluster.client(0).alarms().isEmpty());
            assertThat(cluster.member(1).log()).contains("disarming NOSPACE alarm");

            fill(cluster);
            assertDetailDependsOnTheLogin(cluster);
        }
    }

    /** Up to nine tenths of the quota, with the history of one key. */
    private static void fill(ProcessCluster cluster) {
        while (cluster.client(1).status().getDbSizeInUse() < 3_500_000) {
            cluster.client(1).put("/app/jobs/state", VALUE);
        }
    }

    private void assertWatchersAreCounted(ProcessCluster cluster) {
        Command watch = Command.start(Command.etcdctl(cluster.member(2), "watch", "/app/", "--rev=1000000"));
        Supplier<ClientLoad> total = () -> ask(cluster, 0, admin -> admin.clients(NoArguments.getDefaultInstance()))
                .getTotal();
        try {
            soon(() -> assertThat(total.get().getWatchers()).isOne());
            awaitFinding(cluster, 2, "[future-watches]", "watches from 1000000");
        } finally {
            watch.kill();
        }
        soon(() -> assertThat(total.get().getWatchers()).isZero());
    }

    private void assertDetailDependsOnTheLogin(ProcessCluster cluster) {
        cluster.ctlUntilDone(0, "user", "add", "root:secret");
        cluster.ctlUntilDone(0, "user", "add", "tenant:secret");
        cluster.ctlUntilDone(0, "auth", "enable");
        soon(() -> assertThat(doctor(cluster, "--user=root:secret").out()).contains("[low-space]", "/app/jobs/"));
        cluster.ctlUntilDone(1, "--user=root:secret", "get", "any");
        cluster.ctlUntilDone(2, "--user=root:secret", "get", "any");
        assertThat(doctor(cluster, "--user=tenant:secret").out())
                .contains("[low-space]", "m1")
                .doesNotContain("/app", "[heavy-clients]");
        assertThat(doctor(cluster, "--user=root:wrong").exit()).isOne();
        assertThatThrownBy(() -> ask(cluster, 0, admin -> admin.clients(NoArguments.getDefaultInstance())))
                .hasMessageContaining("user name is empty");

        cluster.member(1).kill();
        cluster.member(2).kill();
        awaitFinding(cluster, 3, "the quorum is lost", "Without a login");
        Command.Result result = doctor(cluster, "--user=root:secret", "--write-out=json");
        assertThat(result.err()).contains("a login needs a leader");
        // Findings repeat the endpoints that the caller has named.
        String told = result.out().replaceAll("(The endpoint|dial tcp) \\S+", "");
        assertThat(told).doesNotContain("m1", "/app", "127.0.0.1");
        JsonObject json = JsonParser.parseString(result.out()).getAsJsonObject();
        assertThat(json.get("action_needed").getAsBoolean()).isTrue();
        assertThat(json.getAsJsonArray("findings")
                        .get(0)
                        .getAsJsonObject()
                        .get("runbook")
                        .getAsString())
                .isEqualTo("docs/operate/runbooks.md#lost-quorum");
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldNameAMemberUnderRepair() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(
                directory, List.of("--auto-repair", "--repair-empty-data-dir"), ours(), ours(), ours())) {
            cluster.makeLeader(0);
            ServerProcess emptied = cluster.member(2);
            emptied.kill();
            emptied.withoutData().startWith("repairBeforeJoin=sleep(\"1h\")");
            CompletableFuture<?> start = CompletableFuture.runAsync(() -> emptied.tryStart(LIMIT));
            await().atMost(LIMIT)
                    .until(() -> cluster.ctl(0, "member", "list").out().contains("unstarted"));
            awaitFinding(cluster, 2, "m2 is under repair", "#damaged-member");
            emptied.kill();
            start.join();

            emptied.startWith("").start();
            await().atMost(LIMIT)
                    .untilAsserted(() -> assertThat(events(cluster))
                            .containsSubsequence(
                                    "m2 is repaired and votes again",
                                    "m2 was added as a learner by a repair",
                                    "m2 was removed"));
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldNameFullDisksCertificatesAndAlarmsBesideEtcd() throws Exception {
        Path audit = Files.createDirectory(directory.resolve("audit"));
        String mount = "mount -t tmpfs -o mode=700,size=";
        assumeTrue(
                Command.run(
                                        List.of(
                                                "unshare",
                                                "--map-root-user",
                                                "--mount",
                                                "sh",
                                                "-c",
                                                mount + "8k tmpfs " + audit),
                                        LIMIT)
                                .exit()
                        == 0,
                "Skipped: needs a mount namespace");
        Path certificate = directory.resolve("server.crt");
        Path key = directory.resolve("server.key");
        Authority.write(new Authority().client("soon", Instant.now().plus(Duration.ofMinutes(30))), certificate, key);

        try (ProcessCluster cluster = ProcessCluster.empty(directory)) {
            cluster.prepare(ours());
            cluster.prepare(ours());
            cluster.prepare(real());
            Path data = Files.createDirectories(cluster.member(0).dataDirectory());
            cluster.member(0)
                    .through(
                            "unshare",
                            "--map-root-user",
                            "--mount",
                            "sh",
                            "-c",
                            mount + "8k tmpfs " + audit + " && " + mount + "110m tmpfs " + data + " && exec \"$@\"",
                            "-")
                    .withFlags(cluster.flags(0, "new", "--audit-log=" + audit.resolve("audit.log"), "--audit-sync"));
            cluster.member(1)
                    .withFlags(cluster.flags(
                            1,
                            "new",
                            "--listen-metrics-urls=https://127.0.0.1:" + Ports.next(),
                            "--cert-file=" + certificate,
                            "--key-file=" + key));
            cluster.member(2).withFlags(cluster.flags(2, "new"));
            cluster.start(0, 1, 2);
            cluster.makeLeader(2);
            awaitFinding(
                    cluster,
                    3,
                    "The disk of m0 has little space left",
                    "--cert-file (CN=soon) expires in ",
                    "m2 ",
                    "leader",
                    "unknown");

            await().atMost(LIMIT)
                    .until(() -> cluster.ctl(0, "--command-timeout=1s", "put", "k".repeat(1000), "v")
                                    .exit()
                            != 0);
            soon(() -> assertThat(Etcdutl.ours(
                                    "doctor", "--endpoints=" + cluster.member(0).target())
                            .out())
                    .contains("The audit of m0 is failing", "#failing-audit"));
            afterFinding(cluster);

            var ignored = cluster.client(1)
                    .maintenance()
                    .alarm(AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                            .setAlarm(AlarmType.CORRUPT)
                            .setMemberID(cluster.client(2).status().getHeader().getMemberId())
                            .build());
            awaitFinding(cluster, 3, "CORRUPT alarm", "the alarm names m2");

            Command.Result ofEtcd =
                    Etcdutl.ours("doctor", "--endpoints=" + cluster.member(2).target());
            assertThat(ofEtcd.exit()).isOne();
            assertThat(ofEtcd.err()).contains("the endpoint is etcd");
            assertThat(doctor(cluster, "--command-timeout=0").exit()).isOne();
            cluster.signal(2, "STOP");
            awaitFinding(cluster, 3, "m2 is stuck");

            cluster.member(0).kill();
            cluster.member(1).kill();
            cluster.signal(2, "CONT");
            awaitFinding(cluster, 3, "No leader", cluster.member(2).target() + " knows none", "connection refused");
            assertThat(doctor(cluster).out()).doesNotContain("(..)");
        }
    }
}
