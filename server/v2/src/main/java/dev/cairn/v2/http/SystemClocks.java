package dev.cairn.v2.http;

import dev.cairn.v2.Clocks;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The clocks of the system.
 *
 * @param skippedNanos the sum of all jumps of a virtual clock, by which keys age too
 */
public record SystemClocks(LongSupplier skippedNanos) implements Clocks {

    @Override
    public long wallNanos() {
        Instant now = Instant.now();
        return TimeUnit.SECONDS.toNanos(now.getEpochSecond()) + now.getNano() + skippedNanos.getAsLong();
    }

    @Override
    public long monotonicNanos() {
        return System.nanoTime();
    }
}
