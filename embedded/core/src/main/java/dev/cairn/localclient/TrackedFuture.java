package dev.cairn.localclient;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The future of a {@link Handover}, or a stage at any distance from it. Reports what its caller does. Thread-safe. */
final class TrackedFuture<T> extends CompletableFuture<T> {
    private final Handover<?> handover;

    /** Null unless this is a stage. */
    private final @Nullable TrackedFuture<?> source;

    private final AtomicInteger trackedDependents = new AtomicInteger();

    /** Whether this stage ends a chain by taking its value. Other stages pass it on to a caller, who may have left. */
    private volatile boolean accepts;

    TrackedFuture(Handover<?> handover, @Nullable TrackedFuture<?> source) {
        this.handover = handover;
        this.source = source;
    }

    boolean hasEnded() {
        return super.isDone();
    }

    /** Whether a result that is delivered now would not reach this stage. */
    boolean isCutOff() {
        for (TrackedFuture<?> stage = this; stage != null; stage = stage.source) {
            if (stage.hasEnded()) {
                return true;
            }
        }
        return false;
    }

    /** The untracked dependents are threads that wait, and futures that wrap this one. */
    boolean isAwaited() {
        return accepts || getNumberOfDependents() > trackedDependents.get();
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

    /** Also true for a withheld result, because {@link #join} fetches that at once. */
    @Override
    public boolean isDone() {
        if (source == null) {
            return hasEnded() || handover.hasArrived();
        }
        if (!isCutOff()) {
            handover.polled();
        }
        return hasEnded();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        claim();
        try {
            return super.get();
        } catch (InterruptedException e) {
            return leaveOrFetch(e);
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        claim();
        try {
            return super.get(timeout, unit);
        } catch (InterruptedException e) {
            return leaveOrFetch(e);
        } catch (TimeoutException e) {
            return leaveOrFetch(e);
        }
    }

    /** A result that is already on its way would have no owner. A stage cannot wait for it, because it may be slow. */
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

    @Override
    public T join() {
        claim();
        return super.join();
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

    private void claim() {
        if (!isCutOff()) {
            handover.claim();
        }
    }
}
