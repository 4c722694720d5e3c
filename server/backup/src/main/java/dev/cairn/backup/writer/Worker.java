package dev.cairn.backup.writer;

import dev.cairn.loops.NanoClock;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** A thread without a queue: work that is offered while it is busy is skipped. One thread offers; any reads. */
public final class Worker {
    public final ExecutorService thread;
    private final NanoClock clock;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile long progressNanos;

    public Worker(ExecutorService thread, NanoClock clock) {
        this.thread = thread;
        this.clock = clock;
        this.progressNanos = clock.nanos();
    }

    public void offer(Runnable work) {
        if (running.get()) {
            return;
        }
        progress();
        running.set(true);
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

    /** Notes that long work is advancing. */
    public void progress() {
        progressNanos = clock.nanos();
    }

    /** Whether the current work has made no progress for this time, as on a network directory that hangs. */
    public boolean isStuck(Duration limit) {
        return running.get() && clock.nanos() - progressNanos > limit.toNanos();
    }
}
