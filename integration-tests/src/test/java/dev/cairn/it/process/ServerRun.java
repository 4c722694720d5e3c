package dev.cairn.it.process;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One run of a {@link ServerProcess}, from its start to its end. Thread-safe. */
sealed interface ServerRun permits ChildRun, HostedRun {
    /** Completes with the exit code, as a shell would report it, when the run has ended and its log is complete. */
    CompletableFuture<Integer> exit();

    /** Begins an orderly stop, as SIGTERM does. */
    void terminate();

    /** Begins an abrupt end, as SIGKILL does. */
    void kill();

    /** Cuts the clients off, and reports to {@link Leaks} what the server still holds for them. */
    void checkLeaks();

    long pid();

    /** Returns the exit code, or null if the run goes on after the limit. */
    default @Nullable Integer awaitExit(Duration limit) {
        try {
            return exit().get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return null;
        } catch (ExecutionException e) {
            throw new AssertionError("The server did not end properly", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted while waiting for the end of a server", e);
        }
    }
}
