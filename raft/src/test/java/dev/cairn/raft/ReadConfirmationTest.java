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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: only responses to a heartbeat that was sent after a read confirm it. Method: a leader of five voters, for which
 * the test plays the others.
 */
class ReadConfirmationTest {
    private static final long TERM = 1;
    private static final ByteString OWN = ByteString.copyFromUtf8("own");
    private static final ByteString FORWARDED = ByteString.copyFromUtf8("forwarded");

    private final MemoryRaftStorage storage = new MemoryRaftStorage();
    private final List<ByteString> granted = new ArrayList<>();
    private ByteString lastHeartbeat = ByteString.EMPTY;
    private RaftNode leader;

    @BeforeEach
    void elect() {
        storage.applySnapshot(
                new Snapshot(ByteString.EMPTY, new SnapshotMetadata(ConfState.ofVoters(1, 2, 3, 4, 5), 1, 1)));
        leader = new RaftNode(RaftConfig.builder()
                .id(1)
                .storage(storage)
                .preVote(false)
                .randomBelow(bound -> 0)
                .build());
        leader.campaign();
        drain();
        for (long voter = 2; voter <= 3; voter++) {
            step(from(voter, MessageType.VOTE_RESP));
        }
        for (long voter = 2; voter <= 3; voter++) {
            step(from(voter, MessageType.APP_RESP).index(2));
        }
    }

    @Test
    void shouldNotConfirmAReadByLateResponsesForARepeatedRequest() {
        ByteString early = forwardRead();
        respond(early, 2, 3);
        assertThat(granted).containsExactly(FORWARDED);

        readHere();
        ByteString late = forwardRead();
        respond(early, 4, 5);
        assertThat(granted).containsExactly(FORWARDED);

        respond(late, 4, 5);
        assertThat(granted).containsExactly(FORWARDED, OWN, FORWARDED);
    }

    @Test
    void shouldCountResponsesToDifferentHeartbeatsAfterTheRead() {
        ByteString first = readHere();
        ByteString second = forwardRead();
        respond(first, 2, 2);
        assertThat(granted).as("one member twice").isEmpty();

        respond(second, 3);
        assertThat(granted).containsExactly(OWN);
    }

    @Test
    void shouldConfirmByThePeriodicHeartbeatWhenResponsesAreLost() {
        readHere();
        leader.tick();
        drain();
        respond(lastHeartbeat, 2, 3);

        assertThat(granted).containsExactly(OWN);
    }

    @Test
    void shouldIgnoreContextsThatItHasNotSent() {
        readHere();
        respond(ByteString.EMPTY, 2, 3);
        respond(OWN, 2, 3);
        respond(ByteString.fromHex("ca12000000000100"), 2, 3);

        assertThat(granted).isEmpty();
    }

    /** Returns the context of the heartbeat that the read causes, like {@link #forwardRead}. */
    private ByteString readHere() {
        leader.readIndex(OWN);
        drain();
        return lastHeartbeat;
    }

    private ByteString forwardRead() {
        step(from(2, MessageType.READ_INDEX).term(0).entries(List.of(Entry.proposal(FORWARDED))));
        return lastHeartbeat;
    }

    private void respond(ByteString heartbeat, long... members) {
        for (long member : members) {
            step(from(member, MessageType.HEARTBEAT_RESP).context(heartbeat));
        }
    }

    private static Message.Builder from(long member, MessageType type) {
        return Message.builder(type).from(member).to(1).term(TERM);
    }

    private void step(Message.Builder message) {
        assertThat(leader.step(message.build())).isEqualTo(StepOutcome.ACCEPTED);
        drain();
    }

    private void drain() {
        while (leader.hasReady()) {
            Ready ready = leader.ready();
            storage.append(ready.entries());
            ready.readStates().forEach(read -> granted.add(read.requestContext()));
            for (Message message : ready.messages()) {
                if (message.type() == MessageType.HEARTBEAT) {
                    lastHeartbeat = message.context();
                } else if (message.type() == MessageType.READ_INDEX_RESP) {
                    granted.add(message.entries().get(0).data());
                }
            }
            leader.advance();
        }
    }
}
