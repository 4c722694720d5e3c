package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Message;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the loops of a member that is the only voter work from proposal to response. Method: run the real core, log,
 * store and loops by hand on the test's thread, with a clock that only the test advances.
 */
class SoleVoterTest {
    private static final long MEMBER = MemberLoops.ID;
    private static final long TICK_MILLIS = MemberLoops.TICK_MILLIS;
    private static final int ELECTION_TICKS = 10;
    private static final long TIMEOUT_MILLIS = 7000;
    private static final long OTHER = 9;
    private static final long RETAINED = 500;

    @TempDir
    private Path directory;

    private final List<String> synced = new ArrayList<>();
    private final List<EtcdError> errors = new ArrayList<>();
    private final List<PutResponse> answers = new ArrayList<>();
    private final List<Message> toPeers = new ArrayList<>();
    private long now = System.nanoTime();
    private MvccStore store;
    private WalWriter wal;
    private StatusBoard status;
    private Proposals proposals;
    private ReadIndexQueue reads;
    private Cluster cluster;
    private LogLoop log;
    private RaftControl control;
    private RaftInbox inbox;
    private MemoryRaftStorage storage;
    private ApplyLoop apply;
    private RaftLoop raft;

    @BeforeEach
    void bootstrap() throws IOException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.wal = WalOptions.of(Runnable::run, new WalListener() {
            @Override
            public void synced(long nanos) {
                synced.add("sync");
            }
        });
        setup.timeoutMillis = TIMEOUT_MILLIS;
        setup.retainedEntries = RETAINED;
        setup.nowNanos = now;
        setup.peers = this::drop;
        MemberLoops member = new MemberLoops(directory, setup);
        store = member.store;
        wal = member.wal;
        status = member.status;
        proposals = member.proposals;
        reads = member.reads;
        cluster = member.cluster;
        log = member.log;
        control = member.control;
        inbox = member.inbox;
        storage = member.storage;
        apply = member.apply;
        raft = member.raft;
    }

    @AfterEach
    void close() throws IOException {
        wal.close();
        store.close();
    }

    @Test
    void shouldLeadWithoutWaitingForATimeOut() throws IOException {
        settle();

        assertThat(status.leader()).isEqualTo(MEMBER);
        assertThat(status.isSoloLeader()).isTrue();
        assertThat(cluster.view().member(MEMBER)).isNotNull();
    }

    /** After a restart, these entries are acknowledged writes that are in the log, but perhaps not in the store. */
    @Test
    void shouldDelayReadsUntilEntriesOfEarlierTermsAreApplied() throws IOException {
        while (raft.doWork(now) + log.doWork(now) > 0) {
            if (status.leader() == 0) {
                // The member learns of its own membership by applying the first entry.
                apply.doWork(now);
            }
        }
        assertThat(status.leader()).isEqualTo(MEMBER);
        assertThat(status.committedIndex()).isGreaterThan(status.appliedIndex());
        assertThat(status.isSoloLeader()).isFalse();
        List<Long> read = new ArrayList<>();
        reads.await(collecting(read));
        assertThat(read).isEmpty();

        settle();
        assertThat(status.isSoloLeader()).isTrue();
        assertThat(read).hasSize(1);
        assertThat(read.get(0)).isGreaterThanOrEqualTo(status.committedIndex());
    }

    @Test
    void shouldSyncOnceForAllPendingProposals() throws IOException {
        elect();
        synced.clear();
        for (int i = 0; i < 100; i++) {
            propose("k" + i, "v");
        }
        settle();

        assertThat(answers).hasSize(100);
        assertThat(answers.get(99).getHeader().getRevision()).isEqualTo(101);
        assertThat(synced).hasSize(1);
        assertThat(toPeers).isEmpty();
    }

    @Test
    void shouldLetSmallProposalsPassLargeOnes() throws Exception {
        elect();
        int fitting = (int) (MemberLoops.LIMITS.largeWindowBytes() / MemberLoops.LIMITS.largeBytes());
        for (int i = 0; i < 3 * fitting; i++) {
            propose("large", "v".repeat(MemberLoops.LIMITS.largeBytes()));
        }
        while (raft.doWork(now) > 0) {
            assertThat(answers).isEmpty();
        }
        propose("small", "v");
        settle();

        assertThat(answers).hasSize(3 * fitting + 1);
        RangeRequest small = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("small"))
                .build();
        assertThat(store.range(small).toResponse().getKvs(0).getModRevision()).isEqualTo(1 + fitting + 1);
    }

    @Test
    void shouldAnswerNothingBeforeTheLogIsSynced() throws IOException {
        elect();
        propose("k", "v");
        raft.doWork(now);

        assertThat(answers).isEmpty();
        assertThat(apply.doWork(now)).isZero();
        assertThat(store.currentRevision()).isEqualTo(1);

        log.doWork(now);
        raft.doWork(now);
        apply.doWork(now);
        assertThat(answers).hasSize(1);
    }

    @Test
    void shouldTimeOutProposalsWithoutALeader() throws IOException {
        propose("k", "v");
        raft.doWork(now);
        assertThat(errors).isEmpty();

        now = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        raft.doWork(now);
        assertThat(errors).containsExactly(EtcdError.DEADLINE_EXCEEDED);
        settle();
        assertThat(answers).isEmpty();
    }

    @Test
    void shouldKeepProposalsDuringATransfer() throws IOException {
        elect();
        add(false, new ArrayList<>());
        settle();
        control.transferLeadership(OTHER, collecting(new ArrayList<Long>()));
        settle();
        propose("k", "v");
        propose("k", "w");
        settle();
        assertThat(errors).isEmpty();
        assertThat(proposals.pending()).isEqualTo(2);
        long last = storage.lastIndex();

        // The peer does not exist, so the core ends the transfer after an election timeout.
        for (int tick = 0; tick < 2 * ELECTION_TICKS; tick++) {
            now += TimeUnit.MILLISECONDS.toNanos(TICK_MILLIS);
            settle();
        }
        assertThat(storage.lastIndex()).isEqualTo(last + 2);
    }

    @Test
    void shouldNotProposeAbandonedRequests() throws IOException {
        proposals.propose(
                InternalRaftRequest.newBuilder().setPut(PutRequest.getDefaultInstance()),
                Completion.of(answer -> answers.add((PutResponse) answer.message()), errors::add, () -> true));
        settle();

        assertThat(errors).containsExactly(EtcdError.REQUEST_CANCELED);
        assertThat(store.currentRevision()).isEqualTo(1);
    }

    @Test
    void shouldTimeOutAStatusRequestWhileApplyingIsSlow() throws IOException {
        elect();
        status.hardState(status.term(), status.committedIndex() + 1);
        control.status(collecting(new ArrayList<RaftStatus>()));
        settle();
        assertThat(errors).isEmpty();

        now = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        settle();
        assertThat(errors).containsExactly(EtcdError.TIMEOUT_WAITING_FOR_APPLY);
    }

    /** Without a leader no ReadIndex round starts. The reads must time out nevertheless. */
    @Test
    void shouldTimeOutReadsWithoutALeader() {
        reads.await(collecting(new ArrayList<>()));
        reads.expire(now);
        assertThat(errors).isEmpty();

        reads.expire(System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS));
        assertThat(errors).containsExactly(EtcdError.TIMEOUT);
    }

    @Test
    void shouldReadWithoutARoundOnceItLeadsAlone() throws IOException {
        List<Long> granted = new ArrayList<>();
        reads.await(collecting(granted));
        assertThat(granted).isEmpty();

        elect();
        assertThat(granted).as("the read that came before there was a leader").hasSize(1);
        reads.await(collecting(granted));
        assertThat(granted).hasSize(2);
    }

    @Test
    void shouldRefuseRequestsThatAreTooLarge() throws IOException {
        elect();
        propose("k", "v".repeat(1 << 20));

        assertThat(errors).containsExactly(EtcdError.REQUEST_TOO_LARGE);
    }

    @Test
    void shouldRefuseRequestsBeyondTheBound() {
        for (int i = 0; i < 20_000; i++) {
            propose("k", "v");
        }

        assertThat(errors).isNotEmpty().containsOnly(EtcdError.TOO_MANY_REQUESTS);
        assertThat(proposals.pending()).isEqualTo(20_000 - errors.size());
    }

    @Test
    void shouldFailPendingRequestsWhenStopped() {
        propose("k", "v");
        proposals.stop();
        propose("k", "v");
        reads.stop();
        reads.await(collecting(new ArrayList<>()));

        assertThat(errors).containsExactly(EtcdError.STOPPED, EtcdError.STOPPED, EtcdError.STOPPED);
    }

    @Test
    void shouldCommitWithoutAnUnstartedLearner() throws IOException {
        elect();
        List<Cluster.View> changed = new ArrayList<>();
        add(true, changed);
        settle();
        propose("k", "v");
        settle();

        assertThat(changed).hasSize(1);
        assertThat(changed.get(0).member(OTHER)).isNotNull();
        assertThat(answers).hasSize(1);
        assertThat(toPeers).as("what the learner would have got").isNotEmpty().allMatch(m -> m.to() == OTHER);
    }

    /** A replica may apply and acknowledge a committed entry before the leader has applied it. */
    @Test
    void shouldReadAtTheCommitIndexBesideALearner() throws IOException {
        elect();
        add(true, new ArrayList<>());
        settle();
        propose("k", "v");
        settleWithoutApplying();

        assertReadsAtTheCommitIndex();
    }

    @Test
    void shouldReadAtTheCommitIndexThatARemovedLearnerMayHaveSeen() throws IOException {
        elect();
        add(true, new ArrayList<>());
        settle();
        control.change(ConfChangeType.REMOVE_NODE, OTHER, ByteString.EMPTY, collecting(new ArrayList<>()));
        settleWithoutApplying();
        // The removal is applied, and the put is committed, before the Raft loop learns of either.
        propose("k", "v");
        raft.doWork(now);
        log.doWork(now);
        apply.doWork(now);
        raft.doWork(now);
        assertThat(status.isAlone()).isTrue();

        assertReadsAtTheCommitIndex();
        assertThat(status.isSoloLeader()).isTrue();
    }

    private void assertReadsAtTheCommitIndex() throws IOException {
        long committed = status.committedIndex();
        assertThat(status.appliedIndex()).isLessThan(committed);
        List<Long> read = new ArrayList<>();
        reads.await(collecting(read));
        settle();
        assertThat(read).containsExactly(committed);
    }

    @Test
    void shouldAcceptTheNextChangeOnceTheLastIsCompleted() throws IOException {
        elect();
        List<Cluster.View> changed = new ArrayList<>();
        control.change(
                ConfChangeType.ADD_LEARNER_NODE,
                OTHER,
                MemberFormat.encode(other(true)),
                Completion.of(
                        members -> control.change(
                                ConfChangeType.REMOVE_NODE, OTHER, ByteString.EMPTY, collecting(changed)),
                        errors::add));
        settle();

        assertThat(errors).isEmpty();
        assertThat(changed).hasSize(1);
        assertThat(changed.get(0).removed()).containsExactly(OTHER);
    }

    @Test
    void shouldReportWhyAChangeIsRefused() throws IOException {
        elect();
        List<Cluster.View> changed = new ArrayList<>();
        add(true, changed);
        add(true, changed);
        settle();
        control.change(ConfChangeType.REMOVE_NODE, MEMBER, ByteString.EMPTY, collecting(changed));
        settle();
        control.change(ConfChangeType.REMOVE_NODE, OTHER, ByteString.EMPTY, collecting(changed));
        settle();
        add(true, changed);
        settle();

        assertThat(changed).hasSize(2);
        assertThat(errors).contains(EtcdError.MEMBER_NOT_ENOUGH_STARTED, EtcdError.MEMBER_NOT_FOUND);
        propose("k", "v");
        settle();
        assertThat(answers).as("the last voter is still there").hasSize(1);
    }

    @Test
    void shouldTimeOutAChangeWithoutAQuorum() throws IOException {
        elect();
        List<Cluster.View> changed = new ArrayList<>();
        add(false, changed);
        settle();
        control.change(ConfChangeType.REMOVE_NODE, OTHER, ByteString.EMPTY, collecting(changed));
        settle();
        assertThat(errors).isEmpty();

        now = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        settle();
        assertThat(changed).hasSize(1);
        assertThat(errors).containsExactly(EtcdError.TIMEOUT);
    }

    @Test
    void shouldTimeOutATransferToAnUnreachableMember() throws IOException {
        elect();
        add(false, new ArrayList<>());
        settle();
        List<Long> leaders = new ArrayList<>();
        control.transferLeadership(MEMBER, collecting(leaders));
        control.transferLeadership(OTHER, collecting(leaders));
        settle();
        assertThat(leaders).as("who leads already needs no transfer").containsExactly(MEMBER);

        now = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        settle();
        assertThat(errors).containsExactly(EtcdError.TIMEOUT_LEADER_TRANSFER);
    }

    @Test
    void shouldReportTheProgressOfALearner() throws IOException {
        elect();
        add(true, new ArrayList<>());
        settle();
        List<RaftStatus> seen = new ArrayList<>();
        control.status(collecting(seen));
        settle();

        assertThat(seen).hasSize(1);
        assertThat(seen.get(0).progress())
                .hasEntrySatisfying(
                        OTHER, learner -> assertThat(learner.match()).isZero())
                .hasEntrySatisfying(MEMBER, self -> assertThat(self.match()).isEqualTo(status.appliedIndex()));
    }

    @Test
    void shouldBoundTheEntriesKeptForFollowers() throws IOException {
        elect();
        for (int i = 0; i < 3000; i++) {
            propose("k", "v");
        }
        settle();
        assertThat(storage.firstIndex()).as("alone").isGreaterThan(2000);

        add(true, new ArrayList<>());
        settle();
        for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 1000; i++) {
                propose("k", "v");
            }
            settle();
        }
        assertThat(errors).isEmpty();
        assertThat(status.appliedIndex() - storage.firstIndex()).isBetween(RETAINED - 1, RETAINED + 1000);
        assertThat(storage.snapshot().metadata().index())
                .as("what stands in for the entries that went")
                .isGreaterThanOrEqualTo(storage.firstIndex() - 1);
    }

    @Test
    void shouldKeepFewBytesWithoutFollowers() throws IOException {
        elect();
        String value = "v".repeat(200_000);
        long most = 0;
        for (int i = 0; i < 100; i++) {
            propose("k", value);
            settle();
            most = Math.max(most, storage.bytes());
        }
        assertThat(errors).isEmpty();
        assertThat(most).isBetween(1L << 20, 3L << 20);
        assertThat(storage.snapshot().metadata().index()).isGreaterThanOrEqualTo(storage.firstIndex() - 1);
    }

    @Test
    void shouldBoundPendingChangesAndFailThemWhenStopped() {
        for (int i = 0; i < 1000; i++) {
            add(true, new ArrayList<>());
        }
        assertThat(errors).hasSize(1000 - 256).containsOnly(EtcdError.TOO_MANY_REQUESTS);

        errors.clear();
        control.status(collecting(new ArrayList<RaftStatus>()));
        control.transferLeadership(OTHER, collecting(new ArrayList<>()));
        control.stop();
        control.status(collecting(new ArrayList<RaftStatus>()));
        assertThat(errors).hasSize(256 + 3).containsOnly(EtcdError.STOPPED);
    }

    private static Member other(boolean learner) {
        return new Member(OTHER, List.of("http://127.0.0.1:2"), learner, "", List.of());
    }

    private void add(boolean learner, List<Cluster.View> changed) {
        control.change(
                learner ? ConfChangeType.ADD_LEARNER_NODE : ConfChangeType.ADD_NODE,
                OTHER,
                MemberFormat.encode(other(learner)),
                collecting(changed));
    }

    /** Drops all messages: the peers do not exist. */
    private void drop(List<Message> messages) {
        toPeers.addAll(messages);
        new AbsentPeers(inbox).send(messages);
    }

    private void elect() throws IOException {
        settle();
        assertThat(status.leader()).isEqualTo(MEMBER);
    }

    private void settle() throws IOException {
        int work;
        do {
            work = raft.doWork(now) + log.doWork(now) + apply.doWork(now);
        } while (work > 0);
    }

    private void settleWithoutApplying() throws IOException {
        int work;
        do {
            work = raft.doWork(now) + log.doWork(now);
        } while (work > 0);
    }

    private void propose(String key, String value) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        proposals.propose(
                InternalRaftRequest.newBuilder().setPut(put),
                Completion.of(answer -> answers.add((PutResponse) answer.message()), errors::add));
    }

    private <T> Completion<T> collecting(List<T> granted) {
        return Completion.of(granted::add, errors::add);
    }
}
