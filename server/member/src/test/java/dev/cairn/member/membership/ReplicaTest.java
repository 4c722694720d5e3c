package dev.cairn.member.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.FakeStatus;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Goal: the lag of a replica is never understated. Method: reads that the test completes, and a clock that it sets. */
class ReplicaTest {
    @AutoClose
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));

    private final FakeStatus status = new FakeStatus();
    private final List<Completion<Long>> reads = new ArrayList<>();

    /** Overflows during each test. */
    private long nanos = Long.MAX_VALUE - 1;

    private final Replica replica = new Replica(
            new Cluster(new MemberIdentity(1, 2), store), status, reads::add, Duration.ofSeconds(5), () -> nanos);

    @BeforeEach
    void becomeLearner() {
        status.learner = true;
    }

    @Test
    void shouldLagUntilTheFirstReadSucceeds() {
        replica.probe();
        replica.probe();
        reads.get(0).fail(EtcdError.LEADER_CHANGED);
        assertThat(replica.isLagging()).isTrue();

        pass(1);
        reads.get(1).complete(1L);
        assertThat(replica.isLagging()).isFalse();
    }

    @Test
    void shouldCountFromTheStartOfTheNewestRead() {
        replica.probe();
        pass(1);
        replica.probe();
        pass(3);
        reads.get(1).complete(1L);
        reads.get(0).complete(1L);
        assertThat(replica.lag()).isEqualTo(Duration.ofSeconds(3));
        assertThat(replica.isLagging()).isFalse();

        pass(2);
        assertThat(replica.isLagging()).isTrue();
    }

    @Test
    void shouldNeitherReadNorLagAsAVoter() {
        status.learner = false;
        replica.probe();
        pass(60);

        assertThat(reads).isEmpty();
        assertThat(replica.isLagging()).isFalse();
    }

    private void pass(int seconds) {
        nanos += Duration.ofSeconds(seconds).toNanos();
    }
}
