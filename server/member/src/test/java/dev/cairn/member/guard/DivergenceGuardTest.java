package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.historypb.HistoryReport;
import dev.cairn.raft.LostLogException;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The rules one by one, and whom they must not hit. The simulation's {@code DivergencesTest} runs whole members. */
class DivergenceGuardTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long LEARNER = 4;

    private long nanos;
    private final Node one = new Node(1);
    private final Node two = new Node(2);
    private final Node three = new Node(3);
    private final Node learner = new Node(LEARNER);

    /** A member without a log and a network. */
    private final class Node {
        final long id;
        MemoryBackend.Disk disk = new MemoryBackend.Disk();
        MvccStore store = MvccStore.open(StoreOptions.of(disk));
        Cluster cluster;
        DivergenceGuard guard;
        MessageFilter filter;

        Node(long id) {
            this.id = id;
            cluster = new Cluster(new MemberIdentity(id, id), store);
            for (long member = 1; member <= LEARNER; member++) {
                cluster.add(
                        new Member(member, List.of("http://127.0.0.1:" + member), member == LEARNER, "", List.of()));
            }
            store.applied(1, 2);
            store.close();
            open(List.of());
        }

        void restart(List<Entry> committed) {
            store.close();
            open(committed);
        }

        private void open(List<Entry> committed) {
            store = MvccStore.open(StoreOptions.of(disk));
            cluster = new Cluster(new MemberIdentity(id, id), store);
            long logEnd = store.appliedState().index() + committed.size();
            guard = new DivergenceGuard(
                    new AppliedStates(store, cluster, committed), cluster, logEnd, () -> nanos, () -> {});
            filter = new MessageFilter(
                    cluster,
                    guard,
                    store.quotas(),
                    () -> false,
                    store.appliedState().term());
        }

        MemoryBackend.Disk copy() {
            store.flusher().flush();
            return disk.copy();
        }

        void restartOn(MemoryBackend.Disk copy) {
            store.close();
            disk = copy;
            open(List.of());
        }

        void apply(long term, String data) {
            Entry entry = entry(guard.own().position().getIndex() + 1, term, data);
            guard.own().applying(entry);
            store.applied(entry.index(), term);
            guard.own().applied(entry.index(), term);
        }

        void setAlarm(boolean raised) {
            if (raised) {
                store.put(Table.ALARM, ByteString.copyFromUtf8("alarm"), ByteString.EMPTY);
            } else {
                store.delete(Table.ALARM, ByteString.copyFromUtf8("alarm"));
            }
        }

        boolean hears(Node peer) {
            return filter.incoming(
                            Message.builder(MessageType.APP).from(peer.id).build())
                    != null;
        }

        boolean considersVoteFor(long logTerm, long index) {
            Message request = Message.builder(MessageType.PRE_VOTE)
                    .from(2)
                    .log(logTerm, index)
                    .build();
            return Objects.requireNonNull(filter.incoming(request)).index() == index;
        }

        ReportDuty duty() {
            var parts = new ReportDuty.Parts(filter, cluster, PeerActivity.NONE, () -> false, report -> {}, () -> {});
            return new ReportDuty(parts, Duration.ofSeconds(1), nanos);
        }
    }

    @AfterEach
    void close() {
        Stream.of(one, two, three, learner).forEach(node -> node.store.close());
    }

    private static Entry entry(long index, long term, String data) {
        return new Entry(term, index, EntryType.NORMAL, ByteString.copyFromUtf8(data));
    }

    private static void apply(long term, String data, Node... nodes) {
        Stream.of(nodes).forEach(node -> node.apply(term, data));
    }

    /** Two rounds, so that each has also heard the others' results. */
    private static void exchange(Node... nodes) {
        for (int round = 0; round < 2; round++) {
            for (Node sender : nodes) {
                Stream.of(nodes).forEach(receiver -> receiver.guard.receive(sender.guard.report()));
            }
        }
    }

    @Test
    void shouldStopOnlyTheMemberThatDiffersFromAQuorum() {
        exchange(one, two, three);
        one.setAlarm(true);
        apply(2, "a", one, two, three);
        exchange(one, two);
        assertThat(one.hears(two) || two.hears(one)).isFalse();
        assertThat(one.guard.mustStop() || two.guard.mustStop())
                .as("one against one")
                .isFalse();

        exchange(one, two, three);
        assertThat(one.guard.failure())
                .isInstanceOfSatisfying(
                        StopException.class, e -> assertThat(e.reason()).isEqualTo(new StopReason.Diverged(true)))
                .hasMessageContaining("at log index 2, in alarms (table alarm). ");
        assertThat(two.guard.mustStop() || three.guard.mustStop()).isFalse();
        assertThat(two.hears(three)).isTrue();
    }

    @Test
    void shouldNotTakeACopyOfAStoreForASecondOpinion() {
        exchange(one, two, three);
        two.setAlarm(true);
        apply(2, "a", one, two);
        apply(2, "b", one, two);
        three.restartOn(two.copy());
        exchange(one, two, three);
        assertThat(one.guard.failure())
                .isInstanceOfSatisfying(
                        StopException.class, e -> assertThat(e.reason()).isEqualTo(new StopReason.Diverged(false)));
    }

    @Test
    void shouldStopNobodyIfAllDifferOrOnlyALearnerAgrees() {
        exchange(one, two, three, learner);
        one.setAlarm(true);
        three.cluster.remove(LEARNER, ByteString.EMPTY);
        apply(2, "a", one, two, three, learner);
        exchange(one, two, three, learner);
        assertThat(List.of(one, two, three)).noneMatch(node -> node.guard.mustStop() || node.guard.mayServe(false));
    }

    @Test
    void shouldFindADifferenceThatHasPassedAndKeepItOverARestart() {
        exchange(one, two, three);
        one.setAlarm(true);
        apply(2, "a", one, two, three);
        one.setAlarm(false);
        apply(2, "b", one, two, three);
        exchange(one, two, three);
        assertThat(one.guard.mustStop()).isTrue();

        one.restart(List.of());
        exchange(one, two, three);
        assertThat(one.guard.mustStop()).isTrue();
    }

    @Test
    void shouldFindNoDifferenceInLagRestartsAndLateReports() {
        Random random = new Random(Seed.choose());
        List<Node> nodes = List.of(one, two, three, learner);
        List<ByteString> sent = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            Node node = nodes.get(random.nextInt(nodes.size()));
            // Some members get further ahead than a member remembers, and there are more terms than spans.
            for (int i = random.nextInt(50) == 0
                            ? AppliedStates.INDEXES_MAX - 3 + random.nextInt(6)
                            : random.nextInt(4);
                    i > 0;
                    i--) {
                long index = node.guard.own().position().getIndex() + 1;
                node.setAlarm(index % 3 == 0);
                node.apply(2 + index / 200, index % 200 == 0 ? "" : "entry " + index);
            }
            if (random.nextInt(10) == 0) {
                node.restart(List.of());
            }
            sent.add(node.guard.report());
            nodes.forEach(receiver -> receiver.guard.receive(sent.get(random.nextInt(sent.size()))));
            exchange(one, two, three, learner);
            assertThat(nodes)
                    .noneMatch(each ->
                            each.guard.mustStop() || !each.guard.differing().isEmpty());
        }
    }

    @Test
    void shouldFindAForkInEntriesThatAreNotReplayedYet() {
        apply(3, "", one, two);
        apply(3, "later", one, two);
        three.restart(List.of(entry(2, 3, ""), entry(3, 3, "acknowledged")));
        exchange(one, two, three);
        assertThat(three.guard.failure())
                .isInstanceOfSatisfying(
                        StopException.class, e -> assertThat(e.reason()).isEqualTo(new StopReason.Forked()))
                .hasMessageContaining("only copy");
    }

    @Test
    void shouldEndAForkWhenTheRightFilesAreBack() {
        apply(3, "a", one, two);
        MemoryBackend.Disk right = three.copy();
        for (int i = 0; i < 5; i++) {
            three.apply(4, "b");
        }
        exchange(one, two, three);
        assertThat(one.hears(three)).isFalse();

        three.restartOn(right);
        exchange(three, one, two);
        assertThat(one.hears(three) && three.hears(one)).isTrue();
    }

    @Test
    void shouldStopAnOlderCopyOnTheWordOfAVoterOnly() {
        MemoryBackend.Disk older = one.copy();
        apply(2, "a", one, two, learner);
        exchange(one, two, learner);
        one.restartOn(older);
        exchange(one, learner);
        assertThat(one.guard.mustStop()).isFalse();

        exchange(one, two);
        assertThat(one.guard.failure()).isInstanceOf(LostLogException.class);
        assertThat(one.hears(three)).isFalse();

        exchange(one, two);
        assertThat(two.guard.peers())
                .filteredOn(PeerState::differs)
                .singleElement()
                .matches(peer -> peer.member() == one.id && peer.outdated() && !peer.matches());
    }

    @Test
    void shouldRememberAForkThroughARollingRestartUntilTheMemberIsRemoved() {
        apply(3, "a", one, two);
        three.apply(4, "only here");
        exchange(one, two, three);
        for (Node restarted : List.of(one, two)) {
            restarted.restart(List.of());
            exchange(one, two);
        }
        for (Node node : List.of(one, two)) {
            assertThat(node.guard.peers())
                    .filteredOn(PeerState::forked)
                    .extracting(PeerState::position)
                    .containsExactly(three.guard.own().position());
            node.cluster.remove(three.id, ByteString.EMPTY);
            node.guard.refresh();
            assertThat(node.guard.peers()).noneMatch(PeerState::differs);
        }
    }

    @Test
    void shouldStopIfALeaderWithoutReportsHasOtherEntries() {
        apply(3, "a", one, learner);
        one.filter.incoming(append(3, entry(2, 3, "b")));
        learner.filter.incoming(append(4, entry(2, 4, "a")));
        for (Node node : List.of(one, learner)) {
            assertThat(node.guard.failure())
                    .isInstanceOfSatisfying(
                            StopException.class, e -> assertThat(e.reason()).isEqualTo(new StopReason.Forked()))
                    .hasMessageContaining("at log index 2");
        }
    }

    /** The entry of term 3 was committed only in term 5, so the leader of term 4 need not have it. */
    @Test
    void shouldNotStopForARepeatedEntryOrADeposedLeader() {
        one.filter.incoming(append(5, entry(2, 3, "a")));
        one.apply(3, "a");
        one.filter.incoming(append(5, entry(2, 3, "a")));
        one.filter.incoming(append(4, entry(2, 4, "b")));
        assertThat(one.guard.mustStop()).isFalse();
    }

    @Test
    void shouldIgnoreOnlyEarlierLeadersAfterLeadingAlone() {
        one.filter.leads(4);
        one.apply(4, "a");
        one.filter.incoming(append(3, entry(2, 3, "b")));
        assertThat(one.guard.mustStop()).isFalse();
        one.filter.incoming(append(4, entry(2, 3, "b")));
        assertThat(one.guard.mustStop()).isTrue();
    }

    private static Message append(long term, Entry second) {
        return Message.builder(MessageType.APP)
                .from(2)
                .term(term)
                .log(2, 1)
                .entries(List.of(second))
                .build();
    }

    @Test
    void shouldRefuseVotesOnlyWhileARunningVoterIsAhead() {
        apply(2, "a", three, learner);
        learner.apply(2, "b");
        exchange(one, three, learner);
        assertThat(one.considersVoteFor(2, 1)).isFalse();
        assertThat(one.considersVoteFor(2, 2)).isTrue();
        assertThat(one.considersVoteFor(3, 1)).isTrue();
        nanos += 4 * SECOND;
        assertThat(one.considersVoteFor(2, 1)).isTrue();
    }

    @Test
    void shouldWaitOnlyBrieflyForAbsentVoters() throws Exception {
        ReportDuty duty = one.duty();
        duty.doWork(nanos);
        assertThat(one.considersVoteFor(2, 1)).isFalse();
        duty.doWork(nanos + 3 * SECOND);
        assertThat(one.considersVoteFor(2, 1)).isTrue();
    }

    @Test
    void shouldServeAtOnceBesideEtcdAndOtherwiseAfterAComparison() throws Exception {
        assertThat(one.duty().verify()).as("no peer sends reports").isDone();

        apply(2, "a", two, three);
        one.guard.receive(two.guard.report());
        ReportDuty duty = one.duty();
        CompletableFuture<Void> verified = duty.verify();
        duty.doWork(nanos);
        assertThat(verified).isNotDone();
        one.apply(2, "a");
        duty.doWork(nanos + SECOND);
        assertThat(verified).isDone();
    }

    @Test
    void shouldTellItsPeersBeforeItExits() throws Exception {
        one.setAlarm(true);
        apply(2, "a", one, two, three);
        exchange(one, two, three);
        ReportDuty duty = one.duty();
        duty.doWork(nanos);
        assertThat(duty.verify()).isNotDone();
        assertThatThrownBy(() -> duty.doWork(nanos + SECOND))
                .isInstanceOfSatisfying(
                        StopException.class, e -> assertThat(e.reason()).isEqualTo(new StopReason.Diverged(false)));
    }

    @Test
    void shouldForgetARemovedMemberAndIgnoreWhatItCannotRead() throws Exception {
        three.setAlarm(true);
        apply(2, "a", one, three);
        one.guard.receive(HistoryReport.parseFrom(three.guard.report()).toBuilder()
                .setFormat(2)
                .build()
                .toByteString());
        Random random = new Random(Seed.choose());
        for (int i = 0; i < 1000; i++) {
            byte[] noise = new byte[random.nextInt(40)];
            random.nextBytes(noise);
            one.guard.receive(ByteString.copyFrom(noise));
        }
        assertThat(one.guard.differing()).isEmpty();

        exchange(one, three);
        assertThat(one.guard.differing()).containsExactly(3L);
        one.cluster.remove(3, ByteString.EMPTY);
        one.guard.refresh();
        exchange(one, three);
        assertThat(one.guard.peers()).isEmpty();
    }

    @Test
    void shouldKeepAReportSmallAndALongTermThroughManyElections() {
        for (int i = 0; i < 10; i++) {
            one.apply(3, "a");
        }
        two.apply(3, "b");
        for (long term = 4; term < 1000; term++) {
            one.apply(term, "a");
        }
        assertThat(one.guard.report().size()).isLessThan(2000);
        exchange(one, two);
        assertThat(two.guard.peers()).allMatch(PeerState::forked);
    }
}
