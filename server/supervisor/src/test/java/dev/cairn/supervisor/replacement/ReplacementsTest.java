package dev.cairn.supervisor.replacement;

import static dev.cairn.supervisor.replacement.FakeCluster.urls;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.IntendedMembers;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RepairIds;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.protocol.ReplaceResponse.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReplacementsTest {
    private FakeCluster fake = new FakeCluster(3);

    private static ReplaceRequest request(long member, long id) {
        return request(member, id, Mode.REPLACE);
    }

    private static ReplaceRequest request(long member, long id, Mode mode) {
        return new ReplaceRequest(
                new MemberIdentity(id == 0 ? 0 : FakeCluster.ID, id),
                "m" + member,
                urls(member),
                false,
                false,
                false,
                mode,
                "token");
    }

    private ReplaceResponse ask(ReplaceRequest request, Predicate<Member> mayAsk) {
        List<ReplaceResponse> answers = new ArrayList<>();
        fake.newPeer().serve(request, mayAsk, false, answers::add);
        fake.applyAll();
        assertThat(answers).hasSize(1);
        return answers.get(0);
    }

    private ReplaceResponse ask(long member, long id) {
        fake.connected.remove(id);
        return ask(request(member, id), any -> true);
    }

    private void assertWaits(ReplaceResponse answer, String reason, long stillMember) {
        assertThat(answer.kind()).isEqualTo(Kind.WAIT);
        assertThat(answer.refusal().text()).contains(reason);
        assertThat(fake.cluster.view().member(stillMember)).isNotNull();
    }

    /** Repairs the member to the end; returns its new ID. */
    private long repair(long member, long id) {
        ReplaceResponse answer = ask(member, id);
        assertThat(answer.kind()).as(answer.refusal().text()).isEqualTo(Kind.JOIN);
        long successor = answer.identity().memberId();
        fake.cluster.updateAttributes(successor, "m" + member, List.of());
        fake.cluster.promote(successor);
        fake.connected.add(successor);
        return successor;
    }

    /** Lets a peer remove member 3 and crash. */
    private void removeOnly() {
        fake.connected.remove(3L);
        fake.newPeer().serve(request(3, 3), any -> true, false, answer -> {});
        fake.proposed.remove().run();
        fake.proposed.clear();
        assertThat(fake.cluster.view().members()).hasSize(2);
    }

    private ReplaceResponse join(long member, boolean replica, Predicate<Member> mayAsk, boolean mayAdd) {
        var identity = new MemberIdentity(FakeCluster.ID, 0);
        var request =
                new ReplaceRequest(identity, "m" + member, urls(member), replica, true, false, Mode.REPLACE, "token");
        List<ReplaceResponse> answers = new ArrayList<>();
        fake.newPeer().serve(request, mayAsk, mayAdd, answers::add);
        fake.applyAll();
        assertThat(answers).hasSize(1);
        return answers.get(0);
    }

    @Test
    void shouldChangeNoMembershipAsAReplica() {
        fake.cluster.add(new Member(9, urls(9), true, "m9", List.of()));
        Cluster ofReplica = new Cluster(new MemberIdentity(FakeCluster.ID, 9), fake.tables);
        String[] flags = {"--replica", "--initial-cluster-state=existing", "--max-learners=2"};
        var peer = new Replacements(fake.parts(ofReplica, read -> read.complete(1L), flags));
        var request = new ReplaceRequest(
                new MemberIdentity(FakeCluster.ID, 0), "m4", urls(4), false, true, false, Mode.REPLACE, "token");
        List<ReplaceResponse> answers = new ArrayList<>();
        peer.serve(request, any -> true, true, answers::add);
        assertThat(fake.proposed).isEmpty();
        assertThat(answers).containsExactly(ReplaceResponse.UNKNOWN);
    }

    private void declare(long... members) {
        fake.cluster.declare(new IntendedMembers(LongStream.of(members)
                .mapToObj(FakeCluster::urls)
                .flatMap(List::stream)
                .toList()));
    }

    @Test
    void shouldAddAndRepairOnlyIntendedMembers() {
        declare(1, 2, 5);

        assertWaits(join(4, false, any -> true, true), "the intended members are", 3);
        assertWaits(join(4, true, any -> true, true), "the intended members are", 3);
        assertWaits(ask(3, 3), "the intended members are", 3);
        assertThat(join(5, false, any -> true, true).kind()).isEqualTo(Kind.JOIN);
    }

    @Test
    void shouldRemoveAndNeverPromoteALearnerThatWasAddedJustAfterTheList() {
        long learner = join(4, false, any -> true, true).identity().memberId();
        declare(1, 2, 3);

        Cluster ofLearner = new Cluster(new MemberIdentity(FakeCluster.ID, learner), fake.tables);
        new SelfPromotion(fake.parts(ofLearner, fake::read), false).check(true);
        assertThat(fake.proposed).isEmpty();

        new SelfPromotion(fake.parts(fake.cluster, fake::read), false).check(true);
        fake.applyAll();
        assertThat(fake.cluster.view().removed()).containsExactly(learner);
    }

    /** A member without a persistent volume comes back empty at each rolling update. */
    @Test
    void shouldNotCountTheRestartsOfAnEmptyVoterAsRepairs() {
        long id = 3;
        for (int restart = 0; restart < 8; restart++) {
            fake.cluster.updateAttributes(id, "m3", List.of("http://127.0.0.1:33"));
            fake.connected.remove(id);
            var identity = new MemberIdentity(FakeCluster.ID, id);
            ReplaceResponse answer = ask(
                    new ReplaceRequest(identity, "m3", urls(3), false, false, true, Mode.REPLACE, "token"),
                    any -> true);
            assertThat(answer.kind()).as(answer.refusal().text()).isEqualTo(Kind.JOIN);
            id = answer.identity().memberId();
            fake.cluster.promote(id);
        }
        fake.cluster.updateAttributes(id, "m3", List.of());

        // Damage still counts, from the first time.
        long successor = repair(3, id);
        assertWaits(ask(3, successor), "pausing for 10s", successor);
    }

    @Test
    void shouldAddOneEntitledMemberAtATime() {
        fake.learnersMax = 2;
        assertWaits(join(4, false, any -> true, false), "authentication is enabled", 3);
        assertWaits(join(4, false, any -> false, true), "the peer certificate is not", 3);
        assertThat(fake.cluster.view().members()).hasSize(3);

        ReplaceResponse answer = join(4, false, any -> true, true);
        assertThat(answer.kind()).isEqualTo(Kind.JOIN);
        assertThat(RepairIds.awaitsPromotion(fake.cluster, answer.identity().memberId()))
                .isTrue();
        assertThat(join(4, false, any -> true, true).identity()).isEqualTo(answer.identity());
        assertWaits(join(5, false, any -> true, true), "is joining", 3);
        assertThat(fake.cluster.view().members()).hasSize(4);
    }

    @Test
    void shouldAddAReplicaThatIsNeverPromotedAndNameAMemberThatExists() {
        long replica = join(4, true, any -> true, true).identity().memberId();
        assertThat(fake.cluster.view().member(replica)).isNotNull();
        assertThat(RepairIds.awaitsPromotion(fake.cluster, replica)).isFalse();

        ReplaceResponse answer = join(3, false, any -> true, true);
        assertThat(answer.kind()).isEqualTo(Kind.IDENTIFIED);
        assertThat(answer.identity().memberId()).isEqualTo(3);
    }

    @Test
    void shouldReplaceAVoterOnceHoweverOftenItAsks() {
        ReplaceResponse answer = ask(3, 3);
        long successor = answer.identity().memberId();

        assertThat(answer.kind()).isEqualTo(Kind.JOIN);
        assertThat(fake.cluster.view().member(successor))
                .isEqualTo(new Member(successor, urls(3), true, "", List.of()));
        assertThat(RepairIds.awaitsPromotion(fake.cluster, successor)).isTrue();
        assertThat(ask(3, 3)).isEqualTo(answer);
        assertThat(fake.cluster.view().removed()).containsExactly(3L);
    }

    @Test
    void shouldChangeNothingInADryRun() {
        assertWaits(ask(request(3, 3, Mode.REPLACE), any -> true), "still connected", 3);
        ReplaceResponse answer = ask(request(3, 3, Mode.COMPARE), any -> true);
        assertThat(answer.kind()).isEqualTo(Kind.READY);
        assertThat(answer.members()).extracting(Member::id).containsExactly(1L, 2L);
        assertThat(fake.cluster.view().removed()).isEmpty();

        removeOnly();
        assertThat(ask(request(3, 3, Mode.CHECK), any -> true).kind()).isEqualTo(Kind.READY);
        assertThat(fake.cluster.view().members()).hasSize(2);
    }

    @Test
    void shouldRefuseInEveryModeIfTheOperatorOrItsOwnStoreIsAgainstIt() {
        fake.connected.remove(3L);
        for (Mode mode : Mode.values()) {
            fake.allowed = false;
            assertWaits(ask(request(3, 3, mode), any -> true), "--allow-replacements", 3);
            fake.allowed = true;
            fake.obstacle = "damaged too";
            assertWaits(ask(request(3, 3, mode), any -> true), "damaged too", 3);
        }
    }

    @Test
    void shouldPassNoDryRunOfAMemberThatItCannotDial() {
        fake.dials = false;

        assertWaits(ask(request(3, 3, Mode.CHECK), any -> true), "cannot dial " + urls(3).get(0), 3);
    }

    @Test
    void shouldEndAllAlarmsOfTheOldMemberAndNoOthers() {
        fake.alarmsOf(3).addAll(List.of(AlarmType.CORRUPT, AlarmType.NOSPACE));
        fake.alarmsOf(2).add(AlarmType.NOSPACE);

        assertThat(ask(3, 3).kind()).isEqualTo(Kind.JOIN);

        assertThat(fake.alarmsOf(3)).isEmpty();
        assertThat(fake.alarmsOf(2)).containsExactly(AlarmType.NOSPACE);
    }

    @Test
    void shouldReportAnAppliedRemovalWithoutAQuorum() {
        fake.quorum = false;
        assertThat(ask(3, 3).idIsRemoved()).isFalse();
        fake.quorum = true;
        removeOnly();
        fake.quorum = false;

        assertThat(ask(3, 3).idIsRemoved()).isTrue();
    }

    @Test
    void shouldAuditEachChange() {
        String successor = MemberIdentity.hex(ask(3, 3).identity().memberId());

        assertThat(fake.audited)
                .containsExactly("MemberRemove 3 repair of m3 OK", "MemberAdd " + successor + " repair of m3 OK");
    }

    @Test
    void shouldOnlyIdentifyAMemberThatDoesNotNameItsCurrentId() {
        assertThat(ask(3, 0).identity()).isEqualTo(new MemberIdentity(FakeCluster.ID, 3));
        long successor = repair(3, 3);
        fake.connected.remove(successor);

        ReplaceResponse late = ask(3, 3);

        assertThat(late.kind()).isEqualTo(Kind.IDENTIFIED);
        assertThat(late.identity().memberId()).isEqualTo(successor);
        assertThat(fake.cluster.view().removed()).containsExactly(3L);
    }

    @Test
    void shouldContinueAfterAPeerHasCrashedBetweenRemovalAndAddition() {
        removeOnly();

        assertThat(new Cluster(fake.cluster.identity(), fake.tables).view()).isEqualTo(fake.cluster.view());
        assertThat(ask(3, 0).identity().memberId()).isEqualTo(3);
        assertThat(ask(3, 3).kind()).isEqualTo(Kind.JOIN);
    }

    @Test
    void shouldNeedAHealthyQuorumWithoutTheMember() {
        fake.quorum = false;
        assertWaits(ask(3, 3), "no quorum", 3);
        fake.quorum = true;
        fake.connected.remove(2L);
        assertWaits(ask(3, 3), "1 of 3 voters", 3);

        fake = new FakeCluster(2);
        assertWaits(ask(2, 2), "1 of 2 voters", 2);
    }

    @Test
    void shouldServeOnlyTheMemberItself() {
        assertWaits(ask(request(3, 3), any -> true), "still connected", 3);
        fake.connected.remove(3L);
        assertWaits(ask(request(3, 3), member -> member.id() == 2), "certificate", 3);
        assertWaits(ask(2, 3), "has the name m3", 3);
        assertWaits(ask(1, 1), "the peer that was asked", 1);
        assertWaits(
                ask(
                        new ReplaceRequest(
                                new MemberIdentity(5, 3), "m3", urls(3), false, false, false, Mode.REPLACE, ""),
                        any -> true),
                "belongs to cluster 5",
                3);
    }

    @Test
    void shouldAcceptACertificateForTheNameUntilTheSuccessorHasStarted() {
        fake.connected.remove(3L);

        assertThat(ask(request(3, 3), member -> member.name().equals("m3")).kind())
                .isEqualTo(Kind.JOIN);
    }

    @Test
    void shouldNotBringBackWhatAnOperatorHasRemoved() {
        fake.cluster.remove(3, ByteString.EMPTY);
        assertThat(ask(3, 3).kind()).isEqualTo(Kind.REMOVED);
        assertThat(ask(3, 0).kind()).isEqualTo(Kind.REMOVED);
        fake.cluster.add(new Member(9, urls(3), false, "m3", List.of()));
        assertThat(ask(3, 3).kind()).as("another machine at its URL").isEqualTo(Kind.REMOVED);

        fake = new FakeCluster(3);
        fake.cluster.remove(ask(3, 3).identity().memberId(), ByteString.EMPTY);
        assertThat(ask(3, 3).kind()).as("its learner").isEqualTo(Kind.REMOVED);

        fake = new FakeCluster(3);
        removeOnly();
        fake.cluster.removalRefused(3, ByteString.EMPTY);
        assertThat(ask(3, 3).kind()).as("just after the repair's removal").isEqualTo(Kind.REMOVED);
    }

    @Test
    void shouldHandOutTheMemberThatAnOperatorHasAdded() {
        fake.cluster.remove(3, ByteString.EMPTY);
        fake.cluster.add(new Member(9, urls(3), false, "", List.of()));

        ReplaceResponse answer = ask(3, 3);

        assertThat(answer.kind()).isEqualTo(Kind.JOIN);
        assertThat(answer.identity().memberId()).isEqualTo(9);
    }

    @Test
    void shouldAddOneLearnerWhenTwoMembersAskTwoPeersAtOnce() {
        fake = new FakeCluster(5);
        fake.learnersMax = 3;
        fake.connected.removeAll(List.of(4L, 5L));
        List<ReplaceResponse> answers = new ArrayList<>();

        fake.newPeer().serve(request(4, 4), any -> true, false, answers::add);
        fake.newPeer().serve(request(5, 5), any -> true, false, answers::add);
        fake.applyAll();

        assertThat(answers).extracting(ReplaceResponse::kind).containsExactly(Kind.JOIN, Kind.WAIT);
        assertThat(ask(5, 5).refusal().text()).contains("is being repaired");
        assertThat(fake.cluster.view().members()).filteredOn(Member::learner).hasSize(1);
        repair(4, 4);
        repair(5, 5);
        assertThat(fake.cluster.view().voters()).hasSize(5);
    }

    @Test
    void shouldNotRemoveASecondMemberDuringARepair() {
        fake = new FakeCluster(5);
        fake.learnersMax = 3;
        ask(4, 4);

        assertWaits(ask(5, 5), "is being repaired", 5);
    }

    @Test
    void shouldRemoveNobodyWithoutRoomForALearnerButReplaceALearnerByALearner() {
        fake.cluster.add(new Member(4, urls(4), true, "m4", List.of()));
        assertWaits(ask(3, 3), "--max-learners is 1", 3);
        fake.connected.add(3L);

        ReplaceResponse answer = ask(4, 4);

        assertThat(answer.kind()).isEqualTo(Kind.JOIN);
        assertThat(RepairIds.awaitsPromotion(fake.cluster, answer.identity().memberId()))
                .isFalse();
    }

    @Test
    void shouldStillPromoteTheSuccessorOfALearnerThatFailedDuringItsRepair() {
        long learner = ask(3, 3).identity().memberId();
        fake.nowMillis += 10_000;

        long successor = ask(3, learner).identity().memberId();

        assertThat(successor).isNotEqualTo(learner);
        assertThat(RepairIds.awaitsPromotion(fake.cluster, successor)).isTrue();
    }

    @Test
    void shouldPauseBetweenRepairsAndStopAfterFiveInADay() {
        long id = repair(3, 3);
        for (long seconds : List.of(10L, 30L, 90L, 270L)) {
            fake.nowMillis += seconds * 1000 - 1;
            assertWaits(ask(3, id), "pausing", id);
            fake.nowMillis++;
            id = repair(3, id);
        }
        fake.nowMillis += Duration.ofHours(23).toMillis();
        assertWaits(ask(3, id), "5 times", id);

        fake.nowMillis += Duration.ofHours(1).toMillis();
        repair(3, id);
    }

    @Test
    void shouldPromoteOnlyALearnerOfARepairThatHasCaughtUpAndAgrees() {
        long learner = ask(3, 3).identity().memberId();
        AtomicLong lagNanos = new AtomicLong(Duration.ofSeconds(2).toNanos());
        Cluster own = new Cluster(new MemberIdentity(FakeCluster.ID, learner), fake.tables);
        ReadGate reads = read -> {
            fake.nanos += lagNanos.get();
            fake.read(read);
        };
        SelfPromotion promotion = new SelfPromotion(fake.parts(own, reads), false);

        promotion.check(true);
        lagNanos.set(0);
        promotion.check(false);
        new SelfPromotion(fake.parts(own, reads, "--replica"), false).check(true);
        fake.difference = Obstacle.HASHES_DIFFER.with(1, 2);
        promotion.check(true);
        assertThat(fake.proposed).isEmpty();

        fake.difference = null;
        promotion.check(true);
        fake.applyAll();
        assertThat(fake.cluster.view().voters()).hasSize(3);
    }
}
