package dev.cairn.logging;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.threads.ThreadOwner;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The thread {@code etcd-log-out}, which calls the application's appenders, so that none of them can stall or end a
 * member. It ends when it is idle. Lines beyond {@value #LINES_MAX} are dropped and counted. Thread-safe.
 */
final class LogQueue {
    static final int LINES_MAX = 4096;
    private static final long IDLE_MILLIS = 1000;

    private final LongConsumer onDropped;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Queue<Runnable> lines = new ArrayDeque<>(LINES_MAX);

    @GuardedBy("lock")
    private @Nullable Thread writer;

    @GuardedBy("lock")
    private boolean flushing;

    @GuardedBy("lock")
    private long dropped;

    /** @param onDropped gets the number of dropped lines, after the lines that came before them */
    LogQueue(LongConsumer onDropped) {
        this.onDropped = onDropped;
    }

    void add(Runnable line) {
        synchronized (lock) {
            if (hasRoom()) {
                lines.add(line);
            } else {
                dropped++;
            }
            if (writer == null || !writer.isAlive()) {
                flushing = false;
                writer = new ThreadOwner().newThread("etcd-log-out", this::writeAll);
                writer.start();
            }
            lock.notifyAll();
        }
    }

    /** Queues a task that is no line, unless it waits already or there is no room. */
    void addIfAbsent(Runnable task) {
        synchronized (lock) {
            if (hasRoom() && !lines.contains(task)) {
                add(task);
            }
        }
    }

    @GuardedBy("lock")
    private boolean hasRoom() {
        return dropped == 0 && lines.size() < LINES_MAX;
    }

    /** Waits this long for the lines and for the end of the thread. */
    void flush(Duration limit) {
        Thread current;
        synchronized (lock) {
            current = writer;
            flushing = true;
            lock.notifyAll();
        }
        if (current != null) {
            Uninterruptibles.joinUninterruptibly(current, limit.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void writeAll() {
        while (true) {
            try {
                Runnable line = next();
                if (line == null) {
                    return;
                }
                // An interrupt would close the file of an appender.
                Thread.interrupted();
                line.run();
            } catch (Throwable e) {
                // An appender has thrown or left an interrupt. The log is where that would be reported.
            }
        }
    }

    private @Nullable Runnable next() throws InterruptedException {
        synchronized (lock) {
            if (lines.isEmpty() && dropped > 0) {
                long count = dropped;
                dropped = 0;
                return () -> onDropped.accept(count);
            }
            if (lines.isEmpty() && !flushing) {
                lock.wait(IDLE_MILLIS);
            }
            if (lines.isEmpty()) {
                writer = null;
            }
            return lines.poll();
        }
    }
}
