package dev.cairn.serving;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Work for one call that would occupy its event loop for too long. The work runs in a pool, and the call continues on
 * the event loop. Thread-safe.
 */
public final class OffloadedTask<T, X extends Exception> {
    /** A supplier that may throw a checked exception. */
    public interface CheckedSupplier<T, X extends Exception> {
        T get() throws X;
    }

    private record Steps<T, X extends Exception>(
            CheckedSupplier<T, X> work, Consumer<CheckedSupplier<T, X>> continuation) {}

    private final Executor eventLoop;

    /** Null once the task is cancelled or its continuation has begun. */
    private volatile @Nullable Steps<T, X> steps;

    private OffloadedTask(Executor eventLoop, Steps<T, X> steps) {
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
    public static <T, X extends Exception> OffloadedTask<T, X> start(
            Executor pool,
            CheckedSupplier<T, X> work,
            Executor eventLoop,
            Consumer<CheckedSupplier<T, X>> continuation) {
        OffloadedTask<T, X> task = new OffloadedTask<>(eventLoop, new Steps<>(work, continuation));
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
        Steps<T, X> queued = steps;
        if (queued == null) {
            return;
        }
        CheckedSupplier<T, X> outcome = outcomeOf(queued.work());
        if (steps == null) {
            // The event loop's queue must not keep the result while the pool builds the next one.
            return;
        }
        try {
            eventLoop.execute(() -> finish(outcome));
        } catch (RejectedExecutionException e) {
            // The event loop has ended, and the call with it.
        }
    }

    private void finish(CheckedSupplier<T, X> outcome) {
        Steps<T, X> wanted = steps;
        steps = null;
        if (wanted != null) {
            wanted.continuation().accept(outcome);
        }
    }

    @SuppressWarnings("unchecked") // The work throws no other checked exception than X.
    private CheckedSupplier<T, X> outcomeOf(CheckedSupplier<T, X> work) {
        try {
            T result = work.get();
            return () -> result;
        } catch (RuntimeException | Error e) {
            return () -> {
                throw e;
            };
        } catch (Exception e) {
            return () -> {
                throw (X) e;
            };
        }
    }
}
