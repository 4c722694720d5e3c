package dev.cairn.threads;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells the owner of the process about an {@link OutOfMemoryError}. Code that catches any failure and goes on passes it
 * to {@link #check}. The JVM can exit by itself when the heap is full, but not when direct memory or threads run out.
 *
 * <p>Inside an application there is no handler, and nothing happens. Thread-safe.
 */
public final class OutOfMemory {
    /** Causes may form a cycle. */
    private static final int CAUSES_MAX = 16;

    private static volatile @Nullable Consumer<OutOfMemoryError> handler;

    private OutOfMemory() {}

    /** @param ending runs on the thread that has met the error, which may hold any lock */
    public static void handleWith(Consumer<OutOfMemoryError> ending) {
        handler = ending;
    }

    /** Calls the handler if the failure or one of its causes is an {@link OutOfMemoryError}. */
    public static void check(@Nullable Throwable failure) {
        Consumer<OutOfMemoryError> ending = handler;
        Throwable cause = failure;
        for (int i = 0; ending != null && cause != null && i < CAUSES_MAX; i++) {
            if (cause instanceof OutOfMemoryError error) {
                ending.accept(error);
                return;
            }
            cause = cause.getCause();
        }
    }
}
