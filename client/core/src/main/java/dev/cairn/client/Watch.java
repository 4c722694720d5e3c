package dev.cairn.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A sequence of items that continues through elections, outages and restarts of the member, without a gap or a
 * repetition. It reads only a little ahead, so a slow reader costs no memory. Each item is handed out once.
 * Thread-safe.
 *
 * <p>It ends with an {@link EtcdException}: {@code CLOSED}, {@code DENIED}, {@code COMPACTED} if the history no longer
 * has the next event, or {@code TOO_LARGE} if the events of one revision exceed a quarter of the memory budget.
 *
 * @param <T> the item
 */
public interface Watch<T> extends AutoCloseable {
    /** Waits for the next item. */
    T take() throws InterruptedException;

    /** Waits for the next item, for at most this time. */
    Optional<T> poll(Duration wait) throws InterruptedException;

    /** Passes all further items to the listener, one at a time. If it throws, the watch ends. Returns this watch. */
    Watch<T> forEach(Consumer<? super T> listener);

    /**
     * Returns a future that completes when the watch is closed. It fails when its node fails or {@link #forEach} ends
     * for another reason.
     */
    CompletableFuture<Void> ended();

    /** Ends the watch. A call of the listener that has begun may still run. Idempotent. */
    @Override
    void close();
}
