package dev.cairn.supervisor.join;

import static dev.cairn.supervisor.replacement.FakeCluster.urls;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.replacement.FakeCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Member 1 restarts with a list of three. */
class CopyCheckTest {
    private static final String ALWAYS_ALONE = "1=a,0=a";
    private static final String SHRUNK = "1=a,0=a,8=e";
    private static final String LIST = "m1=" + url(1) + ",m2=" + url(2) + ",m3=" + url(3);

    private final Map<String, Presence> answers = new HashMap<>();

    private static String url(int id) {
        return urls(id).get(0);
    }

    private static Member voter(int id) {
        return new Member(id, urls(id), false, "m" + id, List.of("http://localhost:2379"));
    }

    private static Member newLearner(int id) {
        return new Member(id, urls(id), true, "", List.of());
    }

    private static @Nullable CopyCheck check(String list, String ids, Member... recorded) {
        return CopyCheck.of(
                FakeCluster.config("--name=m1", "--initial-advertise-peer-urls=" + url(1), "--initial-cluster=" + list),
                new RepairRecord(
                        RepairRecord.Step.NONE,
                        RepairReason.NONE,
                        new MemberIdentity(FakeCluster.ID, 1),
                        List.of(recorded)),
                DirectoryIds.parse(ids));
    }

    private @Nullable Obstacle obstacle(String ids) {
        Refusal refusal = Objects.requireNonNull(check(LIST, ids, voter(1))).refusal(answers);
        return refusal == null ? null : refusal.obstacle();
    }

    private void runs(Member peer, String ids, boolean hasLeader) {
        answers.put(
                peer.peerUrls().get(0),
                new Presence(Presence.Kind.RUNS, peer.peerUrls(), FakeCluster.ID, List.of(peer), ids, hasLeader));
    }

    private static Presence empty(int id) {
        return new Presence(Presence.Kind.EMPTY, urls(id), 0, List.of(), "", false);
    }

    @Test
    void shouldApplyOnlyToASoleVoterThatHasRunAndListsOthers() {
        assertThat(check(LIST, SHRUNK, voter(1), newLearner(2))).isNotNull();
        assertThat(check(LIST, ALWAYS_ALONE)).isNotNull();

        assertThat(check(LIST, SHRUNK)).isNull();
        assertThat(check(LIST, "", voter(1))).isNull();
        assertThat(check(LIST, ALWAYS_ALONE, voter(1), voter(2))).isNull();
        assertThat(check(LIST, ALWAYS_ALONE, newLearner(1), voter(2))).isNull();
        assertThat(check("renamed=" + url(1), ALWAYS_ALONE, voter(1))).isNull();
    }

    @Test
    void shouldWaitForEveryPeerUnlessTheClusterHasShrunk() {
        answers.put(url(2), empty(2));
        assertThat(obstacle(ALWAYS_ALONE)).isEqualTo(Obstacle.MAY_HAVE_GROWN);
        assertThat(obstacle(SHRUNK)).isNull();

        answers.put(url(3), empty(2));
        assertThat(obstacle(ALWAYS_ALONE)).as("with a stale name").isEqualTo(Obstacle.MAY_HAVE_GROWN);
        answers.put(url(3), empty(3));
        assertThat(obstacle(ALWAYS_ALONE)).isNull();
    }

    @Test
    void shouldRecognizeAnOldCopyByAMemberThatHasJoinedSince() {
        runs(voter(2), "2=b,1=a,0=a", false);
        assertThat(obstacle(ALWAYS_ALONE)).isEqualTo(Obstacle.OLD_COPY);
        assertThat(obstacle(SHRUNK)).isEqualTo(Obstacle.OLD_COPY);

        runs(voter(2), "2=b,0=a", true);
        assertThat(obstacle(SHRUNK)).as("after the replacement of member 1").isEqualTo(Obstacle.OLD_COPY);
    }

    @Test
    void shouldRecognizeAnOldCopyWhileTheLaterMemberMakesItsOwnCheck() {
        answers.put(url(3), empty(3));
        for (String ids : List.of("2=b,1=a,0=a", "2=b,8=e,0=a")) {
            answers.put(url(2), Presence.stopped(urls(2), List.of(voter(2)), ids));
            assertThat(obstacle(ALWAYS_ALONE)).isEqualTo(Obstacle.OLD_COPY);
        }
    }

    @Test
    void shouldStopACloneAndNotItsOriginal() {
        Refusal clone = Obstacle.COPY_OF_PEER.with(url(2));
        CopyCheck ofClone = Objects.requireNonNull(check(LIST, SHRUNK, voter(1).withPeerUrls(urls(2))));
        assertThat(ofClone.refusal(answers)).isEqualTo(clone);

        runs(voter(1).withPeerUrls(urls(2)), ALWAYS_ALONE, true);
        assertThat(Objects.requireNonNull(check(LIST, ALWAYS_ALONE)).refusal(answers))
                .as("without a record")
                .isEqualTo(clone);

        answers.put(url(2), Presence.stopped(urls(2), List.of(voter(1)), ALWAYS_ALONE));
        answers.put(url(3), empty(3));
        assertThat(obstacle(ALWAYS_ALONE)).isNull();
    }

    @Test
    void shouldStartBesideMembersThatProveNothing() {
        answers.put(url(3), empty(3));
        runs(newLearner(2), "2=b,1=a,0=a", true);
        assertThat(obstacle(ALWAYS_ALONE))
                .as("a join that a crash has interrupted")
                .isNull();

        runs(voter(2), "2=b,1=a,0=a", false);
        assertThat(obstacle("1=a,0=a,2=b"))
                .as("a member that has missed its removal")
                .isNull();
        assertThat(obstacle("1=f,8=e,0=f"))
                .as("a member from before a recovery")
                .isNull();
        runs(voter(2), "2=b,8=e,0=a", false);
        assertThat(obstacle(SHRUNK))
                .as("a member that left before this one joined")
                .isNull();
    }

    @Test
    void shouldStartBesideEtcdAlthoughAPeerIsDown() {
        runs(voter(2), "", true);
        assertThat(obstacle(ALWAYS_ALONE)).isNull();
    }

    @Test
    void shouldWaitWhileItsPeersServeAnotherCluster() {
        runs(voter(2), "2=b,3=c,0=b", true);
        runs(voter(3), "3=c,2=b,0=b", true);
        assertThat(obstacle(ALWAYS_ALONE)).isEqualTo(Obstacle.SEVERAL_CLUSTERS);
        assertThat(obstacle(SHRUNK)).as("on machines that it has given up").isNull();
    }
}
