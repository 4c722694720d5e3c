package dev.cairn.clientcore.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives a lease, a watch or a cache to its future, and notices a caller who leaves without cancelling that future: a
 * {@code get} ends early, or a stage is completed from outside. The request is then given up at once, so that nothing
 * stays open for a caller who has gone. If the caller returns to the future, the request is made again. Such a caller
 * polls, and its request goes on between two polls from then on.
 *
 * <p>A result that finds nobody waiting is disposed of before any stage runs, because a lease must never be taken from
 * code that has seen it. Thread-safe; no stage runs under the lock.
 */
public final class Handover<T> {
    private final TrackedFuture<T> future = new TrackedFuture<>(this, null);
    private final Supplier<TimedOperation<T>> requests;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final List<TrackedFuture<?>> stages = new ArrayList<>(List.of(future));

    @GuardedBy("lock")
    private @Nullable CompletableFuture<T> attempt;

    @GuardedBy("lock")
    private boolean left;

    @GuardedBy("lock")
    private int attempts;

    /** Whether the future is complete, or about to be. */
    @GuardedBy("lock")
    private boolean decided;

    private Handover(Supplier<TimedOperation<T>> requests) {
        this.requests = requests;
    }

    /**
     * @param requests returns a new request each time, which can {@linkplain TimedOperation#dispose dispose} of its
     *     result
     */
    public static <T> CompletableFuture<T> start(Supplier<TimedOperation<T>> requests) {
        Handover<T> handover = new Handover<>(requests);
        handover.attend();
        return handover.future;
    }

    /** Notes that the caller is still interested in the result. */
    void attend() {
        TimedOperation<T> request;
        CompletableFuture<T> started;
        synchronized (lock) {
            dropCutOffStages();
            left = false;
            if (attempt != null || decided || future.hasEnded()) {
                return;
            }
            request = requests.get();
            started = request.async();
            attempt = started;
            attempts++;
        }
        var _ = started.whenComplete((result, failure) -> {
            boolean wanted = claim(started, failure != null);
            if (failure != null) {
                if (wanted) {
                    future.completeExceptionally(failure);
                }
            } else if (!wanted || future.hasEnded() || !future.complete(result)) {
                request.dispose(result);
            }
        });
    }

    /** Returns whether the outcome of this attempt goes to the future. */
    private boolean claim(CompletableFuture<T> ended, boolean failed) {
        synchronized (lock) {
            if (ended != attempt) {
                return false;
            }
            attempt = null;
            decided = failed || isWanted();
            return decided;
        }
    }

    @GuardedBy("lock")
    private boolean isWanted() {
        dropCutOffStages();
        return !left || stages.stream().anyMatch(TrackedFuture::isAwaited);
    }

    @GuardedBy("lock")
    private void dropCutOffStages() {
        left |= stages.removeIf(TrackedFuture::isCutOff);
    }

    /** A new stage shows that the caller is there. */
    void add(TrackedFuture<?> stage) {
        synchronized (lock) {
            stages.add(stage);
        }
        attend();
    }

    /** A wait has ended without the result. Returns false if the result is already on its way. */
    boolean leave() {
        synchronized (lock) {
            left = true;
            if (decided) {
                return false;
            }
        }
        review();
        return true;
    }

    /** Gives the request up if nobody waits for it any more. */
    void review() {
        CompletableFuture<T> abandoned;
        synchronized (lock) {
            abandoned = attempt;
            if (abandoned == null || (!future.hasEnded() && (isWanted() || attempts > 1))) {
                return;
            }
            attempt = null;
        }
        abandoned.cancel(false);
    }
}
