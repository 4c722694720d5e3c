package dev.cairn.logging;

import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.SubstituteLogger;
import org.slf4j.spi.DefaultLoggingEventBuilder;
import org.slf4j.spi.LoggingEventAware;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Returns the application's loggers, but repeats the key-value pairs of warnings and errors in their messages. Most log
 * patterns omit the pairs, and with them the reason. Thread-safe.
 */
public final class Loggers {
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
        Logger logger = getILoggerFactory().getLogger(name);
        SubstituteLogger detailed = new SubstituteLogger(logger.getName(), null, true) {
            @Override
            public LoggingEventBuilder atWarn() {
                return isWarnEnabled() ? new DetailedLine(logger, Level.WARN) : super.atWarn();
            }

            @Override
            public LoggingEventBuilder atError() {
                return isErrorEnabled() ? new DetailedLine(logger, Level.ERROR) : super.atError();
            }
        };
        detailed.setDelegate(logger);
        return detailed;
    }

    private static final class DetailedLine extends DefaultLoggingEventBuilder {
        DetailedLine(Logger logger, Level level) {
            super(logger, level);
        }

        /** For loggers that know no pairs, the superclass puts them into the message. */
        @Override
        protected void log(LoggingEvent event) {
            if (logger instanceof LoggingEventAware && event.getKeyValuePairs() != null) {
                StringBuilder message = new StringBuilder(String.valueOf(event.getMessage()));
                event.getKeyValuePairs().forEach(pair -> message.append(' ').append(pair));
                loggingEvent.setMessage(message.toString());
            }
            super.log(event);
        }
    }
}
