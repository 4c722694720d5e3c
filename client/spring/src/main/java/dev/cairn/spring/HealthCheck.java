package dev.cairn.spring;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

/**
 * Runs the application's check of its health on another thread, because an indicator may hang. A check that has
 * timed out is interrupted, and the next one begins. Confined to the thread of the {@link AutoRegistration}.
 */
final class HealthCheck {
    /** A slow check must not delay a change of the readiness for longer. */
    private static final Duration WAIT = Duration.ofMillis(250);

    /** Blocks, and returns why the application is not healthy; empty if it is. */
    interface Probe {
        Optional<String> complaint();
    }

    /** Bounds the threads of an indicator that hangs and ignores interrupts. */
    private final Semaphore threads = new Semaphore(100);

    private final Probe probe;
    private final Duration timeout;
    private @Nullable Future<Optional<String>> check;
    private long begunNanos;
    private @Nullable Result last;

    private record Result(Optional<String> complaint) {}

    HealthCheck(Probe probe, Duration timeout) {
        this.probe = probe;
        this.timeout = timeout;
    }

    /** The newest result. Only the first call waits for the whole timeout. */
    Optional<String> complaint() throws InterruptedException {
        if (check == null) {
            if (!threads.tryAcquire()) {
                return Optional.of("its health indicators hang");
            }
            FutureTask<Optional<String>> task = new FutureTask<>(probe::complaint);
            Thread.ofVirtual().name("etcd-health").start(() -> {
                task.run();
                threads.release();
            });
            check = task;
            begunNanos = System.nanoTime();
        }
        Future<Optional<String>> current = check;
        try {
            last = new Result(current.get((last == null ? timeout : WAIT).toNanos(), TimeUnit.NANOSECONDS));
            check = null;
        } catch (ExecutionException e) {
            last = new Result(Optional.of("a health indicator has thrown "
                    + NestedExceptionUtils.getMostSpecificCause(e).getClass().getName()));
            check = null;
        } catch (TimeoutException e) {
            if (last == null || System.nanoTime() - begunNanos >= timeout.toNanos()) {
                last = new Result(Optional.of("its health is not known after " + timeout.toMillis() + " ms"));
                current.cancel(true);
                check = null;
            }
        }
        return last.complaint();
    }
}
