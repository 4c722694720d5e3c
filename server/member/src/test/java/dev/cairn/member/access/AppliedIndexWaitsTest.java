package dev.cairn.member.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.api.FakeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AppliedIndexWaitsTest {
    private final FakeStatus status = new FakeStatus();
    private final AppliedIndexWaits waits = new AppliedIndexWaits(status, 1000);
    private final List<String> events = new ArrayList<>();
    private final List<Long> abandoned = new ArrayList<>();

    private boolean await(long index, long nowNanos) {
        return waits.await(
                index,
                nowNanos,
                () -> abandoned.contains(index),
                applied -> events.add(index + (applied ? " applied" : " late")));
    }

    private void apply(long index) {
        status.appliedIndex = index;
        waits.applied(index);
    }

    @Test
    void shouldReportInOrderOfEntries() {
        await(7, 0);
        await(5, 0);
        await(6, 0);
        apply(4);
        assertThat(events).isEmpty();
        apply(6);
        assertThat(events).containsExactly("5 applied", "6 applied");
        apply(7);
        apply(8);
        assertThat(events).containsExactly("5 applied", "6 applied", "7 applied");
    }

    @Test
    void shouldEndAnAbandonedWaitBeforeItsTimeout() {
        await(5, 0);
        await(6, 0);
        abandoned.add(5L);
        assertThat(waits.doWork(0)).isOne();
        apply(6);
        assertThat(events).containsExactly("5 late", "6 applied");
    }

    @Test
    void shouldReportEntryAppliedBeforeTheWait() {
        status.appliedIndex = 5;
        assertThat(await(5, 0)).isTrue();
        assertThat(events).containsExactly("5 applied");
    }

    @Test
    void shouldEndWaitAfterTheTimeout() {
        await(5, 0);
        await(6, TimeUnit.MILLISECONDS.toNanos(500));
        assertThat(waits.doWork(TimeUnit.MILLISECONDS.toNanos(999))).isZero();
        assertThat(waits.doWork(TimeUnit.MILLISECONDS.toNanos(1000))).isEqualTo(1);
        assertThat(events).containsExactly("5 late");
        apply(6);
        assertThat(events).containsExactly("5 late", "6 applied");
    }

    @Test
    void shouldRefuseWaitsBeyondTheBound() {
        for (int i = 0; i < AppliedIndexWaits.WAITING_MAX; i++) {
            assertThat(await(1, 0)).isTrue();
        }
        assertThat(await(1, 0)).isFalse();
        apply(1);
        assertThat(events).hasSize(AppliedIndexWaits.WAITING_MAX);
        assertThat(await(2, 0)).isTrue();
    }
}
