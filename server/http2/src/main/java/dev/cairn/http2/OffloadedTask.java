package dev.cairn.http2;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Work for one call that would occupy its event loop for too long. The work runs in a pool, and the call continues on
 * the event loop. Thread-safe.
 */
public final class OffloadedTask<T> {
    private record Steps<T>(Supplier<T> work, Consumer<Supplier<T>> continuation) {}

    private final Executor eventLoop;

    /** Null once the task is cancelled or its continuation has begun. */
    private volatile @Nullable Steps<T> steps;

    private OffloadedTask(Executor eventLoop, Steps<T> steps) {
        this.eventLoop = eventLoop;
        this.steps = steps;
    }

    /**
     * Queues the work in the pool.
     *
     * @param continuation runs on the event loop, unless the task is cancelled by then. Its argument returns the result
     *     of the work, or throws what the work has thrown.
     * @throws RejectedExecutionException if the pool's queue is full
     */
    public static <T> OffloadedTask<T> start(
            Executor pool, Supplier<T> work, Executor eventLoop, Consumer<Supplier<T>> continuation) {
        OffloadedTask<T> task = new OffloadedTask<>(eventLoop, new Steps<>(work, continuation));
        pool.execute(task::run);
        return task;
    }

    /**
     * Drops the work and its continuation. They refer to a request whose memory is not counted after the end of its
     * call, so the pool's queue must not keep them. Work that has begun runs to its end. Idempotent.
     */
    public void cancel() {
        steps = null;
    }

    private void run() {
        Steps<T> queued = steps;
        if (queued == null) {
            return;
        }
        Supplier<T> outcome = outcomeOf(queued.work());
        try {
            eventLoop.execute(() -> finish(outcome));
        } catch (RejectedExecutionException e) {
            // The event loop has ended, and the call with it.
        }
    }

    private void finish(Supplier<T> outcome) {
        Steps<T> wanted = steps;
        steps = null;
        if (wanted != null) {
            wanted.continuation().accept(outcome);
        }
    }

    private static <T> Supplier<T> outcomeOf(Supplier<T> work) {
        try {
            T result = work.get();
            return () -> result;
        } catch (RuntimeException | Error e) {
            return () -> {
                throw e;
            };
        }
    }
}
