package dev.cairn.member.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Goal: a leader that cannot send its store gives way to a voter that may, but not again and again. */
class DamageHandOverTest {
    private static final long SELF = 3;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(9, SELF), store);
    private final FakeStatus status = new FakeStatus();
    private final Sender sender = new Sender(new HashSet<>());
    private final Set<Long> disconnected = new HashSet<>();
    private final List<Long> transfers = new ArrayList<>();
    private final DamageHandOver handOver = new DamageHandOver(
            cluster, status, sender, member -> !disconnected.contains(member.id()), (to, done) -> transfers.add(to));

    private record Sender(Set<Long> unserved) implements DamageHandOver.Sender {
        @Override
        public void retry() {
            unserved.clear();
        }
    }

    @BeforeEach
    void bootstrap() {
        for (long id = 1; id <= 5; id++) {
            cluster.add(new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of()));
        }
        status.leader = SELF;
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldHandOverOnceToTheNextVoterThatNeedsNoSnapshot() {
        handOver.check(0);
        assertThat(transfers).isEmpty();

        sender.unserved().add(4L);
        handOver.check(1);
        handOver.check(DamageHandOver.RETRY_NANOS);
        assertThat(transfers).containsExactly(5L);

        handOver.check(DamageHandOver.RETRY_NANOS + 1);
        assertThat(sender.unserved()).isEmpty();
        sender.unserved().addAll(List.of(4L, 5L));
        handOver.check(DamageHandOver.RETRY_NANOS + 2);
        assertThat(transfers).containsExactly(5L, 1L);
    }

    @Test
    void shouldWaitUntilItLeadsAndHasASuccessor() {
        sender.unserved().add(4L);
        disconnected.addAll(List.of(1L, 2L, 5L));
        handOver.check(0);
        disconnected.remove(2L);
        status.leader = 2;
        handOver.check(1);
        assertThat(transfers).isEmpty();

        status.leader = SELF;
        handOver.check(2);
        assertThat(transfers).containsExactly(2L);
    }
}
