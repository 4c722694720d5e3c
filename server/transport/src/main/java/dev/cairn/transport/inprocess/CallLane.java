package dev.cairn.transport.inprocess;

import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the events of one call one at a time and in order, as the event loop of a connection does. Until {@link #open}
 * returns, the caller's thread may stand in for the event loop. Thread-safe.
 */
final class CallLane implements Executor {
    private final Executor eventLoop;
    private final Object lock = new Object();

    /** The events that came while the first one ran; null once the event loop has taken over. Guarded by the lock. */
    private @Nullable Queue<Runnable> early = new ArrayDeque<>(4);

    CallLane(Executor eventLoop) {
        this.eventLoop = eventLoop;
    }

    /** Runs the first event, and those that it causes at once: on this thread, or else on the event loop. */
    void open(Runnable first, boolean here) {
        if (!here) {
            post(() -> open(first, true));
            return;
        }
        for (Runnable event = first; event != null; event = nextEarly()) {
            event.run();
        }
    }

    private @Nullable Runnable nextEarly() {
        synchronized (lock) {
            Runnable event = Objects.requireNonNull(early).poll();
            if (event == null) {
                early = null;
            }
            return event;
        }
    }

    @Override
    public void execute(Runnable event) {
        synchronized (lock) {
            if (early != null) {
                early.add(event);
                return;
            }
        }
        post(event);
    }

    private void post(Runnable event) {
        try {
            eventLoop.execute(event);
        } catch (RejectedExecutionException e) {
            // The member has stopped. Closing the port has ended the call.
        }
    }
}
