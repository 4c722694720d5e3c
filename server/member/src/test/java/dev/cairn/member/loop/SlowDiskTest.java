package dev.cairn.member.loop;

import static dev.cairn.member.loop.PairedMember.fromOther;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a slow disk delays elections and requests, but neither for ever. Method: the test holds up the log. */
class SlowDiskTest {
    private static final long TERM = 2;

    @TempDir
    private Path directory;

    private final List<EtcdError> errors = new ArrayList<>();
    private PairedMember member;

    @BeforeEach
    void begin() throws IOException {
        member = new PairedMember(directory, TERM, new MemberLoops.Setup());
    }

    @AfterEach
    void close() throws IOException {
        member.close();
    }

    @Test
    void shouldWinAnElectionWhoseVotesTakeSeveralTimeoutsToWrite() throws IOException {
        member.diskHangs = true;
        member.receive(fromOther(MessageType.TIMEOUT_NOW, TERM));
        member.tick(50);
        member.diskHangs = false;
        member.tick(1);

        member.receive(fromOther(MessageType.VOTE_RESP, TERM + 1));
        assertThat(member.loops.status.leader()).isEqualTo(MemberLoops.ID);
    }

    @Test
    void shouldAskForVotesAfterItsWriteAndWaitAsLongForTheWritesOfTheVoters() throws IOException {
        member.diskHangs = true;
        member.receive(fromOther(MessageType.TIMEOUT_NOW, TERM));
        member.tick(50);
        assertThat(member.sent).noneMatch(message -> message.type() == MessageType.VOTE);
        member.diskHangs = false;
        member.settle();
        assertThat(member.sent).anyMatch(message -> message.type() == MessageType.VOTE);

        member.tick(50);
        member.receive(fromOther(MessageType.VOTE_RESP, TERM + 1));
        assertThat(member.loops.status.leader()).isEqualTo(MemberLoops.ID);
    }

    @Test
    void shouldCampaignAgainIfTheVotersTakeMuchLongerThanItsOwnWrite() throws IOException {
        member.diskHangs = true;
        member.receive(fromOther(MessageType.TIMEOUT_NOW, TERM));
        member.tick(50);
        member.diskHangs = false;
        member.settle();
        member.sent.clear();

        member.tick(50 + 20);
        assertThat(member.sent).anyMatch(message -> message.term() == TERM + 2);
    }

    @Test
    void shouldBeOvertakenOnlyWhileOthersHaveCommittedWhatItStillWrites() throws IOException {
        member.diskHangs = true;
        Entry entry = new Entry(TERM, 2, EntryType.NORMAL, ByteString.EMPTY);
        member.receive(fromOther(MessageType.APP, TERM).log(1, 1).entries(List.of(entry)));
        member.tick(6);
        assertThat(member.loops.raft.isOvertaken()).isFalse();

        member.receive(fromOther(MessageType.HEARTBEAT, TERM).commit(2));
        member.tick(3);
        assertThat(member.loops.raft.isOvertaken()).isTrue();

        member.diskHangs = false;
        member.tick(3);
        assertThat(member.loops.raft.isOvertaken()).isFalse();
    }

    @Test
    void shouldTimeOutEachRequestOnceWithoutTheRaftLoop() throws IOException {
        MemberLoops loops = member.loops;
        loops.proposals.propose(InternalRaftRequest.newBuilder(), failing());
        loops.reads.awaitRound(failing());
        loops.control.change(ConfChangeType.ADD_LEARNER_NODE, 11, MemberLoops.member(11, true), failing());
        loops.control.status(failing());
        loops.control.transferLeadership(PairedMember.OTHER, failing());
        failOverdueAfter(69);
        assertThat(errors).isEmpty();

        failOverdueAfter(1);
        member.receive(fromOther(MessageType.HEARTBEAT, TERM));
        assertThat(errors)
                .containsExactly(
                        EtcdError.TIMEOUT,
                        EtcdError.TIMEOUT,
                        EtcdError.TIMEOUT,
                        EtcdError.TIMEOUT_WAITING_FOR_APPLY,
                        EtcdError.TIMEOUT_LEADER_TRANSFER);
        assertThat(member.sent).noneMatch(message -> message.type() == MessageType.PROP);
    }

    private void failOverdueAfter(int ticks) {
        member.now += ticks * PairedMember.TICK_NANOS;
        member.loops.proposals.failOverdue(member.now);
        member.loops.reads.failOverdue(member.now);
        member.loops.control.failOverdue(member.now);
    }

    private <T> Completion<T> failing() {
        return Completion.of(
                result -> {
                    throw new AssertionError("completed");
                },
                errors::add);
    }
}
