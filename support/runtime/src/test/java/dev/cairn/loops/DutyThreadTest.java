package dev.cairn.loops;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.threads.ThreadOwner;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class DutyThreadTest {
    /**
     * Goal: no wake-up is lost. Method: offer one item at a time, and the next only after the last was taken, so that a
     * lost wake-up blocks the test.
     */
    @Test
    void shouldSeeEveryItemThatIsOfferedWhileItFallsAsleep() throws InterruptedException {
        int rounds = 20_000;
        DutyThread thread = new DutyThread(new ThreadOwner(), "test-duty", (name, failure) -> {});
        Mailbox<CountDownLatch> mailbox = new Mailbox<>(10, 10, item -> 1, thread::wake);
        thread.start(List.of(now -> {
            CountDownLatch item = mailbox.poll();
            if (item == null) {
                return 0;
            }
            item.countDown();
            return 1;
        }));
        for (int i = 0; i < rounds; i++) {
            CountDownLatch seen = new CountDownLatch(1);
            mailbox.offer(seen);
            assertThat(seen.await(30, TimeUnit.SECONDS)).as("item %s", i).isTrue();
        }
        thread.stop();
    }

    @Test
    void shouldWakeOnceForDeadlinesThatAreClose() {
        assertThat(waitMillis(100, 140, 160)).isEqualTo(140);
        assertThat(waitMillis(1000, 1051)).isEqualTo(1000);
        assertThat(waitMillis(10, 16, 15)).isEqualTo(15);
        assertThat(waitMillis(-5, 1)).isEqualTo(-5);
    }

    private static long waitMillis(long... deadlines) {
        List<Duty> duties = new ArrayList<>(List.of(now -> 0));
        for (long millis : deadlines) {
            duties.add(PeriodicDuties.every(1, TimeUnit.MILLISECONDS.toNanos(millis), now -> 0));
        }
        return TimeUnit.NANOSECONDS.toMillis(DutyThread.waitNanos(duties, 0));
    }

    @Test
    void shouldWakeByItselfAtTheDeadlineOfADuty() throws InterruptedException {
        CountDownLatch rounds = new CountDownLatch(5);
        DutyThread thread = new DutyThread(new ThreadOwner(), "test-duty", (name, failure) -> {});
        thread.start(List.of(new Duty() {
            private long next = System.nanoTime();

            @Override
            public int doWork(long nowNanos) {
                if (nowNanos - next >= 0) {
                    next = nowNanos + TimeUnit.MILLISECONDS.toNanos(2);
                    rounds.countDown();
                }
                return 0;
            }

            @Override
            public long nextDeadlineNanos() {
                return next;
            }
        }));

        assertThat(rounds.await(30, TimeUnit.SECONDS)).isTrue();
        thread.stop();
    }

    @Test
    void shouldFinishPendingWorkAndCallOnStopOnItsOwnThread() {
        AtomicInteger left = new AtomicInteger(1000);
        CompletableFuture<Thread> stoppedOn = new CompletableFuture<>();
        DutyThread thread = new DutyThread(new ThreadOwner(), "test-duty", (name, failure) -> {});
        thread.start(List.of(new Duty() {
            @Override
            public int doWork(long nowNanos) {
                return left.get() > 0 && left.decrementAndGet() >= 0 ? 1 : 0;
            }

            @Override
            public void onStop() {
                stoppedOn.complete(Thread.currentThread());
            }
        }));
        thread.stop();

        assertThat(left).hasValue(0);
        assertThat(stoppedOn).isCompletedWithValueMatching(t -> t.getName().equals("test-duty"));
    }

    @Test
    void shouldEndAndReportWhenADutyFails() throws Exception {
        CompletableFuture<String> reported = new CompletableFuture<>();
        DutyThread thread = new DutyThread(
                new ThreadOwner(),
                "test-duty",
                (name, failure) -> reported.complete(name + " " + failure.getMessage()));
        thread.start(List.of(now -> {
            throw new IllegalStateException("broken");
        }));

        assertThat(reported.get(30, TimeUnit.SECONDS)).isEqualTo("test-duty broken");
    }
}
