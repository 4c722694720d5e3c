package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Writes each line to every output with a single call, so that lines of several processes on one pipe do not mix.
 * Errors of an output are ignored, because a full log disk must not stop the server. Thread-safe.
 */
final class OutputAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final Duration FLUSH_LIMIT = Duration.ofSeconds(1);

    private final LineEncoder encoder;
    private final LogOutput[] outputs;
    private final boolean fatalOnly;
    private final @Nullable LineSampler sampler;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile boolean exiting;

    /**
     * @param fatalOnly writes only the last line of a failing process
     * @param sampler null to write every line
     */
    OutputAppender(LineEncoder encoder, List<LogOutput> outputs, boolean fatalOnly, @Nullable LineSampler sampler) {
        this.encoder = encoder;
        this.outputs = outputs.toArray(new LogOutput[0]);
        this.fatalOnly = fatalOnly;
        this.sampler = sampler;
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (fatalOnly && !(Logs.isFatal(event) && event.getLevel().equals(Level.ERROR))) {
            return;
        }
        byte[] line = encoder.encode(event);
        lock.lock();
        try {
            if (sampler != null
                    && !Logs.isFatal(event)
                    && !Logs.isAudit(event)
                    && !sampler.admits(event.getLevel().toInt(), event.getMessage(), event.getTimeStamp())) {
                return;
            }
            for (LogOutput output : outputs) {
                write(output, event, line);
            }
        } finally {
            lock.unlock();
        }
        if (Logs.isFatal(event) || exiting) {
            flush();
        } else if (Logs.isAudit(event)) {
            // The audit has a thread and a bound of its own, and records what it drops.
            Arrays.stream(outputs).forEach(LogOutput::awaitRoom);
        }
    }

    /** Waits a short time for the lines that are queued. */
    void flush() {
        for (LogOutput output : outputs) {
            output.awaitWritten(FLUSH_LIMIT);
        }
    }

    /** The process is about to end: from now on, each line is flushed. */
    void onExit() {
        exiting = true;
        flush();
    }

    private void write(LogOutput output, ILoggingEvent event, byte[] line) {
        try {
            output.write(event, line);
        } catch (IOException e) {
            addError("failed to write log output", e);
        }
    }
}
