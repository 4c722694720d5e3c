package dev.cairn.loops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.threads.ThreadOwner;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FairReadsTest {
    private final AtomicLong clock = new AtomicLong();
    private final FairReads reads = new FairReads(new ThreadOwner(), clock::get);
    private final AtomicBoolean over = new AtomicBoolean();

    @AfterEach
    void end() {
        over.set(true);
        reads.shutdown();
    }

    /** Starts reads that go on, slice by slice, until the flag is set. */
    private void occupy(int threads, AtomicBoolean until) throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(threads);
        for (int i = 0; i < threads; i++) {
            reads.of(new Object()).execute(() -> {
                begun.countDown();
                while (!until.get() && !over.get()) {
                    reads.endSlice();
                }
            });
        }
        begun.await();
    }

    /** Queues reads while all threads are taken, lets one thread run them, and returns their order. */
    private List<String> orderOf(List<String> connections) throws InterruptedException {
        AtomicBoolean queued = new AtomicBoolean();
        occupy(1, queued);
        List<String> order = new CopyOnWriteArrayList<>();
        CountDownLatch done = new CountDownLatch(connections.size());
        for (String connection : connections) {
            reads.of(connection).execute(() -> {
                clock.addAndGet(connection.equals("heavy") ? 10 : 1);
                order.add(connection);
                done.countDown();
            });
        }
        queued.set(true);
        done.await();
        return order;
    }

    @Test
    void shouldShareTheTimeBetweenConnections() throws InterruptedException {
        occupy(FairReads.THREADS - 1, over);
        assertThat(orderOf(List.of("heavy", "heavy", "heavy", "light", "light", "light")))
                .containsExactly("heavy", "light", "light", "light", "heavy", "heavy");
        assertThat(orderOf(List.of("heavy", "new"))).containsExactly("new", "heavy");
    }

    @Test
    void shouldLeaveThreadsForOtherConnections() throws InterruptedException {
        for (int i = 0; i < 2 * FairReads.THREADS; i++) {
            reads.of("endless").execute(() -> {
                while (!over.get()) {
                    reads.endSlice();
                }
            });
        }
        assertThat(orderOf(List.of("other"))).containsExactly("other");
    }

    @Test
    void shouldRejectReadsBeyondTheBound() throws InterruptedException {
        occupy(FairReads.THREADS, over);
        for (int i = 0; i < FairReads.QUEUED_MAX; i++) {
            reads.execute(() -> {});
        }
        assertThatThrownBy(() -> reads.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }
}
