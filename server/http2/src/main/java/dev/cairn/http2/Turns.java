package dev.cairn.http2;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The turns of one connection on its event loop. A turn is the handling of one read, of the tasks that other threads
 * have queued, or of any other task that writes to a call. Its frames are sent at its end, with one write. Confined to
 * the event loop, except where a method says otherwise.
 */
final class Turns {
    private final EventLoop loop;
    private final ConnectionWakeups wakeups;
    private final OutboundFrames out;
    private final long readingNanos;

    /** Tasks from other threads, in the order in which they were submitted. */
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean requested = new AtomicBoolean();
    private final Runnable turn = this::runTasks;
    private boolean inTurn;
    private long readingSinceNanos;

    Turns(EventLoop loop, ConnectionWakeups wakeups, OutboundFrames out, long readingNanos) {
        this.loop = loop;
        this.wakeups = wakeups;
        this.out = out;
        this.readingNanos = readingNanos;
    }

    EventLoop eventLoop() {
        return loop;
    }

    /** Whether the caller is the event loop. Thread-safe. */
    boolean isOnLoop() {
        return wakeups.onLoop();
    }

    /** Runs the task at once if the caller is the event loop, and submits it otherwise. Thread-safe. */
    void onLoop(Runnable work) {
        if (isOnLoop()) {
            run(work);
        } else {
            submit(work);
        }
    }

    /** Runs the task. What it writes is sent at the end of the current turn, or of a new one. */
    void run(Runnable work) {
        work.run();
        if (!inTurn && out.hasUnsent()) {
            request();
        }
    }

    /** Runs the task on the event loop, after those that were submitted before. Thread-safe. */
    void submit(Runnable work) {
        tasks.add(work);
        request();
    }

    /** Runs the task after the event loop has polled all other connections. */
    void runLater(Runnable work) {
        wakeups.runAfterPoll(() -> {
            readingSinceNanos = System.nanoTime();
            run(work);
        });
    }

    Future<?> schedule(Runnable work, long delay, TimeUnit unit) {
        return loop.schedule(() -> run(work), delay, unit);
    }

    void beginReading() {
        if (!inTurn) {
            readingSinceNanos = System.nanoTime();
        }
        inTurn = true;
    }

    /** Whether this turn has read for long enough. */
    boolean isOver() {
        return System.nanoTime() - readingSinceNanos > readingNanos;
    }

    void end() {
        inTurn = false;
        if (out.sendRound() && requested.compareAndSet(false, true)) {
            wakeups.runAfterPoll(turn);
        }
    }

    /** The socket accepts data again. */
    void onWritable() {
        if (!inTurn) {
            end();
        }
    }

    private void request() {
        if (requested.compareAndSet(false, true)) {
            try {
                wakeups.submit(turn);
            } catch (RejectedExecutionException e) {
                // The event loop has ended, and every connection with it.
                tasks.clear();
            }
        }
    }

    private void runTasks() {
        requested.set(false);
        out.allowRound();
        inTurn = true;
        try {
            for (Runnable next = tasks.poll(); next != null; next = tasks.poll()) {
                next.run();
            }
        } finally {
            end();
        }
    }
}
