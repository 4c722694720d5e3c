package dev.cairn.logging;

import dev.cairn.config.AuditSettings;
import java.time.Duration;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;

/** Returns the application's loggers, behind one {@link LogQueue} for all members. Thread-safe. */
public final class Loggers {
    /** How long the closing of a node or a cluster waits for the appenders. */
    public static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private static final LogQueue QUEUE = new LogQueue(count -> getILoggerFactory()
            .getLogger(Loggers.class.getName())
            .warn("dropped {} log lines, because an appender is too slow", count));

    private Loggers() {}

    /** By reflection, because a reference to SLF4J's class would be relocated to this one. */
    public static ILoggerFactory getILoggerFactory() {
        try {
            return (ILoggerFactory) Class.forName(Logger.class.getName() + "Factory")
                    .getMethod("getILoggerFactory")
                    .invoke(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot initialize SLF4J", e);
        }
    }

    public static Logger getLogger(Class<?> type) {
        return getLogger(type.getName());
    }

    public static Logger getLogger(String name) {
        // The server has etcd's name for Raft's logger. An application expects one prefix for a library.
        Logger logger = getILoggerFactory().getLogger(name.equals("raft") ? "dev.cairn.raft" : name);
        // The audit has a thread and a queue of its own, and must know that a record is written.
        return name.equals(AuditSettings.LOGGER) ? logger : new QueuedLogger(logger, QUEUE);
    }

    /** Waits this long for the appenders to take all lines. Call it where the application may exit next. */
    public static void flush(Duration limit) {
        QUEUE.flush(limit);
    }
}
