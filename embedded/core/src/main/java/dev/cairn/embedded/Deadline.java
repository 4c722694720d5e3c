package dev.cairn.embedded;

import dev.cairn.gotext.GoDuration;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.EtcdError;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The time limit of one operation, and ways to wait within it. Confined to the caller's thread. */
final class Deadline {
    private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    private final Duration limit;
    private final long startNanos = System.nanoTime();

    Deadline(Duration limit) {
        this.limit = limit;
    }

    /** @param what completes "waiting for" */
    void await(String what, BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            pause(what);
        }
    }

    /** Waits a moment before the caller looks again. */
    void pause(String what) {
        if (Thread.currentThread().isInterrupted() || leftNanos() <= 0) {
            throw gaveUp(what);
        }
        LockSupport.parkNanos(POLL_NANOS);
    }

    /** Starts a request. The future holds its error; it is empty after a success. */
    static <T> CompletableFuture<Optional<EtcdError>> send(Consumer<Completion<T>> request) {
        CompletableFuture<Optional<EtcdError>> outcome = new CompletableFuture<>();
        request.accept(Completion.of(
                value -> outcome.complete(Optional.empty()), error -> outcome.complete(Optional.of(error))));
        return outcome;
    }

    <T> T get(String what, CompletableFuture<T> future) {
        try {
            return future.get(leftNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw gaveUp(what);
        } catch (TimeoutException e) {
            throw gaveUp(what);
        } catch (ExecutionException e) {
            throw new EmbeddedEtcdException("failed while waiting for " + what, e);
        }
    }

    private long leftNanos() {
        return TimeUnit.NANOSECONDS.convert(limit) - (System.nanoTime() - startNanos);
    }

    private EmbeddedEtcdException gaveUp(String what) {
        String reason =
                Thread.currentThread().isInterrupted() ? "interrupted" : "timed out after " + GoDuration.format(limit);
        return new EmbeddedEtcdException(reason + " while waiting for " + what);
    }
}
