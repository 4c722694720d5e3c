package dev.cairn.supervisor.join;

import static dev.cairn.supervisor.replacement.FakeCluster.urls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.supervisor.join.PresenceRound.Outcome;
import dev.cairn.supervisor.join.PresenceRound.Verdict;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairFormat;
import dev.cairn.supervisor.replacement.FakeCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Member 1 asks its peers. Each answer passes through its wire format. */
class PresenceRoundTest {
    private static final long OTHER_CLUSTER = 99;

    private final Map<String, Presence> answers = new HashMap<>();

    private static BootstrapPlan plan(long member, long size, String... more) throws StartException {
        List<String> flags = new ArrayList<>(List.of(
                "--name=m" + member,
                "--initial-advertise-peer-urls=" + urls(member).get(0),
                LongStream.rangeClosed(1, size)
                        .mapToObj(i -> "m" + i + "=" + urls(i).get(0))
                        .collect(Collectors.joining(",", "--initial-cluster=", ""))));
        flags.addAll(List.of(more));
        return BootstrapPlan.of(FakeCluster.config(flags.toArray(String[]::new)));
    }

    private void answer(long at, Presence presence) throws IOException {
        answers.put(urls(at).get(0), RepairFormat.presence(RepairFormat.encode(presence)));
    }

    private void runs(long at, long clusterId, List<Member> members, String directoryIds, boolean hasLeader)
            throws IOException {
        answer(at, new Presence(Presence.Kind.RUNS, urls(at), clusterId, members, directoryIds, hasLeader));
    }

    private static Member member(long id) {
        return new Member(id, urls(id), false, "m" + id, List.of("http://127.0.0.1:2379"));
    }

    private Outcome outcomeOf(BootstrapPlan plan) {
        return Objects.requireNonNull(
                new PresenceRound(plan, (url, reply) -> reply.accept(answers.get(url))).advance());
    }

    private void assertWaits(BootstrapPlan plan, Obstacle obstacle) {
        Outcome outcome = outcomeOf(plan);
        assertThat(outcome.verdict()).isEqualTo(Verdict.WAIT);
        assertThat(outcome.refusal().obstacle()).isEqualTo(obstacle);
    }

    @Test
    void shouldBootstrapOnlyWhenEveryListedPeerIsEmptyAndHasThePlan() throws Exception {
        BootstrapPlan plan = plan(1, 3);
        answer(2, Presence.empty(plan(2, 3), true));
        assertWaits(plan, Obstacle.PEER_IS_SILENT);
        answer(3, Presence.empty(plan(2, 3), true));
        assertWaits(plan, Obstacle.ANSWERED_BY_OTHER);
        answer(3, Presence.stopped(urls(3), List.of(), ""));
        assertWaits(plan, Obstacle.PEER_HAS_DATA);
        answer(3, Presence.empty(plan(3, 3, "--initial-cluster-state=existing"), true));
        assertWaits(plan, Obstacle.PEER_BOOTSTRAPS_NO_CLUSTER);
        answer(3, Presence.empty(plan(3, 3, "--initial-cluster-token=other"), true));
        assertWaits(plan, Obstacle.LISTS_DIFFER);

        answer(3, Presence.empty(plan(3, 3), true));
        assertWaits(plan.allowing(false), Obstacle.BOOTSTRAPS_NO_CLUSTER);
        assertWaits(plan(1, 5), Obstacle.LISTS_DIFFER);
        assertThat(outcomeOf(plan))
                .isEqualTo(new Outcome(
                        Verdict.BOOTSTRAP,
                        new MemberIdentity(plan.clusterId(), plan.self().id()),
                        plan.members(),
                        Refusal.NONE,
                        false));
    }

    @Test
    void shouldAskThePeersOfAnEarlierList() throws Exception {
        BootstrapPlan shrunk = plan(1, 1).after(plan(1, 3).members());
        answer(2, Presence.empty(plan(2, 3), true));
        assertWaits(shrunk, Obstacle.FORMER_PEER_IS_SILENT);
        runs(3, FakeCluster.ID, List.of(member(3)), "", true);
        assertThat(outcomeOf(shrunk).verdict()).isEqualTo(Verdict.ASK);

        answer(3, Presence.empty(plan(3, 3), true));
        assertThat(outcomeOf(shrunk).members()).containsExactly(shrunk.self());
        assertWaits(plan(1, 3).after(plan(1, 5).members()), Obstacle.FORMER_PEER_IS_SILENT);
    }

    @Test
    void shouldOverlookOnlyTheSilenceOfPeersThatItIsNotBoundTo() throws Exception {
        List<Member> recorded = plan(1, 3).union(List.of(), /* binds= */ false);
        assertThat(outcomeOf(plan(1, 1).after(recorded)).verdict()).isEqualTo(Verdict.BOOTSTRAP);

        List<Member> stillBound = plan(1, 3).union(plan(1, 3).union(recorded, /* binds= */ true), /* binds= */ false);
        assertWaits(plan(1, 1).after(stillBound), Obstacle.FORMER_PEER_IS_SILENT);

        runs(3, FakeCluster.ID, List.of(member(3)), "", true);
        assertThat(outcomeOf(plan(1, 1).after(recorded)).verdict()).isEqualTo(Verdict.ASK);
    }

    @Test
    void shouldNotBootstrapOnTheAnswerOfAnUndecidedPeer() throws Exception {
        answer(2, Presence.empty(plan(2, 3), false));
        assertWaits(plan(1, 3), Obstacle.PEER_IS_SILENT);

        answer(3, Presence.empty(plan(3, 3), true));
        assertWaits(plan(1, 3), Obstacle.PEER_IS_UNDECIDED);
    }

    @Test
    void shouldAskOnlyTheOneClusterThatHasALeader() throws Exception {
        runs(2, FakeCluster.ID, List.of(member(2)), "", false);
        assertWaits(plan(1, 3), Obstacle.CLUSTER_WITHOUT_LEADER);
        runs(3, OTHER_CLUSTER, List.of(member(3)), "", false);
        assertWaits(plan(1, 3), Obstacle.SEVERAL_CLUSTERS);

        runs(2, FakeCluster.ID, List.of(member(2)), "", true);
        Outcome outcome = outcomeOf(plan(1, 3));
        assertThat(outcome.verdict()).isEqualTo(Verdict.ASK);
        assertThat(outcome.identity()).isEqualTo(new MemberIdentity(FakeCluster.ID, 0));

        runs(3, OTHER_CLUSTER, List.of(member(3)), "", true);
        assertWaits(plan(1, 3), Obstacle.SEVERAL_CLUSTERS);
    }

    @Test
    void shouldIgnoreAClusterToWhichAStaleNameLeads() throws Exception {
        answer(2, new Presence(Presence.Kind.RUNS, urls(9), OTHER_CLUSTER, List.of(member(9)), "", true));

        assertWaits(plan(1, 2), Obstacle.ANSWERED_BY_OTHER);
    }

    @Test
    void shouldBootstrapLateBesidePeersThatReportNoMembersAndHaveNotMetIt() throws Exception {
        BootstrapPlan plan = plan(1, 3);
        String hasMet = "2=b," + Long.toHexString(plan.self().id()) + "=a";
        runs(3, plan.clusterId(), plan.members(), "3=c", false);

        runs(2, plan.clusterId(), List.of(), "2=b", false);
        assertThat(outcomeOf(plan).verdict()).isEqualTo(Verdict.BOOTSTRAP);
        runs(2, plan.clusterId(), List.of(), hasMet, false);
        assertWaits(plan, Obstacle.CLUSTER_WITHOUT_LEADER);

        answer(2, Presence.stopped(urls(2), List.of(), "2=b"));
        assertThat(outcomeOf(plan).verdict()).isEqualTo(Verdict.BOOTSTRAP);
        Member ranEtcd = plan.self().withAttributes("m1", member(1).clientUrls());
        answer(2, Presence.stopped(urls(2), List.of(ranEtcd), "2=b"));
        assertWaits(plan, Obstacle.CLUSTER_WITHOUT_LEADER);
        for (String ids : List.of(hasMet, "")) {
            answer(2, Presence.stopped(urls(2), List.of(), ids));
            assertWaits(plan, Obstacle.CLUSTER_WITHOUT_LEADER);
        }
    }

    @Test
    void shouldBootstrapLateOnlyIfNoPeerCanHaveCountedItsVote() throws Exception {
        BootstrapPlan plan = plan(1, 3);
        runs(2, plan.clusterId(), plan.members(), "2=b", false);
        assertWaits(plan, Obstacle.CLUSTER_WITHOUT_LEADER);

        runs(
                3,
                plan.clusterId(),
                plan.members(),
                "3=c," + Long.toHexString(plan.self().id()) + "=a",
                false);
        assertWaits(plan, Obstacle.CLUSTER_WITHOUT_LEADER);

        runs(3, plan.clusterId(), plan.members(), "3=c", false);
        assertThat(outcomeOf(plan).verdict()).isEqualTo(Verdict.BOOTSTRAP);
        assertThat(outcomeOf(plan).peerRuns()).isTrue();
        assertThat(outcomeOf(plan.allowing(false)).verdict()).isEqualTo(Verdict.JOIN);
    }

    @Test
    void shouldHearAlsoTheUnlistedMembersBeforeItTakesAnAddedId() throws Exception {
        List<Member> members = List.of(new Member(1, urls(1), false, "", List.of()), member(2), member(4));
        runs(2, FakeCluster.ID, members, "", true);
        assertThat(outcomeOf(plan(1, 2)).verdict()).isEqualTo(Verdict.ASK);

        runs(4, FakeCluster.ID, List.of(member(1), member(2), member(4)), "", true);
        assertThat(outcomeOf(plan(1, 2)).verdict()).isEqualTo(Verdict.ASK);

        runs(4, FakeCluster.ID, members, "", true);
        assertThat(outcomeOf(plan(1, 2)).verdict()).isEqualTo(Verdict.JOIN);
        assertThat(outcomeOf(plan(1, 2)).identity()).isEqualTo(new MemberIdentity(FakeCluster.ID, 1));
    }

    @Test
    void shouldRefuseAListThatDoesNotNameTheMemberAsItAdvertisesItself() {
        assertThatThrownBy(() -> plan(4, 3)).hasMessageContaining("couldn't find local name \"m4\"");
        assertThatThrownBy(() -> plan(1, 3, "--initial-advertise-peer-urls=http://localhost:1"))
                .hasMessageContaining("needs the same text");
    }
}
