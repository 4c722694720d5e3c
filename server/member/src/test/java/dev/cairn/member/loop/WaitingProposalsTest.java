package dev.cairn.member.loop;

import static dev.cairn.member.loop.PairedMember.fromOther;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: a proposal survives a change of leader, exactly once, within bounds, and only if it is still wanted. Method:
 * run the real loops of one member by hand. The test plays the other voter.
 */
@Timeout(60)
class WaitingProposalsTest {
    private static final long MEMBER = MemberLoops.ID;
    private static final long TERM = 2;
    private static final long TIMEOUT_TICKS = 5;
    private static final ByteString REQUEST = ByteString.copyFromUtf8("request");

    @TempDir
    private Path directory;

    private final List<EtcdError> errors = new ArrayList<>();
    private PairedMember member;

    @BeforeEach
    void begin() throws IOException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.timeoutMillis = TIMEOUT_TICKS * MemberLoops.TICK_MILLIS;
        member = new PairedMember(directory, TERM, setup);
    }

    @AfterEach
    void close() throws IOException {
        member.close();
    }

    @Test
    void shouldPassAProposalToTheSuccessorAfterATransfer() throws IOException {
        beginTransfer();
        member.receive(proposal(REQUEST));
        member.tick(1);
        member.receive(fromOther(MessageType.VOTE, TERM + 2).log(TERM + 1, 2).context(transferContext()));
        assertThat(sentIn(MessageType.PROP)).isEmpty();

        member.receive(fromOther(MessageType.HEARTBEAT, TERM + 2));
        assertThat(sentIn(MessageType.PROP)).containsExactly(REQUEST);
        member.tick(2);
        assertThat(sentIn(MessageType.PROP)).containsExactly(REQUEST);
        assertThat(sentIn(MessageType.APP)).doesNotContain(REQUEST);
    }

    @Test
    void shouldKeepTheOrderOfProposalsThatWaitForALeader() throws IOException {
        ByteString second = ByteString.copyFromUtf8("second");
        member.receive(proposal(REQUEST));
        member.tick(1);
        member.receive(proposal(second));

        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        assertThat(sentIn(MessageType.PROP)).containsExactly(REQUEST, second);
    }

    /** The other voter has applied the first change and told its client, before this leader has applied it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepAMembershipChangeUntilTheLastOneIsApplied(boolean forwarded) throws IOException {
        elect();
        member.receive(fromOther(MessageType.APP_RESP, TERM + 1).index(2));
        member.receive(removalOf(71));
        member.loops.inbox.deliver(
                fromOther(MessageType.APP_RESP, TERM + 1).index(3).build());
        member.loops.raft.doWork(member.now);

        if (forwarded) {
            member.loops.inbox.deliver(removalOf(72).build());
        } else {
            member.loops.control.change(
                    ConfChangeType.REMOVE_NODE, 72, ByteString.EMPTY, Completion.of(members -> {}, errors::add));
        }
        member.loops.inbox.deliver(proposal(REQUEST).build());
        member.loops.raft.doWork(member.now);
        assertThat(sentIn(MessageType.APP)).as("other proposals do not wait").contains(REQUEST);

        member.settle();
        assertThat(member.sent.stream()
                        .flatMap(message -> message.entries().stream())
                        .filter(entry -> entry.type() == EntryType.CONF_CHANGE)
                        .map(entry -> ConfChangeFormat.decode(entry.data()).nodeId()))
                .contains(71L, 72L);
    }

    private static Message.Builder removalOf(long id) {
        ByteString change =
                ConfChangeFormat.encode(new ConfChange(id, ConfChangeType.REMOVE_NODE, id, ByteString.EMPTY));
        return fromOther(MessageType.PROP, 0).entries(List.of(new Entry(0, 0, EntryType.CONF_CHANGE, change)));
    }

    @Test
    void shouldDropAProposalWhoseClientHasTimedOut() throws IOException {
        member.receive(proposal(REQUEST));
        member.tick(TIMEOUT_TICKS);

        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        assertThat(sentIn(MessageType.PROP)).isEmpty();
    }

    @Test
    void shouldNotWaitBehindAProposalThatIsAlwaysRefused() throws IOException {
        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        member.receive(fromOther(MessageType.PROP, 0));

        member.receive(proposal(REQUEST));
        assertThat(sentIn(MessageType.PROP)).containsExactly(REQUEST);
    }

    @Test
    void shouldBoundTheProposalsThatWait() throws IOException {
        ByteString large = ByteString.copyFrom(new byte[1 << 20]);
        int fitting = (int) (MemberLoops.LIMITS.queueBytesMax() / 4 / large.size());
        for (int i = 0; i < 2 * fitting; i++) {
            member.receive(proposal(large));
        }

        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        assertThat(sentIn(MessageType.PROP).size()).isBetween(fitting, fitting + 1);
        member.sent.clear();
        member.receive(proposal(REQUEST));
        assertThat(sentIn(MessageType.PROP)).containsExactly(REQUEST);
    }

    @Test
    void shouldKeepSmallProposalsThatTravelWithAFloodOfLargeOnes() throws IOException {
        Entry large = Entry.proposal(ByteString.copyFrom(new byte[1 << 20]));
        int count = (int) (3 * MemberLoops.LIMITS.forwardedBytesMax() / large.payloadBytes());
        for (int i = 0; i < count; i++) {
            member.receive(proposal(REQUEST).entries(List.of(Entry.proposal(REQUEST), large)));
        }

        member.receive(fromOther(MessageType.HEARTBEAT, TERM));

        assertThat(sentIn(MessageType.PROP))
                .hasSizeLessThan(2 * count)
                .filteredOn(REQUEST::equals)
                .hasSize(count);
    }

    @Test
    void shouldNotBoundProposalsThatNeedNotWait() throws IOException {
        ByteString large = ByteString.copyFrom(new byte[1 << 20]);
        int count = (int) (2 * MemberLoops.LIMITS.queueBytesMax() / 4 / large.size());
        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        for (int i = 0; i < count; i++) {
            member.loops.inbox.deliver(proposal(large).build());
        }

        member.settle();
        assertThat(sentIn(MessageType.PROP).size()).isEqualTo(count);
    }

    @Test
    void shouldNotForwardALeadersOwnProposalAfterATransfer() throws IOException {
        beginTransfer();
        proposeAsLeader();
        member.settle();

        member.receive(fromOther(MessageType.HEARTBEAT, TERM + 2));
        assertThat(sentIn(MessageType.PROP)).isEmpty();
        assertThat(errors).containsExactly(EtcdError.REQUEST_CANCELED);
    }

    @Test
    void shouldNotForwardALeadersOwnProposalInTheRoundThatDeposesIt() throws IOException {
        elect();
        proposeAsLeader();

        member.receive(fromOther(MessageType.HEARTBEAT, TERM + 2));
        assertThat(sentIn(MessageType.PROP)).isEmpty();
        assertThat(errors).containsExactly(EtcdError.REQUEST_CANCELED);
    }

    @Test
    void shouldNotProposeARequestThatHasTimedOutDuringATransfer() throws IOException {
        beginTransfer();
        member.loops.proposals.propose(InternalRaftRequest.newBuilder(), Completion.of(applied -> {}, errors::add));
        member.settle();
        member.tick(TIMEOUT_TICKS);
        assertThat(errors).hasSize(1);

        member.receive(fromOther(MessageType.HEARTBEAT, TERM + 2));
        assertThat(sentIn(MessageType.PROP)).isEmpty();
    }

    @Test
    void shouldPassAMembershipChangeToTheSuccessorAfterATransfer() throws IOException {
        beginTransfer();
        member.loops.control.change(
                ConfChangeType.ADD_LEARNER_NODE,
                11,
                MemberLoops.member(11, true),
                Completion.of(members -> {}, errors::add));
        member.settle();

        member.receive(fromOther(MessageType.HEARTBEAT, TERM + 2));
        assertThat(sentIn(MessageType.PROP)).hasSize(1);
    }

    @Test
    void shouldDropAbandonedRequestsBehindOneThatStillWaits() throws IOException {
        Proposals proposals = member.loops.proposals;
        PutRequest put = PutRequest.newBuilder()
                .setValue(ByteString.copyFrom(new byte[100_000]))
                .build();
        proposals.propose(InternalRaftRequest.newBuilder().setPut(put), Completion.of(applied -> {}, errors::add));
        for (int i = 0; i < 100; i++) {
            proposals.propose(
                    InternalRaftRequest.newBuilder().setPut(put),
                    Completion.of(applied -> {}, error -> {}, () -> true));
        }
        assertThat(proposals.pending()).as("while the Raft loop does not run").isLessThan(15);

        member.tick(1);

        assertThat(proposals.largeQueue().size()).isOne();
        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        assertThat(sentIn(MessageType.PROP)).hasSize(1);
        assertThat(errors).isEmpty();
    }

    /** Proposes a request that is valid only while the member leads, like the revocation of an expired lease. */
    private void proposeAsLeader() {
        member.loops.proposals.propose(InternalRaftRequest.newBuilder(), new Completion<>() {
            @Override
            public void complete(StoreResponse applied) {
                throw new AssertionError("applied");
            }

            @Override
            public void fail(EtcdError error) {
                errors.add(error);
            }

            @Override
            public boolean isAbandoned() {
                return member.loops.status.leader() != MEMBER;
            }
        });
    }

    private void elect() throws IOException {
        member.receive(fromOther(MessageType.TIMEOUT_NOW, TERM));
        member.receive(fromOther(MessageType.VOTE_RESP, TERM + 1));
        assertThat(member.loops.status.leader()).isEqualTo(MEMBER);
    }

    /** The member is elected, and is asked to hand over to the other one. */
    private void beginTransfer() throws IOException {
        elect();
        member.receive(fromOther(MessageType.TRANSFER_LEADER, TERM + 1));
    }

    private static ByteString transferContext() {
        return ByteString.copyFromUtf8("CampaignTransfer");
    }

    private static Message.Builder proposal(ByteString request) {
        return fromOther(MessageType.PROP, 0).entries(List.of(Entry.proposal(request)));
    }

    private List<ByteString> sentIn(MessageType type) {
        return member.sent.stream()
                .filter(message -> message.type() == type)
                .flatMap(message -> message.entries().stream())
                .map(Entry::data)
                .toList();
    }
}
