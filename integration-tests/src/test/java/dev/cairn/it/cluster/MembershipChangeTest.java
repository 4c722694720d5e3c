package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.parallel.MostlyWaits;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Members join, are promoted, move and are removed while the cluster keeps running, with members of ours and of etcd.
 */
@Timeout(300)
class MembershipChangeTest {
    @TempDir
    Path directory;

    @Test
    @MostlyWaits
    void shouldGrowFromOneToThreeAndShrinkAgain() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            cluster.ctlUntilDone(0, "put", "alone", "v");
            for (int i = 1; i < 3; i++) {
                cluster.addVoter(ours());
                assertThat(cluster.values(i, "alone")).containsExactly("v");
                if (i == 1) {
                    // One of two is no quorum: nobody can be asked, and none is lost.
                    assertThat(cluster.member(0).logTail()).doesNotContain("peer became inactive");
                    assertThat(cluster.member(1).logTail()).doesNotContain("failed to reach the peer URL");
                }
                cluster.ctlUntilDone(i, "put", "with" + i, "v");
                cluster.awaitEqualStores();
            }
            assertThat(cluster.ctlUntilDone(2, "member", "list").lines()).hasSize(3);

            String third = cluster.id(2);
            cluster.changeUntilDone("member", "remove", third);
            assertThat(cluster.member(2).awaitEnd(LIMIT)).isZero();
            assertThat(cluster.member(2).logTail())
                    .contains("the member has been permanently removed from the cluster");
            // A removed member cannot start again.
            assertThat(cluster.member(2).tryStart(Duration.ofSeconds(30))).isNotNull();
            cluster.ctlUntilDone(0, "put", "without", "v");
            assertThat(cluster.values(1, "without")).containsExactly("v");
        }
    }

    @Test
    @MostlyWaits
    void shouldPromoteALearnerThroughAFollower() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            cluster.ctlUntilDone(0, "put", "k", "v");
            int learner = cluster.prepare(ours());
            cluster.changeUntilDone(
                    "member",
                    "add",
                    "m3",
                    "--learner",
                    "--peer-urls=" + cluster.member(learner).peerUrl());
            int follower = (cluster.awaitLeader() + 1) % 3;
            String id = cluster.ctlUntilDone(0, "member", "list")
                    .lines()
                    .filter(line -> line.contains(cluster.member(learner).peerUrl()))
                    .findFirst()
                    .orElseThrow()
                    .split(",")[0];
            assertThat(cluster.ctl(follower, "member", "promote", id).err())
                    .contains("can only promote a learner member which is in sync with leader");

            cluster.member(learner).withFlags(cluster.flags(learner, "existing"));
            cluster.start(learner);
            assertThat(cluster.ctl(learner, "get", "k").err()).contains("rpc not supported for learner");
            assertThatThrownBy(() -> health(cluster, learner)).hasMessageContaining("rpc not supported for learner");
            await().atMost(LIMIT)
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> cluster.ctl(follower, "member", "promote", id).exit() == 0);
            assertThat(cluster.values(learner, "k")).containsExactly("v");
            assertThat(health(cluster, learner)).isEqualTo(ServingStatus.SERVING);
            cluster.makeLeader(learner);
            cluster.awaitEqualStores();
        }
    }

    private static ServingStatus health(ProcessCluster cluster, int member) {
        try (StubClient client = StubClient.retrying(cluster.member(member))) {
            return HealthGrpc.newBlockingStub(client.channel())
                    .check(HealthCheckRequest.getDefaultInstance())
                    .getStatus();
        }
    }

    @Test
    @MostlyWaits
    void shouldExplainHowToRejoinAfterDataLoss() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            cluster.ctlUntilDone(0, "put", "k", "v");
            String id = cluster.id(2);
            cluster.member(2).kill();
            cluster.member(2).withoutData();
            assertThat(cluster.member(2).tryStart(Duration.ofSeconds(30))).isNotNull();
            assertThat(cluster.member(2).logTail())
                    .contains("member " + id + " has already been bootstrapped")
                    .contains("etcdutl member replace");
            cluster.changeUntilDone("member", "remove", id);
            join(cluster, 2);
            assertThat(cluster.values(2, "k")).containsExactly("v");
        }
    }

    @Test
    void shouldRejectAnUnknownMember() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            int stranger = cluster.prepare(ours());
            cluster.member(stranger).withFlags(cluster.flags(stranger, "existing"));
            assertThat(cluster.member(stranger).tryStart(Duration.ofSeconds(30)))
                    .isNotNull();
            assertThat(cluster.member(stranger).logTail())
                    .contains("error validating peerURLs")
                    .contains("member count is unequal");
        }
    }

    /** A member of ours joins a cluster of etcd, and the reverse. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldJoinAClusterOfTheOtherImplementation(boolean oursBootstraps) {
        Path initialMember = oursBootstraps ? ours() : real();
        Path joiner = oursBootstraps ? real() : ours();
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, initialMember)) {
            cluster.ctlUntilDone(0, "put", "before", "v");
            int joined = cluster.prepare(joiner);
            join(cluster, joined);
            assertThat(cluster.values(joined, "before")).containsExactly("v");
            cluster.makeLeader(joined);
            cluster.ctlUntilDone(0, "put", "after", "v");
            cluster.awaitEqualStores();
        }
    }

    private static void join(ProcessCluster cluster, int member) {
        cluster.changeUntilDone(
                "member",
                "add",
                "m" + member,
                "--peer-urls=" + cluster.member(member).peerUrl());
        cluster.member(member).withFlags(cluster.flags(member, "existing"));
        cluster.start(member);
    }
}
