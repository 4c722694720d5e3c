package dev.cairn.backup.upload;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a directory is compared with its bucket: after a change, after a failure, and every ten minutes in case
 * someone else has changed the bucket. Confined to one thread at a time; reads no clock.
 */
final class UploadSchedule {
    /** The pause after a failure doubles from the first value to the second. */
    private static final long RETRY_NANOS_MIN = Duration.ofSeconds(1).toNanos();

    private static final long RETRY_NANOS_MAX = Duration.ofMinutes(1).toNanos();
    private static final long RECHECK_NANOS = Duration.ofMinutes(10).toNanos();

    private @Nullable Object done;
    private long nextNanos;
    private long pauseNanos;
    private volatile String failure = "";

    /** @param state a value that changes whenever there may be something new to upload */
    boolean isDue(Object state, long nowNanos) {
        return (!isFailing() && !state.equals(done)) || nowNanos - nextNanos >= 0;
    }

    /**
     * @param state the value that was passed to {@link #isDue} before the attempt
     */
    void succeeded(Object state, long nowNanos) {
        done = state;
        pauseNanos = 0;
        failure = "";
        nextNanos = nowNanos + RECHECK_NANOS;
    }

    void failed(String reason, long nowNanos) {
        failure = reason;
        long pause = Math.clamp(2 * pauseNanos, RETRY_NANOS_MIN, RETRY_NANOS_MAX);
        pauseNanos = pause;
        nextNanos = nowNanos + pause;
    }

    /** Whether the last attempt has failed. Any thread. */
    boolean isFailing() {
        return !failure.isEmpty();
    }

    /** Why the last attempt has failed; empty if it has not. Any thread. */
    String failure() {
        return failure;
    }
}
