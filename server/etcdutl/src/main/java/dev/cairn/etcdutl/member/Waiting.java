package dev.cairn.etcdutl.member;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The pauses between the attempts of a command. All share the time limit of {@code --wait}, and each reason is printed
 * once. Confined to the main thread, except that a timer calls {@link #say}.
 */
final class Waiting {
    private static final long PAUSE_MILLIS = 300;
    private static final long SLOW_SECONDS = 3;

    private final Duration limit;
    private final PrintWriter err;
    private final long startNanos = System.nanoTime();
    private final Set<String> printed = new HashSet<>();

    Waiting(Duration limit, PrintWriter err) {
        this.limit = limit;
        this.err = err;
    }

    /**
     * @param reasons one for each failed attempt since the last pause
     * @throws IOException if the time is up
     */
    void pause(List<String> reasons) throws IOException, InterruptedException {
        if (System.nanoTime() - startNanos >= limit.toNanos()) {
            throw new IOException(
                    "the time of --wait is up; it is safe to repeat the command: " + String.join("; ", reasons));
        }
        reasons.forEach(this::say);
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS * reasons.size());
    }

    /** Completes the result and prints the reason in a few seconds, unless the result is cancelled by then. */
    Future<?> sayIfSlow(String reason) {
        CompletableFuture<String> due =
                new CompletableFuture<String>().completeOnTimeout(reason, SLOW_SECONDS, TimeUnit.SECONDS);
        CompletableFuture<?> _ = due.thenAccept(this::say);
        return due;
    }

    synchronized void say(String reason) {
        if (printed.add(reason)) {
            err.println("Waiting: " + reason);
        }
    }
}
