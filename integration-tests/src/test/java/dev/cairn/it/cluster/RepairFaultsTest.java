package dev.cairn.it.cluster;

import static dev.cairn.it.cluster.Group.LIMIT;
import static dev.cairn.it.cluster.Group.ours;
import static dev.cairn.it.cluster.Repairs.EMPTY_FLAG;
import static dev.cairn.it.cluster.Repairs.FLAG;
import static dev.cairn.it.cluster.Repairs.assertWhole;
import static dev.cairn.it.cluster.Repairs.awaitLine;
import static dev.cairn.it.cluster.Repairs.awaitVoter;
import static dev.cairn.it.cluster.Repairs.count;
import static org.assertj.core.api.Assertions.assertThat;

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
        try (Group group = Group.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            Repairs.fill(group);
            ServerProcess member = group.member(2);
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
            assertWhole(group);
            assertThat(count(member, "the cluster has replaced this member")).isOne();
            assertThat(member.dataDirectory().resolve("member/set-aside/lmdb/data.mdb"))
                    .isNotEmptyFile();
        }
    }

    @Test
    void shouldResumeAfterACrashOfThePeerAtEachStep() throws IOException {
        try (Group group =
                Group.bootstrapWithFailPoints(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            Repairs.fill(group);
            ServerProcess member = group.member(2);
            Repairs.damageLog(member);
            String failPoints = "repairAfterRemove=panic;repairAfterAdd=panic";
            FailPointControl.set(group.member(0), "failpoints", failPoints);
            FailPointControl.set(group.member(1), "failpoints", failPoints);
            CompletableFuture<Void> started = CompletableFuture.runAsync(member::start);

            for (int crash = 0; crash < 2; crash++) {
                member.await(
                        "the crash of a peer",
                        LIMIT,
                        () -> !group.member(0).isRunning() || !group.member(1).isRunning());
                group.member(group.member(0).isRunning() ? 1 : 0)
                        .startWith(failPoints)
                        .start();
            }

            started.join();
            awaitVoter(member);
            assertWhole(group);
            assertThat(count(member, "the cluster has replaced this member")).isOne();
        }
    }

    @Test
    void shouldRepairTwoOfFiveOneAfterTheOther() {
        List<String> flags = List.of(FLAG, EMPTY_FLAG, "--max-learners=3", "--strict-reconfig-check=false");
        try (Group group = Group.bootstrap(directory, flags, ours(), ours(), ours(), ours(), ours())) {
            Repairs.fill(group);
            for (int i : List.of(3, 4)) {
                group.member(i).kill();
                group.member(i).withoutData();
            }

            group.start(3, 4);

            awaitVoter(group.member(3));
            awaitVoter(group.member(4));
            assertWhole(group);
            assertThat(group.member(0).log().lines())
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
        try (Group group = Group.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours(), ours(), ours())) {
            Repairs.fill(group);
            ServerProcess member = group.member(2);
            member.kill();
            member.withoutData().start();
            awaitVoter(member);
            for (int i = 0; i < group.size(); i++) {
                group.member(i).kill();
            }

            CompletableFuture<Void> started = CompletableFuture.runAsync(member.withoutData()::start);
            member.await("its bootstrap", LIMIT, () -> count(member, "starting local member") == 2);
            group.start(0, 1);

            started.join();
            member.await("its second repair", LIMIT, () -> count(member, "repair: finished") == 2);
            assertWhole(group);
        }
    }

    /** {@code -Dcairn.repair.leader} names another leader than etcd, such as an earlier build of Cairn. */
    @Test
    void shouldReceiveTheStoreOfALeaderThatKnowsNoRepairs() throws Exception {
        Path leader =
                Path.of(System.getProperty("cairn.repair.leader", Group.real().toString()));
        List<String> flags = List.of("--snapshot-count=100", "--snapshot-catchup-entries=20");
        try (Group group = Group.bootstrap(directory, flags, leader, ours(), ours())) {
            group.client(0).putMany("many", 2500);
            Repairs.fill(group);
            group.makeLeader(0);
            ServerProcess member = group.member(2);
            member.kill();

            member.withoutData()
                    .withFlags(group.flags(2, "existing", FLAG, EMPTY_FLAG))
                    .start();

            awaitVoter(member);
            assertThat(member.log()).contains("restored snapshot");
            assertWhole(group);
        }
    }

    @Test
    void shouldReplaceAReplicaByAReplica() {
        try (Group group = Group.bootstrap(directory, List.of(FLAG, EMPTY_FLAG), ours())) {
            group.client(0).put("marked", Repairs.VALUE, 0);
            int number = group.prepare(ours());
            ServerProcess replica = group.member(number);
            group.changeUntilDone("member", "add", "m1", "--learner", "--peer-urls=" + replica.peerUrl());
            replica.withFlags(group.flags(number, "existing", FLAG, EMPTY_FLAG, "--replica"))
                    .start();
            assertThat(replica.log()).as("an added member").doesNotContain("repair: ");
            String oldId = group.id(number);

            replica.kill();
            replica.withoutData().start();

            assertThat(group.values(number, "marked")).containsExactly(Repairs.VALUE);
            replica.await("the end", LIMIT, () -> replica.page("/metrics").contains("cairn_repair_active 0"));
            assertThat(Repairs.members(group, 0))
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
        try (Group group = Group.bootstrap(directory, PeerTls.FILES, flags, ours(), ours(), ours())) {
            Repairs.fill(group);
            ServerProcess member = group.member(2);
            member.kill();
            member.withoutData();

            member.withFlags(withClientCertificate(group, flags, "m1"));
            CompletableFuture<String> end = CompletableFuture.supplyAsync(() -> member.tryStart(LIMIT));
            awaitLine(member, "the peer certificate is not that of member");
            member.kill();
            end.join();

            member.withFlags(withClientCertificate(group, flags, "m2")).start();
            awaitVoter(member);
            assertWhole(group);
        }
    }

    private String[] withClientCertificate(Group group, List<String> flags, String name) {
        List<String> all = new ArrayList<>(flags);
        all.add("--peer-client-cert-file=" + directory.resolve(name + ".crt"));
        all.add("--peer-client-key-file=" + directory.resolve(name + ".key"));
        return group.flags(2, "new", all.toArray(String[]::new));
    }
}
