package dev.cairn.member.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.lease.LeaseLimits;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LeaseExpiryTest {
    private static final long MILLISECOND = TimeUnit.MILLISECONDS.toNanos(1);

    private long now = -5 * MILLISECOND;
    private boolean hasQuorum = true;
    private long term = 1;
    private int wakes;
    private final Deque<Completion<StoreResponse>> proposed = new ArrayDeque<>();
    private final LeaseExpiry expiry = new LeaseExpiry(
            LeaseLimits.DEFAULT,
            /* checkpointsLast= */ false,
            this::propose,
            () -> this.hasQuorum,
            () -> this.term,
            () -> this.wakes++,
            () -> this.now,
            lease -> {});

    @Test
    void shouldProposeNothingWithoutAQuorum() {
        hasQuorum = false;
        assertThat(expiry.revoke(1)).isFalse();
        assertThat(expiry.checkpoint(1, 10)).isFalse();
        assertThat(expiry.roomAtNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(proposed).isEmpty();

        hasQuorum = true;
        assertThat(expiry.roomAtNanos()).isLessThanOrEqualTo(now);
        assertThat(expiry.revoke(1)).isTrue();
        assertThat(expiry.checkpoint(1, 10)).isTrue();
        assertThat(proposed).hasSize(2);
    }

    @Test
    void shouldPauseAfterARoundForItsDuration() {
        startRound();
        now += 3 * MILLISECOND;
        settle(LeaseLimits.DEFAULT.revocationsPerRound() - 1);
        assertThat(expiry.revoke(1)).as("the round has closed, and is not over").isFalse();
        assertThat(expiry.roomAtNanos()).isEqualTo(Long.MAX_VALUE);
        assertThat(wakes).isZero();

        now += 4 * MILLISECOND;
        settle(1);
        assertThat(wakes).isEqualTo(1);
        assertThat(expiry.roomAtNanos()).isEqualTo(now + 7 * MILLISECOND);
        now += 7 * MILLISECOND - 1;
        assertThat(expiry.revoke(1)).isFalse();
        now += 1;
        assertThat(expiry.revoke(1)).isTrue();
    }

    @Test
    void shouldPauseForASecondAtMostAfterAnOutage() {
        startRound();
        now += 60_000 * MILLISECOND;
        settle(LeaseLimits.DEFAULT.revocationsPerRound());
        assertThat(expiry.roomAtNanos()).isEqualTo(now + 1000 * MILLISECOND);
    }

    @Test
    void shouldPauseAfterImmediateRefusals() {
        startRound();
        while (!proposed.isEmpty()) {
            proposed.remove().fail(EtcdError.TOO_MANY_REQUESTS);
        }
        assertThat(expiry.roomAtNanos()).isEqualTo(now + MILLISECOND);
    }

    @Test
    void shouldAbandonRevocationsWhenLeadershipIsLost() {
        startRound();
        Completion<StoreResponse> waiting = proposed.element();
        assertThat(waiting.isAbandoned()).isFalse();
        term = LeaseRole.NO_TERM;
        assertThat(waiting.isAbandoned()).as("it would be forwarded").isTrue();
        term = 3;
        assertThat(waiting.isAbandoned())
                .as("the lease has a new life in this term")
                .isTrue();
    }

    /** Fills a round and leaves its proposals in flight. */
    private void startRound() {
        for (int i = 0; i < LeaseLimits.DEFAULT.revocationsPerRound(); i++) {
            assertThat(expiry.revoke(i)).isTrue();
        }
        assertThat(expiry.revoke(1)).isFalse();
        assertThat(proposed).hasSize(LeaseLimits.DEFAULT.revocationsPerRound());
    }

    private void settle(int count) {
        for (int i = 0; i < count; i++) {
            proposed.remove().complete(StoreResponse.of(LeaseRevokeResponse.getDefaultInstance()));
        }
    }

    private void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        proposed.add(completion);
    }
}
