package dev.cairn.logging;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.Marker;
import org.slf4j.event.KeyValuePair;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.LoggingEventAware;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Formats a line on the calling thread, and queues it for a logger of the application. Warnings and errors repeat their
 * key-value pairs in their messages, because most log patterns omit the pairs, and with them the reason. Thread-safe.
 */
final class QueuedLogger extends LegacyAbstractLogger implements LoggingEventAware {
    private final Logger target;
    private final LogQueue queue;

    QueuedLogger(Logger target, LogQueue queue) {
        this.name = target.getName();
        this.target = target;
        this.queue = queue;
    }

    @Override
    public void log(LoggingEvent event) {
        List<KeyValuePair> pairs = event.getKeyValuePairs();
        enqueue(
                event.getLevel(),
                MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()),
                pairs == null ? List.of() : pairs,
                event.getThrowable());
    }

    @Override
    protected void handleNormalizedLoggingCall(
            Level level, @Nullable Marker marker, String pattern, Object[] arguments, @Nullable Throwable cause) {
        enqueue(level, MessageFormatter.basicArrayFormat(pattern, arguments), List.of(), cause);
    }

    private void enqueue(Level level, String text, List<KeyValuePair> pairs, @Nullable Throwable cause) {
        // For loggers that know no pairs, SLF4J puts them into the message.
        boolean repeats = level.toInt() >= Level.WARN.toInt() && target instanceof LoggingEventAware;
        StringBuilder message = new StringBuilder().append(text);
        List<KeyValuePair> copies = new ArrayList<>();
        for (KeyValuePair pair : pairs) {
            // Other values may have changed when the line is written.
            boolean plain = pair.value instanceof Number || pair.value instanceof Boolean;
            copies.add(plain ? pair : new KeyValuePair(pair.key, String.valueOf(pair.value)));
            if (repeats) {
                message.append(' ').append(pair);
            }
        }
        queue.add(() -> {
            LoggingEventBuilder line = target.atLevel(level).setCause(cause);
            for (KeyValuePair pair : copies) {
                line = line.addKeyValue(pair.key, pair.value);
            }
            line.log(message.toString());
        });
    }

    @Override
    protected String getFullyQualifiedCallerName() {
        return QueuedLogger.class.getName();
    }

    @Override
    public boolean isTraceEnabled() {
        return target.isTraceEnabled();
    }

    @Override
    public boolean isDebugEnabled() {
        return target.isDebugEnabled();
    }

    @Override
    public boolean isInfoEnabled() {
        return target.isInfoEnabled();
    }

    @Override
    public boolean isWarnEnabled() {
        return target.isWarnEnabled();
    }

    @Override
    public boolean isErrorEnabled() {
        return target.isErrorEnabled();
    }
}
