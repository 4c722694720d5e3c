package dev.cairn.loops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SharedDutyTest {
    private final AtomicInteger turns = new AtomicInteger();
    private final AtomicInteger wakeUps = new AtomicInteger();
    private Duty work = now -> 0;
    private final SharedDuty shared = new SharedDuty(
            now -> {
                turns.incrementAndGet();
                return work.doWork(now);
            },
            wakeUps::incrementAndGet);

    @Test
    void shouldFinishShortWorkWithoutAWakeUp() {
        work = now -> turns.get() == 1 ? 1 : 0;
        shared.runOnCaller();
        assertThat(turns).hasValue(2);
        assertThat(wakeUps).hasValue(0);
    }

    @Test
    void shouldLeaveEndlessWorkToItsThread() {
        work = now -> 1;
        shared.runOnCaller();
        assertThat(turns).hasValue(SharedDuty.TURNS_MAX);
        assertThat(wakeUps).hasValue(1);
    }

    @Test
    void shouldRunAgainAfterARequestDuringATurn() {
        work = now -> {
            if (turns.get() == 1) {
                CompletableFuture.runAsync(shared::runOnCaller).join();
                assertThat(turns).hasValue(1);
            }
            return 0;
        };
        shared.runOnCaller();
        assertThat(turns).hasValue(2);
        assertThat(wakeUps).as("after a failure").hasValue(0);
    }

    @Test
    void shouldKeepItsThreadAwakeInsteadOfNestingTurns() throws Exception {
        work = now -> {
            shared.runOnCaller();
            return 0;
        };
        assertThat(shared.doWork(0)).isPositive();
        assertThat(turns).hasValue(1);
    }

    @Test
    void shouldReportAFailureOnItsThreadAndNeverRunAgain() {
        Error failure = new OutOfMemoryError();
        work = now -> {
            throw failure;
        };
        shared.runOnCaller();
        shared.runOnCaller();
        assertThat(wakeUps).hasValue(1);
        assertThatThrownBy(() -> shared.doWork(0)).cause().isSameAs(failure);
        assertThat(turns).hasValue(1);
    }

    @Test
    void shouldNotRunAfterItsThreadHasStopped() throws Exception {
        shared.onStop();
        shared.runOnCaller();
        assertThat(turns).hasValue(0);
    }
}
