package dev.cairn.loops;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets any number of callers share one piece of asynchronous work: while it runs, and for a pause after it, they all
 * get its result. Thread-safe; never blocks.
 */
public final class SharedResult<T> {
    private final Supplier<? extends CompletionStage<T>> work;
    private final LongUnaryOperator pauseNanos;
    private final NanoClock clock;
    private final AtomicReference<@Nullable Run> last = new AtomicReference<>();

    private final class Run {
        final long startNanos = clock.nanos();
        final CompletableFuture<T> result = new CompletableFuture<>();

        /** Set before the result. */
        volatile long expiryNanos;

        void start() {
            try {
                work.get().whenComplete(this::end);
            } catch (RuntimeException e) {
                end(null, e);
            }
        }

        private void end(@Nullable T value, @Nullable Throwable failure) {
            long nowNanos = clock.nanos();
            expiryNanos = nowNanos + pauseNanos.applyAsLong(nowNanos - startNanos);
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
        }
    }

    /**
     * @param work must not block
     * @param pauseNanos returns the pause for the time that the work took
     */
    public SharedResult(Supplier<? extends CompletionStage<T>> work, LongUnaryOperator pauseNanos, NanoClock clock) {
        this.work = work;
        this.pauseNanos = pauseNanos;
        this.clock = clock;
    }

    /** For work that ends within seconds, because each caller is remembered until then. */
    public CompletionStage<T> get() {
        return current().result;
    }

    /**
     * For work that may hang. Completes with the substitute if the work fails, or once it has run for the limit; from
     * then on, callers get the substitute at once.
     */
    public CompletableFuture<T> getOr(Duration limit, Supplier<T> substitute) {
        Run run = current();
        long leftNanos = limit.toNanos() - (clock.nanos() - run.startNanos);
        if (leftNanos <= 0 && !run.result.isDone()) {
            return CompletableFuture.completedFuture(substitute.get());
        }
        return run.result
                .exceptionally(failure -> substitute.get())
                .completeOnTimeout(substitute.get(), leftNanos, TimeUnit.NANOSECONDS);
    }

    private Run current() {
        while (true) {
            Run run = last.get();
            if (run != null && (!run.result.isDone() || clock.nanos() - run.expiryNanos < 0)) {
                return run;
            }
            Run next = new Run();
            if (last.compareAndSet(run, next)) {
                next.start();
                return next;
            }
        }
    }
}
