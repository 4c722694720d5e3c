package dev.cairn.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Goal: what a crash takes from a node, or leaves in the network, does not let it win an election that it should lose.
 * Method: one node with asynchronous storage, for which the test plays the disk and the other members.
 */
class ElectionAfterCrashTest {
    private static final int ELECTION_TICKS = 10;

    private final MemoryRaftStorage disk = new MemoryRaftStorage();
    private final List<Message> writes = new ArrayList<>();
    private final List<Message> sent = new ArrayList<>();
    private boolean diskHangs;
    private RaftNode node = new RaftNode(config().build());

    @Test
    void shouldAskForVotesOnlyWhenTermVoteAndEntriesAreDurable() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        start(config().preVote(false));
        diskHangs = true;
        step(from(2, MessageType.APP, 1).log(1, 1).entries(List.of(put(1, 2))));
        campaign();
        // A vote for this log could arrive after a crash, when the node campaigns in the same term with a shorter one.
        assertThat(sent).isEmpty();

        diskHangs = false;
        work();
        assertThat(receiversOf(MessageType.VOTE)).containsExactly(2L, 3L);
        assertThat(disk.initialState().hardState()).isEqualTo(new HardState(2, 1, 1));
        assertThat(disk.lastIndex()).isEqualTo(2);
    }

    @Test
    void shouldHoldBackVoteRequestsInSynchronousModeToo() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        node = new RaftNode(config().asyncStorageWrites(false).preVote(false).build());
        node.campaign();

        Ready ready = node.ready();
        assertThat(ready.messages()).isEmpty();
        assertThat(ready.mustSync()).isTrue();
        assertThat(ready.messagesAfterAppend())
                .extracting(Message::type)
                .containsExactly(MessageType.VOTE, MessageType.VOTE);
    }

    @Test
    void shouldCountOnlyPreVotesForTheNextTerm() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        disk.setHardState(new HardState(2, 0, 1));
        start(config());
        campaign();

        // The first answers a campaign of the term before, the second one of a term that the crash has taken.
        step(from(2, MessageType.PRE_VOTE_RESP, 2));
        step(from(3, MessageType.PRE_VOTE_RESP, 4));
        assertThat(node.softState().role()).isEqualTo(RaftRole.PRE_CANDIDATE);

        step(from(2, MessageType.PRE_VOTE_RESP, 3));
        assertThat(node.softState().role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Test
    void shouldApplyAllButTheLastMembershipChangeBeforeItCampaigns() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        disk.append(List.of(add(1, 2, 4), put(1, 3), add(1, 4, 5), put(1, 5)));
        start(config().preVote(false));

        // Two of the first three voters are no quorum that overlaps with three of all five.
        campaign();
        assertThat(sent).isEmpty();
        assertThat(node.status().applied()).isEqualTo(2);

        campaign();
        step(from(2, MessageType.VOTE_RESP, 2));
        assertThat(receiversOf(MessageType.VOTE)).containsExactly(2L, 3L, 4L);
        assertThat(node.softState().role()).isEqualTo(RaftRole.CANDIDATE);
        step(from(4, MessageType.VOTE_RESP, 2));
        assertThat(node.softState().role()).isEqualTo(RaftRole.LEADER);
    }

    /** A leader that runs etcd may have lost its own commit index. */
    @Test
    void shouldNotTakeOverWithTwoChangesFromALeaderThatHasCommittedNeither() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        start(config());
        step(from(2, MessageType.APP, 2).log(1, 1).commit(1).entries(List.of(add(1, 2, 4), add(1, 3, 5))));

        step(from(2, MessageType.TIMEOUT_NOW, 2));
        assertThat(receiversOf(MessageType.VOTE)).isEmpty();
        assertThat(node.status().configuration().voters()).isEqualTo(IdSet.of(1, 2, 3, 4));
    }

    @Test
    void shouldCampaignAtOnceWithOneUncommittedChange() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        disk.append(List.of(add(1, 2, 4), put(1, 3)));
        start(config());

        campaign();
        assertThat(receiversOf(MessageType.PRE_VOTE)).containsExactly(2L, 3L);
        assertThat(node.status().hardState().commit()).isEqualTo(1);
    }

    @Test
    void shouldCampaignAsALearnerWhosePromotionIsFollowedByAnotherChange() {
        bootstrap(new ConfState(IdSet.of(2, 3), IdSet.of(1), IdSet.EMPTY, IdSet.EMPTY, false));
        disk.append(List.of(add(1, 2, 1), add(1, 3, 4)));
        start(config());

        for (int i = 0; i < 2 * ELECTION_TICKS; i++) {
            node.tick();
            work();
        }
        assertThat(receiversOf(MessageType.PRE_VOTE)).containsOnly(2L, 3L);
    }

    @Test
    void shouldNotReportChangesOfALostTermAsCommittedToAnEarlierLeader() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        disk.append(List.of(add(3, 2, 4), add(3, 3, 5)));
        start(config());
        campaign();
        assertThat(disk.initialState().hardState()).isEqualTo(new HardState(3, 0, 2));

        // This leader has another entry at index 2, and would count an acknowledgement of that index for it.
        step(from(2, MessageType.APP, 2).log(1, 1).entries(List.of(put(2, 2))));
        assertThat(sent).noneMatch(message -> message.type() == MessageType.APP_RESP && message.term() == 2);
    }

    @Test
    void shouldNotLeadAloneAfterATornWriteOfTheBootstrapEntries() {
        disk.append(List.of(add(1, 1, 1), add(1, 2, 2)));
        start(config());

        for (int i = 0; i < 4 * ELECTION_TICKS; i++) {
            node.tick();
            work();
        }
        assertThat(node.status().hardState()).isEqualTo(HardState.EMPTY);
    }

    @Test
    void shouldInferNoCommitIfLeadersAcceptSeveralChangesAtOnce() {
        bootstrap(ConfState.ofVoters(1, 2, 3));
        disk.append(List.of(add(1, 2, 4), add(1, 3, 5)));
        start(config().disableConfChangeValidation(true));

        campaign();
        assertThat(node.status().hardState().commit()).isEqualTo(1);
    }

    private void bootstrap(ConfState members) {
        disk.applySnapshot(new Snapshot(ByteString.EMPTY, new SnapshotMetadata(members, 1, 1)));
        disk.setHardState(new HardState(1, 0, 1));
    }

    private RaftConfig.Builder config() {
        return RaftConfig.builder()
                .id(1)
                .storage(disk)
                .electionTicks(ELECTION_TICKS)
                .asyncStorageWrites(true)
                .randomBelow(bound -> 0);
    }

    private void start(RaftConfig.Builder config) {
        node = new RaftNode(config.build());
    }

    private void campaign() {
        node.campaign();
        work();
    }

    private void step(Message.Builder message) {
        node.step(message.build());
        work();
    }

    private void work() {
        while (node.hasReady() || !diskHangs && !writes.isEmpty()) {
            Ready ready = node.ready();
            sent.addAll(ready.messages());
            if (ready.storageAppend() != null) {
                writes.add(ready.storageAppend());
            }
            if (ready.storageApply() != null) {
                ready.committedEntries().stream()
                        .filter(entry -> entry.type() != EntryType.NORMAL)
                        .forEach(entry -> node.applyConfChange(ConfChangeFormat.decode(entry)));
                respond(ready.storageApply());
            }
            while (!diskHangs && !writes.isEmpty()) {
                Message write = writes.remove(0);
                disk.append(write.entries());
                if (write.term() != 0) {
                    disk.setHardState(new HardState(write.term(), write.vote(), write.commit()));
                }
                respond(write);
            }
        }
    }

    private void respond(Message work) {
        for (Message response : work.responses()) {
            if (response.to() == 1) {
                node.step(response);
            } else {
                sent.add(response);
            }
        }
    }

    private List<Long> receiversOf(MessageType type) {
        return sent.stream()
                .filter(message -> message.type() == type)
                .map(Message::to)
                .toList();
    }

    private static Message.Builder from(long member, MessageType type, long term) {
        return Message.builder(type).from(member).to(1).term(term);
    }

    private static Entry put(long term, long index) {
        return new Entry(term, index, EntryType.NORMAL, ByteString.copyFromUtf8("put"));
    }

    private static Entry add(long term, long index, long voter) {
        ConfChange change = new ConfChange(index, ConfChangeType.ADD_NODE, voter, ByteString.EMPTY);
        return new Entry(term, index, EntryType.CONF_CHANGE, ConfChangeFormat.encode(change));
    }
}
