package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.cairn.telemetry.systemd.Journal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Writes lines to the systemd journal. Lines that it does not accept go to standard error. Not thread-safe: callers
 * must serialize their calls.
 */
final class JournalOutput implements LogOutput {
    private final Journal journal;
    private final LogOutput fallback;

    JournalOutput(Journal journal, LogOutput fallback) {
        this.journal = journal;
        this.fallback = fallback;
    }

    @Override
    public void write(ILoggingEvent event, byte[] line) throws IOException {
        try {
            journal.send(
                    priority(event),
                    LineEncoder.packageOf(event.getLoggerName()),
                    new String(line, 0, line.length - 1, StandardCharsets.UTF_8));
        } catch (IOException e) {
            fallback.write(event, line);
        }
    }

    private static Journal.Priority priority(ILoggingEvent event) {
        if (Logs.isFatal(event)) {
            return Journal.Priority.CRITICAL;
        }
        return switch (event.getLevel().toInt()) {
            case Level.ERROR_INT -> Journal.Priority.ERROR;
            case Level.WARN_INT -> Journal.Priority.WARNING;
            case Level.INFO_INT -> Journal.Priority.INFO;
            default -> Journal.Priority.DEBUG;
        };
    }
}
