package dev.cairn.v2.http;

import dev.cairn.v2.Clocks;
import dev.cairn.v2.ExpiredDirectorySweep;
import dev.cairn.v2.V3Store;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Removes the remains of expired v2 directories: on the leader, every half second, one round at a time. Confined to the
 * housekeeping thread; the rounds themselves run elsewhere.
 */
public final class ExpiredDirectorySweeper {
    /** After this time a new round may start, in case the result of the previous one was lost. */
    private static final long ROUND_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Clocks clocks;
    private final BooleanSupplier wanted;
    private final Supplier<V3Store> store;
    private volatile boolean running;
    private long begun;

    /**
     * @param wanted whether it is this member's turn, and there may be expired directories
     * @param store creates the store for one round
     */
    public ExpiredDirectorySweeper(BooleanSupplier wanted, Supplier<V3Store> store, Clocks clocks) {
        this.clocks = clocks;
        this.wanted = wanted;
        this.store = store;
    }

    /** Starts a round unless one is running. */
    public void sweep(long nowNanos) {
        if (running && nowNanos - begun < ROUND_LIMIT_NANOS || !wanted.getAsBoolean()) {
            return;
        }
        running = true;
        begun = nowNanos;
        // Failures are ignored: the next round tries again.
        new ExpiredDirectorySweep(store.get(), clocks).round().whenComplete((done, failure) -> running = false);
    }
}
