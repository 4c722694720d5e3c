package dev.cairn.embedded;

import dev.cairn.gotext.GoDuration;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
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
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Duration limit;
    private final BooleanSupplier closing;
    private final long startNanos = System.nanoTime();

    /** @param closing ends the wait early */
    Deadline(Duration limit, BooleanSupplier closing) {
        this.closing = closing;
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
        check(what);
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
        while (true) {
            try {
                return future.get(SLICE_NANOS, TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                check(what);
            } catch (TimeoutException e) {
                check(what);
            } catch (ExecutionException e) {
                throw new EmbeddedEtcdException("failed while waiting for " + what, e);
            }
        }
    }

    boolean hasPassed() {
        return System.nanoTime() - startNanos >= TimeUnit.NANOSECONDS.convert(limit);
    }

    private void check(String what) {
        if (closing.getAsBoolean()) {
            throw new EmbeddedEtcdException("closed while waiting for " + what);
        }
        if (Thread.currentThread().isInterrupted()) {
            throw new EmbeddedEtcdException("interrupted while waiting for " + what);
        }
        if (hasPassed()) {
            throw new EmbeddedEtcdException(
                    "timed out after " + GoDuration.format(limit) + " while waiting for " + what);
        }
    }
}
