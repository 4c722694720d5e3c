package dev.cairn.backup.writer;

import dev.cairn.loops.NanoClock;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Limits a full backup to a number of bytes per second, and cancels it when it is no longer wanted. Confined to the
 * thread that writes.
 *
 * <p>Idle time earns no credit, so a pause is not followed by a burst.
 */
public final class RateLimit {
    /** The longest sleep before the next check for cancellation. */
    private static final long NAP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final long bytesPerSecond;
    private final NanoClock clock;
    private final Sleeper sleeper;
    private final BooleanSupplier stillWanted;
    private long nextNanos;

    /** How the thread waits. */
    @FunctionalInterface
    public interface Sleeper {
        void sleep(long nanos) throws InterruptedException;
    }

    /** @param bytesPerSecond 0 for no limit */
    public RateLimit(long bytesPerSecond, NanoClock clock, Sleeper sleeper, BooleanSupplier stillWanted) {
        this.bytesPerSecond = bytesPerSecond;
        this.clock = clock;
        this.sleeper = sleeper;
        this.stillWanted = stillWanted;
        this.nextNanos = clock.nanos();
    }

    /**
     * Reports bytes that were read or written, and waits as long as the limit requires for them.
     *
     * @throws CancellationException when the work is no longer wanted
     */
    public void took(long bytes) {
        checkWanted();
        if (bytesPerSecond == 0) {
            return;
        }
        long now = clock.nanos();
        if (now - nextNanos > 0) {
            nextNanos = now;
        }
        nextNanos += (long) ((double) bytes / bytesPerSecond * TimeUnit.SECONDS.toNanos(1));
        for (long wait = nextNanos - clock.nanos(); wait > 0; wait = nextNanos - clock.nanos()) {
            try {
                sleeper.sleep(Math.min(wait, NAP_NANOS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new CancellationException("server is stopping");
            }
            checkWanted();
        }
    }

    private void checkWanted() {
        if (!stillWanted.getAsBoolean()) {
            throw new CancellationException("member no longer writes the backups");
        }
    }
}
