package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * Goal: ticks are skipped once, and only if peers are connected. Method: counts how often the Raft loop is woken, which
 * happens at each skip.
 */
class ElectionTickAdvanceTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final AtomicInteger skips = new AtomicInteger();
    private final RaftInbox inbox =
            new RaftInbox(MemberLoops.LIMITS, skips::incrementAndGet, skips::incrementAndGet, message -> message);
    private int peers;

    @Test
    void shouldSkipOnceWhenPeersAreConnected() {
        ElectionTickAdvance first = new ElectionTickAdvance(inbox, () -> peers, 10, 0);
        peers = 1;
        first.doWork(SECOND);
        assertThat(skips).hasValue(0);

        peers = 2;
        first.doWork(2 * SECOND);
        first.doWork(3 * SECOND);
        assertThat(skips).hasValue(1);
        assertThat(first.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void shouldStopAfterTheTimeLimit() {
        ElectionTickAdvance first = new ElectionTickAdvance(inbox, () -> peers, 10, 0);
        first.doWork(6 * SECOND);
        peers = 2;
        first.doWork(7 * SECOND);
        assertThat(skips).hasValue(0);
    }

    @Test
    void shouldDoNothingWhenSwitchedOff() {
        peers = 2;
        assertThat(new ElectionTickAdvance(inbox, () -> peers, 0, 0).doWork(SECOND))
                .isZero();
        assertThat(skips).hasValue(0);
    }
}
