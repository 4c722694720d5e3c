package dev.cairn.threads;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.FullHeap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ThreadOwnerTest {
    /** A pool hands a new thread its first task and keeps no copy, so that task would be lost. */
    @Test
    void shouldRunTheTaskOfAThreadThatStartsWithAFullHeap() throws Exception {
        assertThat(FullHeap.outputOf(ThreadOwnerTest.class)).contains("tasks that ran: 2");
    }

    /** Starts one thread with free memory, and one without. */
    public static void main(String[] arguments) throws InterruptedException {
        ThreadOwner owner = new ThreadOwner();
        AtomicInteger runs = new AtomicInteger();
        Runnable task = runs::incrementAndGet;
        Thread first = owner.newThread("first", task);
        Thread second = owner.newThread("second", task);
        first.start();
        first.join();
        FullHeap heap = new FullHeap();
        heap.fill();
        second.start();
        second.join();
        heap.release();
        System.out.println("tasks that ran: " + runs);
    }
}
