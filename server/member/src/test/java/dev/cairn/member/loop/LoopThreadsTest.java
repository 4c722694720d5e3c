package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.loops.Duty;
import dev.cairn.loops.Mailbox;
import dev.cairn.threads.ThreadOwner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: the loops move to other threads without losing work. Method: duties that only count their work and record their
 * thread.
 */
@Timeout(60)
class LoopThreadsTest {
    private final AtomicBoolean alone = new AtomicBoolean(true);
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final ThreadOwner owner = new ThreadOwner();
    private final LoopThreads threads =
            new LoopThreads(owner, alone::get, (thread, cause) -> failure.compareAndSet(null, cause));

    /** Counts the items that it takes and records the thread that runs it. */
    private static final class Counting implements Duty {
        private final Mailbox<Integer> inbox;
        private final AtomicInteger taken = new AtomicInteger();
        private volatile String thread = "";
        private volatile boolean stopped;
        private volatile int handOvers;

        Counting(Runnable wake) {
            inbox = new Mailbox<>(Integer.MAX_VALUE, Long.MAX_VALUE, item -> 1, wake);
        }

        @Override
        public int doWork(long nowNanos) {
            thread = Thread.currentThread().getName();
            int work = 0;
            while (inbox.poll() != null) {
                taken.incrementAndGet();
                work++;
            }
            return work;
        }

        @Override
        public void onHandOver() {
            handOvers++;
        }

        @Override
        public void onStop() {
            stopped = true;
        }
    }

    private final Counting raft = new Counting(threads::wakeRaft);
    private final Counting log = new Counting(threads::wakeLog);
    private final Counting apply = new Counting(threads::wakeApply);

    /** Waits for a condition; the timeout of the test limits the wait. */
    private static void until(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    @Test
    void shouldMoveToSeparateThreadsWithAnotherMember() {
        threads.start(raft, log, apply, true);
        log.inbox.offer(1);
        apply.inbox.offer(1);
        until(() -> log.taken.get() == 1 && apply.taken.get() == 1);
        assertThat(log.thread).isEqualTo("etcd-raft");
        assertThat(apply.thread).isEqualTo("etcd-raft");

        alone.set(false);
        threads.wakeRaft();
        until(() -> log.thread.equals("etcd-log") && apply.thread.equals("etcd-apply"));
        assertThat(log.handOvers + apply.handOvers).isEqualTo(2);
        assertThat(raft.handOvers).isZero();
        raft.inbox.offer(1);
        until(() -> raft.taken.get() == 1);
        assertThat(raft.thread).isEqualTo("etcd-raft");

        threads.stop();
        assertThat(raft.stopped && log.stopped && apply.stopped).isTrue();
        assertThat(failure.get()).isNull();
    }

    @Test
    void shouldStartOnSeparateThreadsInACluster() {
        alone.set(false);
        threads.start(raft, log, apply, false);
        log.inbox.offer(1);
        apply.inbox.offer(1);
        until(() -> log.taken.get() == 1 && apply.taken.get() == 1);
        assertThat(log.thread).isEqualTo("etcd-log");
        threads.stop();
        assertThat(failure.get()).isNull();
    }

    @Test
    void shouldNotLoseWorkDuringTheMove() throws InterruptedException {
        threads.start(raft, log, apply, true);
        int offered = 200_000;
        Thread producer = new Thread(() -> {
            for (int i = 0; i < offered; i++) {
                log.inbox.offer(i);
                apply.inbox.offer(i);
                if (i == offered / 2) {
                    alone.set(false);
                }
            }
        });
        producer.start();
        producer.join();
        // There are no more wake-ups now, so a lost one would leave items in the queues.
        until(() -> log.taken.get() == offered && apply.taken.get() == offered);
        threads.stop();
        assertThat(failure.get()).isNull();
    }

    @Test
    void shouldRunTheRaftLoopOnCallersExceptDuringAPause() {
        Thread caller = Thread.currentThread();
        AtomicInteger turnsHere = new AtomicInteger();
        Duty observing = now -> {
            turnsHere.addAndGet(Thread.currentThread() == caller ? 1 : 0);
            return 0;
        };
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        owner.pauseUntil(resumed);
        threads.start(observing, log, apply, false);
        threads.runRaft();
        assertThat(turnsHere).hasValue(0);

        resumed.complete(null);
        until(() -> {
            threads.runRaft();
            return turnsHere.get() > 0;
        });
        threads.stop();
    }

    @Test
    void shouldNotLoseWorkWhenCallersCompeteForTheRaftLoop() {
        Counting shared = new Counting(threads::runRaft);
        threads.start(shared, log, apply, false);
        for (int round = 1; round <= 500; round++) {
            IntStream.range(0, 1000).parallel().forEach(shared.inbox::put);
            int offered = round * 1000;
            until(() -> shared.taken.get() == offered);
        }
        threads.stop();
        assertThat(failure.get()).isNull();
    }
}
