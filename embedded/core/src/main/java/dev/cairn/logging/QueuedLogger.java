package dev.cairn.logging;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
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
 * key-value pairs in their messages, because most log patterns omit the pairs, and with them the reason.
 *
 * <p>Even a test of the level runs the application's filters, so that too is left to the queue's thread. Lines from
 * INFO up are always queued. For lower levels the last answer counts, which is renewed every second of use.
 * Thread-safe.
 */
final class QueuedLogger extends LegacyAbstractLogger implements LoggingEventAware {
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Logger target;
    private final LogQueue queue;
    private final Runnable refresh = this::readLevel;
    private volatile Level lowest = Level.INFO;
    private volatile long refreshedNanos;

    QueuedLogger(Logger target, LogQueue queue) {
        this.name = target.getName();
        this.target = target;
        this.queue = queue;
        refreshLevel();
    }

    private void refreshLevel() {
        refreshedNanos = System.nanoTime();
        queue.addIfAbsent(refresh);
    }

    private void readLevel() {
        lowest = target.isTraceEnabled() ? Level.TRACE : target.isDebugEnabled() ? Level.DEBUG : Level.INFO;
    }

    private boolean wasEnabled(Level level) {
        if (System.nanoTime() - refreshedNanos > REFRESH_NANOS) {
            refreshLevel();
        }
        return level.toInt() >= lowest.toInt();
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
        return wasEnabled(Level.TRACE);
    }

    @Override
    public boolean isDebugEnabled() {
        return wasEnabled(Level.DEBUG);
    }

    @Override
    public boolean isInfoEnabled() {
        return true;
    }

    @Override
    public boolean isWarnEnabled() {
        return true;
    }

    @Override
    public boolean isErrorEnabled() {
        return true;
    }
}
