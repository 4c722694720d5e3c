package dev.cairn.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Goal: a follower's read needs no heartbeats exactly if the follower was in the leader's term and the two are a quorum.
 * Method: one node, for which the test plays the others.
 */
class FollowerReadTest {
    private static final long TERM = 2;
    private static final ByteString READ = ByteString.copyFromUtf8("read");

    private final MemoryRaftStorage storage = new MemoryRaftStorage();

    @ParameterizedTest
    @CsvSource(textBlock = """
            # voters, sender, its term, answer
            2, 2, 2, READ_INDEX_RESP
            3, 2, 2, READ_INDEX_RESP
            3, 2, 1, HEARTBEAT
            3, 2, 3, HEARTBEAT
            3, 2, 0, HEARTBEAT
            3, 1, 2, HEARTBEAT
            3, 9, 2, HEARTBEAT
            4, 2, 2, HEARTBEAT
            5, 2, 2, HEARTBEAT
            """)
    void shouldGrantAtOnceOnlyWithAQuorumOfThisTerm(int voters, long sender, long term, MessageType answer) {
        RaftNode leader = leader(voters);
        for (long voter = 2; voter <= voters; voter++) {
            step(leader, from(voter, MessageType.APP_RESP).index(2));
        }
        assertThat(step(leader, request(sender, term)))
                .extracting(Message::type)
                .containsOnly(answer);
    }

    @Test
    void shouldWaitForTheFirstCommitOfTheTerm() {
        RaftNode leader = leader(3);
        assertThat(step(leader, request(2, TERM))).isEmpty();
        assertThat(step(leader, from(3, MessageType.APP_RESP).index(2)))
                .filteredOn(message -> message.type() == MessageType.READ_INDEX_RESP)
                .extracting(Message::index)
                .containsExactly(2L);
    }

    @Test
    void shouldNameItsTermOnlyInItsOwnRequestsToALeaderThatKnowsOfIt() {
        RaftNode follower = node(3);
        step(follower, from(2, MessageType.HEARTBEAT));
        follower.readIndex(READ);
        assertThat(drain(follower)).extracting(Message::logTerm).containsExactly(0L);

        step(follower, from(2, MessageType.HEARTBEAT).context(new Heartbeats().send()));
        follower.readIndex(READ);
        assertThat(drain(follower)).extracting(Message::logTerm).containsExactly(TERM);
        assertThat(step(follower, request(3, 1))).extracting(Message::logTerm).containsExactly(1L);
    }

    private RaftNode node(int voters) {
        ConfState members = ConfState.ofVoters(LongStream.rangeClosed(1, voters).toArray());
        storage.applySnapshot(new Snapshot(ByteString.EMPTY, new SnapshotMetadata(members, 1, 1)));
        return new RaftNode(RaftConfig.builder()
                .id(1)
                .storage(storage)
                .preVote(false)
                .randomBelow(bound -> 0)
                .build());
    }

    private RaftNode leader(int voters) {
        RaftNode node = node(voters);
        for (int term = 1; term <= TERM; term++) {
            node.campaign();
            drain(node);
        }
        for (long voter = 2; voter <= voters; voter++) {
            step(node, from(voter, MessageType.VOTE_RESP));
        }
        return node;
    }

    private static Message.Builder request(long sender, long term) {
        return from(sender, MessageType.READ_INDEX).term(0).log(term, 0).entries(List.of(Entry.proposal(READ)));
    }

    private static Message.Builder from(long member, MessageType type) {
        return Message.builder(type).from(member).to(1).term(TERM);
    }

    private List<Message> step(RaftNode node, Message.Builder message) {
        assertThat(node.step(message.build())).isEqualTo(StepOutcome.ACCEPTED);
        return drain(node);
    }

    private List<Message> drain(RaftNode node) {
        List<Message> sent = new ArrayList<>();
        while (node.hasReady()) {
            Ready ready = node.ready();
            storage.append(ready.entries());
            sent.addAll(ready.messages());
            node.advance();
        }
        return sent;
    }
}
