package dev.cairn.http2;

import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Queues the turns of the connections of one event loop. In a turn, a connection runs the tasks that other threads have
 * queued for it and writes the results.
 *
 * <p>After a sync of the log, the responses to a thousand puts become ready at once. If the loop wrote them all before
 * it polled its sockets, a get would wait for all of them, and then for the thousand puts that those responses trigger.
 * Therefore the loop polls its sockets after every few turns, and a new request waits for a few connections only.
 *
 * <p>Connections request turns from any thread, each at most one at a time, so the queue is never longer than the
 * number of connections. The event loop runs the turns in the order of the requests.
 */
final class ConnectionWakeups {
    /** Turns between two polls of the sockets. Each poll costs a system call. */
    static final int TURNS_PER_POLL = 16;

    final WriteBudget rounds;

    private final EventLoop loop;
    private final Queue<Runnable> pending = new ConcurrentLinkedQueue<>();
    /** Whether a run of the queue is already submitted to the loop. */
    private final AtomicBoolean submitted = new AtomicBoolean();

    ConnectionWakeups(EventLoop loop) {
        this.loop = loop;
        this.rounds = new WriteBudget(loop.ticker());
    }

    /**
     * Queues the turn after those that were requested before. Thread-safe.
     *
     * @throws java.util.concurrent.RejectedExecutionException when the event loop has ended
     */
    void submit(Runnable turn) {
        pending.add(turn);
        scheduleRun();
    }

    /** Runs the turn, which is not in the queue, after the loop has polled its sockets. Only from the event loop. */
    void runAfterPoll(Runnable turn) {
        // Uses schedule(), not execute(): a task that is executed from a running task runs before the next poll of the
        // sockets, a scheduled one runs after it.
        loop.schedule(turn, 0, TimeUnit.NANOSECONDS);
    }

    /** Whether the caller is the event loop. Thread-safe. */
    boolean onLoop() {
        return loop.inEventLoop();
    }

    private void scheduleRun() {
        if (submitted.compareAndSet(false, true)) {
            loop.execute(this::runTurns);
        }
    }

    private void runTurns() {
        try {
            for (int i = 0; i < TURNS_PER_POLL; i++) {
                Runnable turn = pending.poll();
                if (turn == null) {
                    break;
                }
                turn.run();
            }
        } finally {
            submitNext();
        }
    }

    private void submitNext() {
        if (!pending.isEmpty()) {
            runAfterPoll(this::runTurns);
            return;
        }
        submitted.set(false);
        if (!pending.isEmpty()) {
            // A turn was requested between the two checks.
            scheduleRun();
        }
    }
}
