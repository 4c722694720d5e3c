package dev.cairn.clientcore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Lock;
import dev.cairn.client.LockedWork;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.gotext.GoDuration;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs work under a lock that the work does not own, so that no way for it to end can leak the lock. Stateless. */
final class LockScope {
    private LockScope() {}

    static <T, E extends Exception> T run(
            ClientOperations operations, String name, Duration wait, LockedWork<T, E> work)
            throws E, InterruptedException, TimeoutException {
        Objects.requireNonNull(work, "work");
        try (Lock lock = operations.tryLock(name, wait).awaitInterruptibly().orElseThrow(() -> taken(name, wait))) {
            Interrupter interrupter = new Interrupter();
            var _ = lock.lost().thenRun(interrupter::interrupt);
            T result;
            try {
                result = work.run(lock);
            } catch (Exception e) {
                interrupter.stop();
                requireHeld(lock, e);
                throw e;
            } finally {
                interrupter.stop();
            }
            requireHeld(lock, null);
            return result;
        }
    }

    private static void requireHeld(Lock lock, @Nullable Exception ofWork) {
        if (!lock.isHeld()) {
            EtcdException loss = loss(lock);
            if (ofWork != null) {
                loss.addSuppressed(ofWork);
            }
            throw loss;
        }
    }

    /** Interrupts the thread that has created it, but only while the work runs. Thread-safe. */
    private static final class Interrupter {
        private final Thread worker = Thread.currentThread();

        @GuardedBy("this")
        private boolean stopped;

        @GuardedBy("this")
        private boolean interrupted;

        synchronized void interrupt() {
            if (!stopped) {
                interrupted = true;
                worker.interrupt();
            }
        }

        /** The worker calls this after its work. It clears an interrupt that the work has not consumed. */
        synchronized void stop() {
            if (interrupted && !stopped) {
                Thread.interrupted();
            }
            stopped = true;
        }
    }

    static <T> CompletableFuture<T> start(
            ClientOperations operations,
            String name,
            Duration wait,
            Function<? super Lock, ? extends CompletionStage<T>> work) {
        Objects.requireNonNull(work, "work");
        CompletableFuture<T> result = new CompletableFuture<>();
        CompletableFuture<Optional<Lock>> acquisition =
                operations.tryLock(name, wait).async();
        var unusedStart = acquisition.whenComplete((lock, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (lock.isEmpty()) {
                result.completeExceptionally(taken(name, wait));
            } else {
                startHolding(operations.caller(), lock.get(), work, result);
            }
        });
        var unusedCancellation = result.whenComplete((value, failure) -> acquisition.cancel(false));
        return result;
    }

    /** Starts the work under the lock. This runs on a callback thread, or on the application's executor. */
    private static <T> void startHolding(
            ClientContext caller,
            Lock lock,
            Function<? super Lock, ? extends CompletionStage<T>> work,
            CompletableFuture<T> result) {
        if (result.isDone()) {
            caller.connection().callbacks.runNow(lock::close);
            return;
        }
        var unusedLoss = lock.lost().thenRun(() -> result.completeExceptionally(loss(lock)));
        // The stage also reports what the function throws. It may complete on a thread that must not block.
        var unusedEnd = CompletableFuture.completedFuture(lock)
                .<T>thenCompose(held -> Objects.requireNonNull(work.apply(held), "the work must return a stage"))
                .whenComplete((value, failure) -> {
                    boolean held = lock.isHeld();
                    Runnable completion = caller.onExecutor(() -> {
                        if (held && failure == null) {
                            result.complete(value);
                        } else {
                            result.completeExceptionally(held ? failure : loss(lock));
                        }
                    });
                    caller.connection().callbacks.runNow(() -> {
                        lock.close();
                        completion.run();
                    });
                });
    }

    private static TimeoutException taken(String name, Duration wait) {
        return new TimeoutException("others have had the lock " + name + " for " + GoDuration.format(wait));
    }

    private static EtcdException loss(Lock lock) {
        return new EtcdException(Reason.LEASE_LOST, "the lock " + lock.key() + " was lost before the work ended");
    }
}
