package dev.cairn.member.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Goal: a member that stops does not exit as the leader while another voter can lead. */
class LeadershipTransferTest {
    private static final long SELF = 1;
    private static final Duration LONG = Duration.ofMinutes(1);

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldTransferOnceIfTheSuccessorStays() {
        assertThat(successors(Set.of())).containsExactly(2L);
    }

    @Test
    void shouldTryAnotherVoterIfTheSuccessorHandsBack() {
        assertThat(successors(Set.of(2L))).containsExactly(2L, 3L);
    }

    @Test
    void shouldTryEachVoterOnlyOnce() {
        assertThat(successors(Set.of(2L, 3L))).containsExactly(2L, 3L);
    }

    @Test
    void shouldTryAnotherVoterIfTheSuccessorDoesNotAnswer() {
        assertThat(successors(Set.of(), Set.of(2L), LONG, 0)).containsExactly(2L, 3L);
    }

    @Test
    void shouldTryNoOtherVoterAfterTheLimit() {
        assertThat(successors(Set.of(), Set.of(2L, 3L), Duration.ofMillis(10), 1000))
                .containsExactly(2L);
    }

    private List<Long> successors(Set<Long> handingBack) {
        return successors(handingBack, Set.of(), LONG, 0);
    }

    private List<Long> successors(Set<Long> handingBack, Set<Long> frozen, Duration limit, long electionMillis) {
        Cluster cluster = new Cluster(new MemberIdentity(9, SELF), store);
        for (long id = SELF; id <= 3; id++) {
            cluster.add(new Member(id, List.of("http://h:" + id), false, "m" + id, List.of()));
        }
        Group group = new Group(handingBack, frozen);
        new LeadershipTransfer(cluster, group, group)
                .handOver(voters -> voters.isEmpty() ? null : voters.get(0), limit, electionMillis);
        return group.successors;
    }

    private static final class Group implements RaftGroup, MemberStatus {
        private final Set<Long> handingBack;
        private final Set<Long> frozen;
        private final List<Long> successors = new ArrayList<>();
        private long leader = SELF;

        Group(Set<Long> handingBack, Set<Long> frozen) {
            this.frozen = frozen;
            this.handingBack = handingBack;
        }

        @Override
        public void transferLeadership(long toMember, Completion<Long> completion) {
            successors.add(toMember);
            if (frozen.contains(toMember)) {
                return;
            }
            leader = handingBack.contains(toMember) ? SELF : toMember;
            completion.complete(toMember);
        }

        @Override
        public void change(ConfChangeType type, long id, ByteString context, Completion<Cluster.View> completion) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void status(Completion<RaftStatus> completion) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long leader() {
            return leader;
        }

        @Override
        public boolean isLeader() {
            return leader == SELF;
        }

        @Override
        public long term() {
            return 1;
        }

        @Override
        public long committedIndex() {
            return 0;
        }

        @Override
        public long appliedIndex() {
            return 0;
        }

        @Override
        public boolean isLearner() {
            return false;
        }
    }
}
