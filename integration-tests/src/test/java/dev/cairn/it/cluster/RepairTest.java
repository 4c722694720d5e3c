package dev.cairn.it.cluster;

import static dev.cairn.it.cluster.Repairs.EMPTY_FLAG;
import static dev.cairn.it.cluster.Repairs.FLAG;
import static dev.cairn.it.cluster.Repairs.VALUE;
import static dev.cairn.it.cluster.Repairs.assertWhole;
import static dev.cairn.it.cluster.Repairs.awaitLine;
import static dev.cairn.it.cluster.Repairs.awaitVoter;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.PeerTlsMode;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: with {@code --auto-repair} a damaged or emptied member votes again without an operator, and is left alone where
 * that would be wrong. Method: real processes, whose files the test damages. {@link RepairFaultsTest} has the slow
 * cases.
 */
@Timeout(300)
class RepairTest {
    @TempDir
    Path directory;

    @Test
    void shouldRepairARunningLeaderAndAnEmptiedMemberInTheirProcesses() {
        try (ProcessCluster cluster =
                ProcessCluster.unstarted(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            // The second initial member meets a member without a quorum, and the third one a cluster that serves.
            CompletableFuture<Void> first = CompletableFuture.runAsync(() -> cluster.start(0));
            await().atMost(LIMIT)
                    .ignoreException(UncheckedIOException.class)
                    .until(() -> cluster.member(0).log().contains("serving peer traffic"));
            cluster.start(1);
            first.join();
            cluster.start(2);
            Repairs.fill(cluster);
            for (int i = 0; i < cluster.size(); i++) {
                assertThat(cluster.member(i).log()).as("a new cluster").doesNotContain("repair: ");
            }

            cluster.makeLeader(1);
            ServerProcess leader = cluster.member(1);
            String oldId = cluster.id(1);
            leader.await("a read of the damage", LIMIT, () -> {
                if (Repairs.damage(leader, "lmdb")) {
                    cluster.ctl(1, "get", "marked", "--consistency=s", "--command-timeout=2s");
                }
                return leader.log().contains("repair: begun");
            });
            awaitVoter(leader);
            assertThat(cluster.id(1)).isNotEqualTo(oldId);
            assertThat(leader.dataDirectory().resolve("member/set-aside/lmdb/data.mdb"))
                    .isNotEmptyFile();
            assertThat(leader.page("/metrics"))
                    .contains(
                            "cairn_repair_steps_total{step=\"begun\"} 1",
                            "cairn_repair_steps_total{step=\"set_aside\"} 1",
                            "cairn_repair_steps_total{step=\"joined\"} 1",
                            "cairn_repair_steps_total{step=\"promoted\"} 1");

            cluster.member(2).kill();
            cluster.member(2).withoutData().start();
            awaitVoter(cluster.member(2));
            assertWhole(cluster);
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldRepairBesideAnEtcdLeaderWithUsersCertificatesAndAnAlarm() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(), PeerTlsMode.FILES, real(), ours(), ours())) {
            Repairs.fill(cluster);
            cluster.makeLeader(0);
            String alarm = "{\"action\":\"ACTIVATE\",\"alarm\":\"CORRUPT\",\"memberID\":\""
                    + Long.toUnsignedString(Long.parseUnsignedLong(cluster.id(2), 16)) + "\"}";
            cluster.ctl(0, "user", "add", "root:secret").success();
            cluster.ctl(0, "user", "grant-role", "root", "root").success();
            assertThat(Http.request(
                            cluster.member(1), "POST", cluster.member(1).clientUrl() + "/v3/maintenance/alarm", alarm))
                    .startsWith("200");
            cluster.ctl(0, "auth", "enable").success();

            Repairs.damageLog(cluster.member(2));
            cluster.member(2)
                    .withFlags(cluster.flags(2, "new", FLAG, EMPTY_FLAG))
                    .start();
            awaitVoter(cluster.member(2));

            String root = "--user=root:secret";
            assertThat(cluster.ctlUntilDone(0, root, "alarm", "list")).isEmpty();
            assertThat(cluster.ctlUntilDone(2, root, "get", "marked")).contains(VALUE);
            cluster.ctlUntilDone(0, root, "auth", "disable");
            assertWhole(cluster);
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldRepairWithUsersAndAuditEachChange() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.unstarted(directory, List.of(), ours(), ours(), ours())) {
            for (int i = 0; i < cluster.size(); i++) {
                String audit = "--audit-log=" + directory.resolve("audit" + i);
                cluster.member(i).withFlags(cluster.flags(i, "new", FLAG, EMPTY_FLAG, audit, "--bcrypt-cost=4"));
            }
            cluster.start(0, 1, 2);
            Repairs.fill(cluster);
            String oldId = cluster.id(2);
            cluster.ctl(0, "user", "add", "root:secret").success();
            cluster.ctl(0, "user", "grant-role", "root", "root").success();
            cluster.ctl(0, "auth", "enable").success();

            cluster.member(2).kill();
            cluster.member(2).withoutData().start();
            awaitVoter(cluster.member(2));

            assertThat(cluster.ctlUntilDone(2, "--user=root:secret", "get", "marked"))
                    .contains(VALUE);
            assertThat(cluster.ctl(2, "get", "marked").exit()).isNotZero();
            await().atMost(LIMIT).untilAsserted(() -> {
                StringBuilder lines = new StringBuilder();
                for (int i = 0; i < cluster.size(); i++) {
                    lines.append(Files.readString(directory.resolve("audit" + i)));
                }
                assertThat(lines).contains("MemberRemove", oldId + " repair of m2", "MemberAdd", "MemberPromote");
            });
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldReplaceAnOlderCopyAndAVolumeThatReturnsAfterItsRepair() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            cluster.makeLeader(0);
            ServerProcess member = cluster.member(2);
            Path ids = member.dataDirectory().resolve("member/wal/directory-ids");
            await().atMost(LIMIT).until(() -> Files.readString(ids).contains("served true"));
            member.terminate(LIMIT);
            Path older = copy(member.dataDirectory(), "older");
            Path late = copy(member.dataDirectory(), "late");
            member.start();
            Repairs.fill(cluster);

            for (Path volume : List.of(older, late)) {
                long repairs = Repairs.count(member, "repair: finished");
                member.kill();
                Files.move(volume, member.withoutData().dataDirectory(), StandardCopyOption.REPLACE_EXISTING);
                member.start();
                member.await("its repair", LIMIT, () -> Repairs.count(member, "repair: finished") > repairs);
                assertWhole(cluster);
                assertThat(member.dataDirectory().resolve("member/set-aside"))
                        .isDirectoryContaining("glob:**/lmdb")
                        .isDirectoryNotContaining("glob:**/contained");
            }
        }
    }

    private Path copy(Path source, String name) throws IOException {
        Path copy = directory.resolve(name);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(source.relativize(file)));
            }
        }
        return copy;
    }

    @Test
    void shouldKeepItsFilesWithoutAQuorumAndStayOutAfterItsRemoval() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            Repairs.fill(cluster);
            String id = cluster.id(2);
            ServerProcess damaged = cluster.member(2);
            Repairs.damageLog(damaged);
            cluster.member(1).kill();

            String pages = "http://127.0.0.1:" + Ports.next();
            damaged.withFlags(cluster.flags(2, "new", FLAG, EMPTY_FLAG, "--listen-metrics-urls=" + pages));
            CompletableFuture<String> end = CompletableFuture.supplyAsync(() -> damaged.tryStart(LIMIT));
            awaitLine(damaged, "quorum without this member");
            assertThat(Http.request(damaged, "GET", pages + "/livez", "")).startsWith("200");
            assertThat(Http.request(damaged, "GET", pages + "/readyz", ""))
                    .startsWith("503")
                    .contains("quorum without this member");
            assertThat(Http.request(damaged, "GET", pages + "/metrics", "")).contains("cairn_repair_active 1");
            assertThat(Http.request(damaged, "POST", damaged.peerUrl() + "/leases", ""))
                    .as("to a follower, 404 would mean that its lease has ended")
                    .startsWith("503");
            damaged.kill();
            end.join();

            cluster.start(1);
            cluster.changeUntilDone("member", "remove", id);
            assertThat(damaged.tryStart(LIMIT)).endsWith("exit code 0");
            assertThat(damaged.logTail()).contains("permanently removed");
            assertThat(damaged.dataDirectory().resolve("member/wal")).isNotEmptyDirectory();
            assertThat(damaged.dataDirectory().resolve("member/set-aside")).doesNotExist();

            assertThat(damaged.withoutData().tryStart(LIMIT)).endsWith("exit code 0");
            assertThat(Repairs.members(cluster, 0)).hasSize(2);
        }
    }

    @Test
    void shouldLeaveAMissingVolumeAndAMemberThatNoStoreCouldReach() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAG), ours(), ours(), ours())) {
            Repairs.fill(cluster);
            cluster.makeLeader(0);
            List<String> before = Repairs.members(cluster, 0);
            ServerProcess member = cluster.member(2);
            member.terminate(LIMIT);
            Path volume = Files.move(member.dataDirectory(), directory.resolve("volume"));

            assertThat(member.withFlags(cluster.flags(2, "existing", FLAG)).tryStart(LIMIT))
                    .endsWith("exit code 1");
            assertThat(member.logTail()).contains("its volume may not be mounted");

            Files.move(volume, member.withoutData().dataDirectory(), StandardCopyOption.REPLACE_EXISTING);
            String elsewhere = "--listen-peer-urls=http://127.0.0.1:" + Ports.next();
            member.withFlags(cluster.flags(2, "existing", FLAG, elsewhere, "--scrub-interval=1s"))
                    .start();
            assertThat(Repairs.damage(member, "lmdb")).isTrue();
            awaitLine(member, "the peer cannot dial " + member.peerUrl());
            assertThat(Repairs.members(cluster, 0)).isEqualTo(before);
        }
    }

    @Test
    void shouldLeaveTheOnlyMemberAlone() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours())) {
            ServerProcess member = cluster.member(0);
            cluster.client(0).put("marked", VALUE);
            cluster.client(0).put("later", "v".repeat(5000));
            Repairs.damageLog(member);

            assertThat(member.tryStart(LIMIT)).endsWith("exit code 1");
            assertThat(member.logTail()).contains("repair: impossible", "docs/operate/runbooks.md#damaged-member");
            assertThat(member.dataDirectory().resolve("member/set-aside")).doesNotExist();
        }
    }
}
