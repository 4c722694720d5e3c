package dev.cairn.clientcore.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An event that happens once, such as a loss. Each caller gets a future of its own, which completes on a thread of its
 * own. So no caller can keep the news from another, by a timeout or by a stage that blocks. Thread-safe.
 */
public final class OneTimeEvent<T> {
    /**
     * Only a loop that polls asks for more futures than this. It gets an unused future again, or it would fill the
     * heap.
     */
    private static final int DISTINCT_MAX = 1024;

    private final CallbackPool callbacks;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Deque<CompletableFuture<T>> futures = new ArrayDeque<>(1);

    @GuardedBy("lock")
    private int sweepAt = 1;

    @GuardedBy("lock")
    private @Nullable Consumer<CompletableFuture<T>> outcome;

    public OneTimeEvent(Connection connection) {
        this.callbacks = connection.callbacks;
    }

    public CompletableFuture<T> newFuture() {
        CompletableFuture<T> future = new CompletableFuture<>();
        synchronized (lock) {
            if (outcome != null) {
                outcome.accept(future);
                return future;
            }
            if (futures.size() >= sweepAt) {
                futures.removeIf(CompletableFuture::isDone);
                sweepAt = 2 * futures.size();
            }
            if (futures.size() < DISTINCT_MAX
                    || futures.getLast().isDone()
                    || futures.getLast().getNumberOfDependents() > 0) {
                futures.add(future);
            }
            return futures.getLast();
        }
    }

    /**
     * Completes the futures. Only the first outcome counts, but a later call completes any futures that an error has
     * kept the first call from completing.
     */
    public void complete(@Nullable T value) {
        settle(future -> future.complete(value));
    }

    /** See {@link #complete}. */
    public void fail(Throwable failure) {
        settle(future -> future.completeExceptionally(failure));
    }

    public void cancel() {
        settle(future -> future.cancel(false));
    }

    private void settle(Consumer<CompletableFuture<T>> proposed) {
        synchronized (lock) {
            Consumer<CompletableFuture<T>> first = outcome == null ? proposed : outcome;
            outcome = first;
            while (!futures.isEmpty()) {
                CompletableFuture<T> future = futures.getFirst();
                callbacks.runNow(() -> first.accept(future));
                futures.removeFirst();
            }
        }
    }
}
