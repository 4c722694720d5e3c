package dev.cairn.it.cluster;

import static dev.cairn.it.cluster.Repairs.EMPTY_FLAG;
import static dev.cairn.it.cluster.Repairs.FLAG;
import static dev.cairn.it.cluster.Repairs.assertWhole;
import static dev.cairn.it.cluster.Repairs.awaitLine;
import static dev.cairn.it.cluster.Repairs.awaitVoter;
import static dev.cairn.it.cluster.Repairs.count;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.PeerTlsMode;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: repairs survive crashes, each other, and unusual members. Method: real processes and their fail points. */
@Tag("long")
@Tag("faults")
@Timeout(600)
class RepairFaultsTest {
    private static final int EXIT_PANIC = 2;

    @TempDir
    Path directory;

    @Test
    void shouldResumeAfterACrashOfTheMemberAtEachStep() throws IOException {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            Repairs.fill(cluster);
            ServerProcess member = cluster.member(2);
            Repairs.damageLog(member);

            for (String terms : List.of(
                    "repairBeforeAsk=panic",
                    "repairBeforeSaveID=panic",
                    "repairBeforeSetAside=panic",
                    "repairBeforeSetAside=2*sleep(0)->panic",
                    "repairBeforeJoin=panic",
                    "repairAfterJoin=panic",
                    "beforePublishing=panic",
                    "repairBeforePromote=panic")) {
                member.startWith(terms).tryStart(LIMIT);
                assertThat(member.awaitEnd(LIMIT))
                        .as(terms + "\n" + member.logTail())
                        .isEqualTo(EXIT_PANIC);
            }
            member.startWith("").start();

            awaitVoter(member);
            assertWhole(cluster);
            assertThat(count(member, "the cluster has replaced this member")).isOne();
            assertThat(member.dataDirectory().resolve("member/set-aside/lmdb/data.mdb"))
                    .isNotEmptyFile();
        }
    }

    @Test
    void shouldResumeAfterACrashOfThePeerAtEachStep() throws IOException {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(
                directory, List.of(FLAG, EMPTY_FLAG), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            Repairs.fill(cluster);
            ServerProcess member = cluster.member(2);
            Repairs.damageLog(member);
            String failPoints = "repairAfterRemove=panic;repairAfterAdd=panic";
            FailPointControl.set(cluster.member(0), "failpoints", failPoints);
            FailPointControl.set(cluster.member(1), "failpoints", failPoints);
            CompletableFuture<Void> started = CompletableFuture.runAsync(member::start);

            for (int crash = 0; crash < 2; crash++) {
                member.await(
                        "the crash of a peer",
                        LIMIT,
                        () -> !cluster.member(0).isRunning()
                                || !cluster.member(1).isRunning());
                cluster.member(cluster.member(0).isRunning() ? 1 : 0)
                        .startWith(failPoints)
                        .start();
            }

            started.join();
            awaitVoter(member);
            assertWhole(cluster);
            assertThat(count(member, "the cluster has replaced this member")).isOne();
        }
    }

    @Test
    void shouldRepairTwoOfFiveOneAfterTheOther() {
        List<String> flags = List.of(FLAG, EMPTY_FLAG, "--max-learners=3", "--strict-reconfig-check=false");
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, flags, ours(), ours(), ours(), ours(), ours())) {
            Repairs.fill(cluster);
            for (int i : List.of(3, 4)) {
                cluster.member(i).kill();
                cluster.member(i).withoutData();
            }

            cluster.start(3, 4);

            awaitVoter(cluster.member(3));
            awaitVoter(cluster.member(4));
            assertWhole(cluster);
            assertThat(cluster.member(0).log().lines())
                    .filteredOn(line ->
                            line.contains("\"added-peer-is-learner\":true") || line.contains("\"promote member\""))
                    .map(line -> line.contains("\"promote member\""))
                    .containsExactly(false, true, false, true);
        }
    }

    /**
     * Its flags give the ID of an initial member, which the first repair has removed. No peer responds when it starts.
     */
    @Test
    void shouldRepairAgainAMemberThatHasBootstrappedTheClusterAnew() {
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            Repairs.fill(cluster);
            ServerProcess member = cluster.member(2);
            member.kill();
            member.withoutData().start();
            awaitVoter(member);
            for (int i = 0; i < cluster.size(); i++) {
                cluster.member(i).kill();
            }

            CompletableFuture<Void> started = CompletableFuture.runAsync(member.withoutData()::start);
            member.await("its bootstrap", LIMIT, () -> count(member, "starting local member") == 2);
            cluster.start(0, 1);

            started.join();
            member.await("its second repair", LIMIT, () -> count(member, "repair: finished") == 2);
            assertWhole(cluster);
        }
    }

    /** {@code -Dcairn.repair.leader} names another leader than etcd, such as an earlier build of Cairn. */
    @Test
    void shouldReceiveTheStoreOfALeaderThatKnowsNoRepairs() throws Exception {
        Path leader = Path.of(System.getProperty("cairn.repair.leader", real().toString()));
        List<String> flags = List.of("--snapshot-count=100", "--snapshot-catchup-entries=20");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, leader, ours(), ours())) {
            cluster.client(0).putMany("many", 2500);
            Repairs.fill(cluster);
            cluster.makeLeader(0);
            ServerProcess member = cluster.member(2);
            member.kill();

            member.withoutData()
                    .withFlags(cluster.flags(2, "existing", FLAG, EMPTY_FLAG))
                    .start();

            awaitVoter(member);
            assertThat(member.log()).contains("restored snapshot");
            assertWhole(cluster);
        }
    }

    @Test
    void shouldReplaceAReplicaByAReplica() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours())) {
            cluster.client(0).put("marked", Repairs.VALUE);
            int number = cluster.addLearner(ours(), FLAG, EMPTY_FLAG, "--replica");
            ServerProcess replica = cluster.member(number);
            assertThat(replica.log()).as("an added member").doesNotContain("repair: ");
            String oldId = cluster.id(number);

            replica.kill();
            replica.withoutData().start();

            assertThat(cluster.values(number, "marked")).containsExactly(Repairs.VALUE);
            replica.await("the end", LIMIT, () -> replica.page("/metrics").contains("cairn_repair_active 0"));
            assertThat(Repairs.members(cluster, 0))
                    .hasSize(2)
                    .noneMatch(row -> row.startsWith(oldId))
                    .anyMatch(row -> row.contains(", m1, ") && row.endsWith("true"));
        }
    }

    @Test
    void shouldRefuseTheCertificateOfAnotherMember() throws IOException {
        Authority authority = new Authority();
        authority.write(directory.resolve("ca.crt"));
        Authority.write(authority.issue("peer", "127.0.0.1"), directory.resolve("crt"), directory.resolve("key"));
        for (String name : List.of("m1", "m2")) {
            Authority.write(authority.client(name), directory.resolve(name + ".crt"), directory.resolve(name + ".key"));
        }
        List<String> flags = List.of(
                FLAG,
                EMPTY_FLAG,
                "--peer-cert-file=" + directory.resolve("crt"),
                "--peer-key-file=" + directory.resolve("key"),
                "--peer-trusted-ca-file=" + directory.resolve("ca.crt"));
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, flags, PeerTlsMode.FILES, ours(), ours(), ours())) {
            Repairs.fill(cluster);
            ServerProcess member = cluster.member(2);
            member.kill();
            member.withoutData();

            member.withFlags(withClientCertificate(cluster, flags, "m1"));
            CompletableFuture<String> end = CompletableFuture.supplyAsync(() -> member.tryStart(LIMIT));
            awaitLine(member, "the peer certificate is not that of member");
            member.kill();
            end.join();

            member.withFlags(withClientCertificate(cluster, flags, "m2")).start();
            awaitVoter(member);
            assertWhole(cluster);
        }
    }

    private String[] withClientCertificate(ProcessCluster cluster, List<String> flags, String name) {
        List<String> all = new ArrayList<>(flags);
        all.add("--peer-client-cert-file=" + directory.resolve(name + ".crt"));
        all.add("--peer-client-key-file=" + directory.resolve(name + ".key"));
        return cluster.flags(2, "new", all.toArray(String[]::new));
    }
}
