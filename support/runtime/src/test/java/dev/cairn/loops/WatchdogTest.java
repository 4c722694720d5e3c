package dev.cairn.loops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.threads.ThreadOwner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class WatchdogTest {
    private static final int SAMPLES_MAX = 4;

    private final ThreadOwner threads = new ThreadOwner();
    private final List<String> changes = new ArrayList<>();
    private final CountDownLatch end = new CountDownLatch(1);
    private final Map<String, Long> cpuNanos = new HashMap<>();
    private boolean advancing = true;
    private long steps;
    private long nowNanos;
    private final Watchdog watchdog = new Watchdog(
            List.of(
                    new WatchedLoop("fine", () -> true),
                    new WatchedLoop("loop", () -> advancing).orWhenChanged(() -> steps)),
            threads::alive,
            thread -> cpuNanos.getOrDefault(thread.getName(), -1L),
            Duration.ofNanos(SAMPLES_MAX * Watchdog.SAMPLE_NANOS),
            (loop, stalled) -> changes.add(loop + " " + stalled),
            0);

    @AfterEach
    void endThreads() {
        end.countDown();
    }

    private void sample(int times) {
        for (int i = 0; i < times; i++) {
            nowNanos += Watchdog.SAMPLE_NANOS;
            watchdog.doWork(nowNanos);
        }
    }

    private String stall() {
        Watchdog.Stall stall = watchdog.stall();
        return stall == null ? "" : stall.text();
    }

    private void startWaiting(String name) {
        Thread thread = threads.newThread(name, () -> {
            try {
                end.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        thread.start();
        while (thread.getState() != Thread.State.WAITING) {
            Thread.yield();
        }
    }

    private void startRunning(String name) {
        threads.newThread(name, () -> {
                    while (end.getCount() > 0) {
                        Thread.yield();
                    }
                })
                .start();
    }

    @Test
    void shouldReportAStallOnceAndItsEnd() {
        advancing = false;
        sample(SAMPLES_MAX - 1);
        assertThat(stall()).isEmpty();
        sample(3);
        assertThat(stall()).isEqualTo("loop has made no progress for 3s");
        advancing = true;
        sample(1);
        assertThat(stall()).isEmpty();
        assertThat(changes).containsExactly("loop true", "loop false");
    }

    @Test
    void shouldNotTakeAPauseOfTheProcessForAStall() {
        advancing = false;
        nowNanos += TimeUnit.HOURS.toNanos(1);
        sample(1);
        assertThat(stall()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"loop", "holder of a lock"})
    void shouldCountOnlyTheCpuTimeOfAStarvedThread(String starved) {
        if (!starved.equals("loop")) {
            startWaiting("loop");
        }
        startRunning(starved);
        advancing = false;

        // The first sample counts in full.
        for (int i = 0; i < 10 * (SAMPLES_MAX - 1); i++) {
            cpuNanos.merge(starved, Watchdog.SAMPLE_NANOS / 10, Long::sum);
            sample(1);
        }
        assertThat(stall()).isEmpty();
        cpuNanos.merge(starved, Watchdog.SAMPLE_NANOS / 10, Long::sum);
        sample(1);
        assertThat(stall()).isEqualTo("loop has made no progress for 2s");
    }

    @Test
    void shouldNotExcuseAHungDiskWithOtherStarvedThreads() {
        startRunning("loop");
        startRunning("starved");
        cpuNanos.put("starved", 0L);
        advancing = false;

        sample(SAMPLES_MAX);

        assertThat(stall()).isEqualTo("loop has made no progress for 2s");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldLearnFromTheKernelWhichThreadsAreRunnable() {
        startRunning("running");
        startWaiting("waiting");

        for (Thread thread : threads.alive()) {
            boolean runs = thread.getName().equals("running");
            await().until(() -> threads.cpuNanosIfRunnable(thread), nanos -> runs ? nanos > 0 : nanos == -1);
        }
    }

    @Test
    void shouldCountTheStepsOfLongWorkAsProgress() {
        advancing = false;
        for (int i = 0; i < 3 * SAMPLES_MAX; i++) {
            steps++;
            sample(1);
        }
        assertThat(changes).isEmpty();
    }

    @Test
    void shouldCallItADeadlockWhenAllOtherThreadsWaitToo() {
        startWaiting("loop");
        startWaiting("holder");
        startRunning("fine");
        advancing = false;
        sample(2 * SAMPLES_MAX - 1);
        assertThat(stall()).startsWith("loop");
        sample(1);
        assertThat(stall()).isEqualTo("deadlock: loop has made no progress for 4s");
    }

    @Test
    void shouldNotCallItADeadlockWhileAnotherThreadIsBusy() {
        startWaiting("loop");
        startRunning("holder");
        advancing = false;
        sample(5 * SAMPLES_MAX);
        assertThat(stall()).startsWith("loop");
    }

    @Test
    void shouldSeeAnIdleThreadAdvanceAndABlockedOneNot() {
        Semaphore turns = new Semaphore(Integer.MAX_VALUE);
        DutyThread thread = new DutyThread(threads, "duty", (name, failure) -> {});
        WatchedLoop loop = thread.watched();
        assertThat(List.of(loop.advanced().getAsBoolean(), loop.advanced().getAsBoolean()))
                .containsOnly(true);
        thread.start(List.of(now -> {
            turns.acquire();
            return 0;
        }));
        for (int advanced = 0; advanced < 3; Thread.yield()) {
            advanced += loop.advanced().getAsBoolean() ? 1 : 0;
        }
        turns.drainPermits();
        while (!turns.hasQueuedThreads()) {
            thread.wake();
            Thread.yield();
        }
        var ignored = loop.advanced().getAsBoolean();
        assertThat(loop.advanced().getAsBoolean()).isFalse();
        turns.release(100);
        thread.stop();
    }
}
