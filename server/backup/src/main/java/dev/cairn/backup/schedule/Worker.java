package dev.cairn.backup.schedule;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** A thread without a queue: work that is offered while it is busy is skipped. Thread-safe. */
final class Worker {
    final ExecutorService thread;
    private final AtomicBoolean running = new AtomicBoolean();

    Worker(ExecutorService thread) {
        this.thread = thread;
    }

    void offer(Runnable work) {
        if (!running.compareAndSet(false, true)) {
            return;
        }
        try {
            thread.execute(() -> {
                try {
                    work.run();
                } finally {
                    running.set(false);
                }
            });
        } catch (RejectedExecutionException e) {
            // The server is stopping.
            running.set(false);
        }
    }
}
