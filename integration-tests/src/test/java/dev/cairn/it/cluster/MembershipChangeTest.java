package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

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
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            group.ctlUntilDone(0, "put", "alone", "v");
            for (int i = 1; i < 3; i++) {
                join(group, group.prepare(Group.ours()));
                assertThat(group.values(i, "alone")).containsExactly("v");
                if (i == 1) {
                    // One of two is no quorum: nobody can be asked, and none is lost.
                    assertThat(group.member(0).logTail()).doesNotContain("peer became inactive");
                    assertThat(group.member(1).logTail()).doesNotContain("failed to reach the peer URL");
                }
                group.ctlUntilDone(i, "put", "with" + i, "v");
                group.awaitEqualStores();
            }
            assertThat(group.ctlUntilDone(2, "member", "list").lines()).hasSize(3);

            String third = group.id(2);
            group.changeUntilDone("member", "remove", third);
            assertThat(group.member(2).awaitEnd(Group.LIMIT)).isZero();
            assertThat(group.member(2).logTail()).contains("the member has been permanently removed from the cluster");
            // A removed member cannot start again.
            assertThat(group.member(2).tryStart(Duration.ofSeconds(30))).isNotNull();
            group.ctlUntilDone(0, "put", "without", "v");
            assertThat(group.values(1, "without")).containsExactly("v");
        }
    }

    @Test
    @MostlyWaits
    void shouldPromoteALearnerThroughAFollower() {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours())) {
            group.ctlUntilDone(0, "put", "k", "v");
            int learner = group.prepare(Group.ours());
            group.changeUntilDone(
                    "member",
                    "add",
                    "m3",
                    "--learner",
                    "--peer-urls=" + group.member(learner).peerUrl());
            int follower = (group.awaitLeader() + 1) % 3;
            String id = group.ctlUntilDone(0, "member", "list")
                    .lines()
                    .filter(line -> line.contains(group.member(learner).peerUrl()))
                    .findFirst()
                    .orElseThrow()
                    .split(",")[0];
            assertThat(group.ctl(follower, "member", "promote", id).err())
                    .contains("can only promote a learner member which is in sync with leader");

            group.member(learner).withFlags(group.flags(learner, "existing"));
            group.start(learner);
            assertThat(group.ctl(learner, "get", "k").err()).contains("rpc not supported for learner");
            assertThatThrownBy(() -> health(group, learner)).hasMessageContaining("rpc not supported for learner");
            await().atMost(Group.LIMIT)
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> group.ctl(follower, "member", "promote", id).exit() == 0);
            assertThat(group.values(learner, "k")).containsExactly("v");
            assertThat(health(group, learner)).isEqualTo(ServingStatus.SERVING);
            group.makeLeader(learner);
            group.awaitEqualStores();
        }
    }

    private static ServingStatus health(Group group, int member) {
        try (Client client = new Client(group.member(member))) {
            return HealthGrpc.newBlockingStub(client.channel())
                    .check(HealthCheckRequest.getDefaultInstance())
                    .getStatus();
        }
    }

    @Test
    @MostlyWaits
    void shouldExplainHowToRejoinAfterDataLoss() {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours())) {
            group.ctlUntilDone(0, "put", "k", "v");
            String id = group.id(2);
            group.member(2).kill();
            group.member(2).withoutData();
            assertThat(group.member(2).tryStart(Duration.ofSeconds(30))).isNotNull();
            assertThat(group.member(2).logTail())
                    .contains("member " + id + " has already been bootstrapped")
                    .contains("etcdctl member remove " + id + ", etcdctl member add m2 --peer-urls="
                            + group.member(2).peerUrl());
            group.changeUntilDone("member", "remove", id);
            join(group, 2);
            assertThat(group.values(2, "k")).containsExactly("v");
        }
    }

    @Test
    void shouldRejectAnUnknownMember() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            int stranger = group.prepare(Group.ours());
            group.member(stranger).withFlags(group.flags(stranger, "existing"));
            assertThat(group.member(stranger).tryStart(Duration.ofSeconds(30))).isNotNull();
            assertThat(group.member(stranger).logTail())
                    .contains("error validating peerURLs")
                    .contains("member count is unequal");
        }
    }

    /** A member of ours joins a cluster of etcd, and the reverse. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldJoinAClusterOfTheOtherImplementation(boolean oursBootstraps) {
        Path initialMember = oursBootstraps ? Group.ours() : Group.real();
        Path joiner = oursBootstraps ? Group.real() : Group.ours();
        try (Group group = Group.bootstrap(directory, initialMember)) {
            group.ctlUntilDone(0, "put", "before", "v");
            int joined = group.prepare(joiner);
            join(group, joined);
            assertThat(group.values(joined, "before")).containsExactly("v");
            group.makeLeader(joined);
            group.ctlUntilDone(0, "put", "after", "v");
            group.awaitEqualStores();
        }
    }

    private static void join(Group group, int member) {
        group.changeUntilDone(
                "member",
                "add",
                "m" + member,
                "--peer-urls=" + group.member(member).peerUrl());
        group.member(member).withFlags(group.flags(member, "existing"));
        group.start(member);
    }
}
