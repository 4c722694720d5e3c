package dev.cairn.logging;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.config.AuditSettings;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;

/** Returns the application's loggers, behind one {@link LogQueue} for all members. Thread-safe. */
public final class Loggers {
    /** How long the closing of a node or a cluster waits for the appenders. */
    public static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private static final Duration HOLD_LIMIT = Duration.ofMinutes(5);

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

    /** Lets the queue's thread wait, as it would for a slow appender. */
    public static void holdUntil(Future<?> ready) {
        QUEUE.add(() -> {
            try {
                Uninterruptibles.getUninterruptibly(ready, HOLD_LIMIT);
            } catch (ExecutionException | TimeoutException _) {
                // The lines are written in any case.
            }
        });
    }

    /** Waits this long for the appenders to take all lines. Call it where the application may exit next. */
    public static void flush(Duration limit) {
        QUEUE.flush(limit);
    }
}
