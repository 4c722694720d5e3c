package dev.cairn.threads;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tells the owner of the process about an {@link OutOfMemoryError}. Code that catches any failure and goes on passes it
 * to {@link #check}. The JVM can exit by itself when the heap is full, but not when direct memory or threads run out.
 *
 * <p>Inside an application there is no such handler, and the {@link ThreadOwner} of the thread is told. Thread-safe.
 */
public final class OutOfMemory {
    /** Causes may form a cycle. */
    private static final int CAUSES_MAX = 16;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int PROBES_MAX = 30;
    private static final int PROBE_BYTES = 2 << 20;

    /** Keeps the compiler from removing the allocation. */
    private static final AtomicReference<byte[]> PROBE = new AtomicReference<>();

    private static volatile @Nullable Consumer<OutOfMemoryError> handler;

    static {
        // The first use of a class calls the class loader, which needs memory.
        LockSupport.parkNanos(0);
        Thread.onSpinWait();
        find(new Error());
    }

    private OutOfMemory() {}

    /** @param ending runs on the thread that has met the error, which may hold any lock */
    public static void handleWith(Consumer<OutOfMemoryError> ending) {
        handler = ending;
    }

    /** Calls the handler if the failure or one of its causes is an {@link OutOfMemoryError}. */
    public static void check(@Nullable Throwable failure) {
        OutOfMemoryError error = find(failure);
        Consumer<OutOfMemoryError> ending = handler;
        if (error != null && ending != null) {
            ending.accept(error);
        } else if (error != null) {
            ThreadOwner.reportToOwner(error);
        }
    }

    private static @Nullable OutOfMemoryError find(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < CAUSES_MAX; i++) {
            if (cause instanceof OutOfMemoryError error) {
                return error;
            }
            cause = cause.getCause();
        }
        return null;
    }

    /**
     * Handles a failure, and again for as long as that runs out of memory. This needs no memory itself, so create the
     * action in advance.
     */
    public static void outlast(Consumer<Throwable> action, Throwable failure) {
        boolean scarce = find(failure) != null;
        while (true) {
            try {
                if (scarce) {
                    awaitRoom();
                }
                action.accept(failure);
                return;
            } catch (RuntimeException | Error e) {
                scarce = find(e) != null;
                if (!scarce) {
                    throw e;
                }
            }
        }
    }

    /**
     * A class whose initializer runs out of memory is broken for good, so it pays to wait for more than a few bytes.
     */
    private static void awaitRoom() {
        for (int i = 0; i < PROBES_MAX; i++) {
            LockSupport.parkNanos(PAUSE_NANOS);
            try {
                PROBE.set(new byte[PROBE_BYTES]);
                PROBE.set(null);
                return;
            } catch (OutOfMemoryError e) {
                // The heap is still full.
            }
        }
    }
}
