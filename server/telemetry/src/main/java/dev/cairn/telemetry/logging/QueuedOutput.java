package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.threads.ThreadPools;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes lines on a thread of its own, so that an output that blocks, such as a pipe that nobody reads, stops no other
 * thread. Lines beyond the bound are dropped, and their number is reported when the output has caught up. Thread-safe.
 */
final class QueuedOutput implements LogOutput {
    static final long BYTES_MAX = 1 << 20;

    private record Line(ILoggingEvent event, byte[] bytes) {}

    private final LogOutput output;
    private final LongConsumer onDropped;
    private final Executor writer = ThreadPools.create("etcd-log-out", 1);
    private final Object lock = new Object();

    /** A line stays in the queue until it is written. The writer runs while there are lines. */
    @GuardedBy("lock")
    private final ArrayDeque<Line> lines = new ArrayDeque<>();

    @GuardedBy("lock")
    private long dropped;

    // The lock guards these two as well. The checker cannot see that the conditions of await() run under it.
    private long bytes;
    private long written;

    /** The line that a caller has waited for in vain. Others do not repeat that wait. */
    @GuardedBy("lock")
    private long blockedAt = -1;

    /** @param onDropped receives the number of dropped lines, on the writer's thread */
    QueuedOutput(LogOutput output, LongConsumer onDropped) {
        this.output = output;
        this.onDropped = onDropped;
    }

    @Override
    public void write(ILoggingEvent event, byte[] line) {
        synchronized (lock) {
            if (bytes >= BYTES_MAX && !Logs.isFatal(event) && !Logs.isAudit(event)) {
                dropped++;
                return;
            }
            bytes += line.length;
            lines.add(new Line(event, line));
            if (lines.size() == 1) {
                writer.execute(this::writeAll);
            }
        }
    }

    @Override
    public void awaitWritten(Duration limit) {
        synchronized (lock) {
            long wanted = written + lines.size();
            if (blockedAt != written && !await(() -> written >= wanted, limit.toNanos())) {
                blockedAt = written;
            }
        }
    }

    @Override
    public void awaitRoom() {
        synchronized (lock) {
            // Half of the queue is left for lines that cannot wait.
            await(() -> bytes < BYTES_MAX / 2, Long.MAX_VALUE);
        }
    }

    /** Returns whether the condition holds. */
    @GuardedBy("lock")
    private boolean await(BooleanSupplier condition, long limitNanos) {
        long begun = System.nanoTime();
        try {
            long left;
            while (!condition.getAsBoolean() && (left = limitNanos - (System.nanoTime() - begun)) > 0) {
                TimeUnit.NANOSECONDS.timedWait(lock, left);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return condition.getAsBoolean();
    }

    private void writeAll() {
        Line line;
        synchronized (lock) {
            line = lines.peek();
        }
        while (line != null) {
            try {
                output.write(line.event(), line.bytes());
            } catch (IOException | RuntimeException e) {
                // A full log disk must not stop the server, and there is no other place to report it.
            }
            line = removeWritten();
        }
    }

    /** Returns the next line; null if there is none. */
    private @Nullable Line removeWritten() {
        long reported;
        synchronized (lock) {
            bytes -= lines.remove().bytes().length;
            written++;
            lock.notifyAll();
            if (!lines.isEmpty()) {
                return lines.peek();
            }
            reported = dropped;
            dropped = 0;
        }
        if (reported > 0) {
            onDropped.accept(reported);
        }
        return null;
    }
}
