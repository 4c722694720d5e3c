package dev.cairn.clientcore.engine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The future of a {@link Handover}, or a stage at any distance from it. It reports what its caller does. Thread-safe.
 */
final class TrackedFuture<T> extends CompletableFuture<T> {
    private final Handover<?> handover;

    /** The future on which this stage depends. It is null for the handover's own future. */
    private final @Nullable TrackedFuture<?> source;

    private final AtomicInteger trackedDependents = new AtomicInteger();
    private final AtomicInteger waiters = new AtomicInteger();

    /** Whether this stage ends a chain by taking its value. Other stages pass it on to a caller, who may have left. */
    private volatile boolean accepts;

    TrackedFuture(Handover<?> handover, @Nullable TrackedFuture<?> source) {
        this.handover = handover;
        this.source = source;
    }

    boolean hasEnded() {
        return super.isDone();
    }

    /** Returns whether a result that is delivered now would not reach this stage. */
    boolean isCutOff() {
        for (TrackedFuture<?> stage = this; stage != null; stage = stage.source) {
            if (stage.hasEnded()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether anybody waits for this future. Untracked dependents count, because they are futures that wrap
     * this one.
     */
    boolean isAwaited() {
        return accepts || waiters.get() > 0 || getNumberOfDependents() > trackedDependents.get();
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        if (isCutOff()) {
            return new CompletableFuture<>();
        }
        TrackedFuture<U> stage = new TrackedFuture<>(handover, this);
        trackedDependents.incrementAndGet();
        handover.add(stage);
        return stage;
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
        return accepting(super.thenAccept(action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action) {
        return accepting(super.thenAcceptAsync(action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action, Executor executor) {
        return accepting(super.thenAcceptAsync(action, executor));
    }

    private static CompletableFuture<Void> accepting(CompletableFuture<Void> stage) {
        if (stage instanceof TrackedFuture<Void> tracked) {
            tracked.accepts = true;
        }
        return stage;
    }

    @Override
    public boolean complete(T value) {
        return reviewed(super.complete(value));
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        return reviewed(super.completeExceptionally(failure));
    }

    @Override
    public boolean cancel(boolean interrupts) {
        return reviewed(super.cancel(interrupts));
    }

    private boolean reviewed(boolean outcome) {
        handover.review();
        return outcome;
    }

    /** Other futures call this when they begin to depend on this one. */
    @Override
    public CompletableFuture<T> toCompletableFuture() {
        attend();
        return this;
    }

    @Override
    public boolean isDone() {
        attend();
        return hasEnded();
    }

    @Override
    public T getNow(T absent) {
        attend();
        return super.getNow(absent);
    }

    @Override
    public T join() {
        enter();
        try {
            return super.join();
        } finally {
            exit();
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        enter();
        try {
            try {
                return super.get();
            } finally {
                exit();
            }
        } catch (InterruptedException e) {
            return leaveOrFetch(e);
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        enter();
        try {
            try {
                return super.get(timeout, unit);
            } finally {
                exit();
            }
        } catch (InterruptedException e) {
            return leaveOrFetch(e);
        } catch (TimeoutException e) {
            if (timeout <= 0) {
                // A caller who does not wait has no limit to give up at. It polls.
                throw e;
            }
            return leaveOrFetch(e);
        }
    }

    /**
     * Ends a wait that has failed. A result that is already on its way is still returned, because it would have no
     * owner otherwise. A stage does not wait for that result, because the stage may be slow.
     */
    private <E extends Exception> T leaveOrFetch(E reason) throws E, ExecutionException {
        if (handover.leave() || source != null) {
            throw reason;
        }
        if (reason instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
        try {
            return super.join();
        } catch (CompletionException e) {
            throw new ExecutionException(e.getCause());
        }
    }

    private void enter() {
        waiters.incrementAndGet();
        attend();
    }

    private void exit() {
        waiters.decrementAndGet();
    }

    private void attend() {
        if (!isCutOff()) {
            handover.attend();
        }
    }
}
