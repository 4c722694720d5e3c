package dev.cairn.localclient;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * The future of a lock, a lease or a watch, or a stage at any distance from it. Together they notice that the caller
 * has left without cancelling: a {@code get} has ended early, or a stage was completed from outside.
 *
 * <p>The result is then disposed of a while after the last stage has ended, unless somebody has taken it: by fetching
 * it, by adding a stage afterwards, or in {@code thenAccept}. Other stages only pass it on. Thread-safe.
 */
final class TrackedFuture<T> extends CompletableFuture<T> {
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** What a future shares with its stages. */
    private static final class Interest {
        /** Those that have not ended before the result. */
        final Set<CompletableFuture<?>> stages = ConcurrentHashMap.newKeySet();

        volatile boolean arrived;
        volatile boolean left;
        volatile boolean taken;

        void dropEndedStages() {
            if (stages.removeIf(stage -> stage.isDone() && !arrived)) {
                left = true;
            }
        }

        boolean isIdle() {
            return stages.stream().allMatch(CompletableFuture::isDone);
        }
    }

    private final Interest interest;

    TrackedFuture(Runnable onDone) {
        this(new Interest());
        interest.stages.remove(whenComplete((result, failure) -> onDone.run()));
    }

    private TrackedFuture(Interest interest) {
        this.interest = interest;
        interest.stages.add(this);
    }

    /** Completes the future on this thread. The disposal runs on the client thread. */
    void offer(T result, ClientThread thread, Runnable disposal) {
        interest.dropEndedStages();
        interest.arrived = true;
        // A late complete() would help to run the stages, which may block.
        if (isDone() || !complete(result)) {
            thread.execute(disposal);
        } else {
            thread.execute(() -> awaitTaker(thread, disposal));
        }
    }

    private void awaitTaker(ClientThread thread, Runnable disposal) {
        if (interest.taken) {
            return;
        }
        boolean idle = interest.isIdle();
        thread.newTimer(() -> {
                    if (!interest.left || interest.taken) {
                        return;
                    }
                    if (idle) {
                        disposal.run();
                    } else {
                        awaitTaker(thread, disposal);
                    }
                })
                .set(GRACE_NANOS);
    }

    private void take() {
        if (interest.arrived && interest.stages.contains(this)) {
            interest.taken = true;
        }
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        if (isDone()) {
            take();
            return new CompletableFuture<>();
        }
        interest.dropEndedStages();
        return new TrackedFuture<>(interest);
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
        return super.thenAccept(taking(action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action) {
        return super.thenAcceptAsync(taking(action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action, Executor executor) {
        return super.thenAcceptAsync(taking(action), executor);
    }

    private Consumer<T> taking(Consumer<? super T> action) {
        Consumer<T> taking = result -> take();
        return taking.andThen(action);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        try {
            return fetched(super.get());
        } finally {
            interest.left = true;
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return fetched(super.get(timeout, unit));
        } finally {
            interest.left = true;
        }
    }

    @Override
    public T join() {
        return fetched(super.join());
    }

    @Override
    public T getNow(T absent) {
        return isDone() ? join() : absent;
    }

    /** Overrides the method of Java 19. */
    public T resultNow() {
        if (!isDone() || isCompletedExceptionally()) {
            throw new IllegalStateException("the future has no result");
        }
        return join();
    }

    private T fetched(T result) {
        take();
        return result;
    }
}
