package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChangeType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Goal: only a leader whose disk stalls transfers leadership, and not repeatedly. Method: the test sets the time. */
class StallHandOverTest {
    private static final long TIMEOUT = 1000;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(9, 1), store);
    private final List<Long> transfers = new ArrayList<>();
    private final FakeStatus status = new FakeStatus();
    private long stalled;
    private @Nullable Member successor;
    private final StallHandOver watch = new StallHandOver(
            cluster,
            status,
            new Group(),
            now -> stalled,
            others -> {
                assertThat(others).extracting(Member::id).doesNotContain(1L);
                return successor;
            },
            TIMEOUT,
            0);

    private final class Group implements RaftGroup {
        @Override
        public void change(
                ConfChangeType type, long memberId, ByteString context, Completion<Cluster.View> completion) {
            throw new AssertionError("no change of members");
        }

        @Override
        public void status(Completion<RaftStatus> completion) {
            throw new AssertionError("no status is needed");
        }

        @Override
        public void transferLeadership(long toMember, Completion<Long> completion) {
            transfers.add(toMember);
        }
    }

    @BeforeEach
    void bootstrap() {
        for (long id = 1; id <= 3; id++) {
            cluster.add(new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of()));
        }
        successor = cluster.view().member(3);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldTransferLeadershipOnceWhenTheDiskStalls() {
        stalled = TIMEOUT;
        watch.doWork(TIMEOUT);
        watch.doWork(2 * TIMEOUT);
        assertThat(transfers).containsExactly(3L);

        watch.doWork(6 * TIMEOUT);
        assertThat(transfers).containsExactly(3L, 3L);
    }

    @Test
    void shouldKeepLeadershipWithASlowDisk() {
        stalled = TIMEOUT - 1;
        watch.doWork(TIMEOUT);
        assertThat(transfers).isEmpty();
    }

    @Test
    void shouldDoNothingAsFollowerOrWithoutSuccessor() {
        stalled = 2 * TIMEOUT;
        status.leader = 2;
        watch.doWork(TIMEOUT);
        status.leader = 1;
        successor = null;
        watch.doWork(2 * TIMEOUT);
        assertThat(transfers).isEmpty();
    }
}
