package dev.cairn.bench.process;

import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Waits with a time limit. Stateless. */
public final class Waiting {
    /** Longer than any wait in the benchmarks. */
    private static final long LIMIT_NANOS = TimeUnit.MINUTES.toNanos(15);

    private static final long POLL_MILLIS = 5;

    private Waiting() {}

    /** A condition that becomes true at some time. */
    public interface Condition {
        boolean holds() throws IOException;
    }

    /** @throws IOException if the condition does not become true in time */
    public static void until(String what, Condition condition) throws IOException {
        until(what, POLL_MILLIS, condition);
    }

    /** For a condition that is costly to test. */
    static void until(String what, long pollMillis, Condition condition) throws IOException {
        long began = System.nanoTime();
        while (!condition.holds()) {
            if (System.nanoTime() - began > LIMIT_NANOS) {
                throw new IOException("timed out waiting for " + what);
            }
            pause(pollMillis);
        }
    }

    public static void pause(long millis) throws IOException {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    public static void pauseSeconds(double seconds) throws IOException {
        pause((long) (seconds * 1000));
    }

    /** The exception for an interrupted thread; restores its interrupt flag. */
    public static IOException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IOException("interrupted", e);
    }
}
