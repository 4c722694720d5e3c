package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import dev.cairn.threads.OutOfMemory;

/** Reports each {@link OutOfMemoryError} that is logged. Netty and gRPC log what they catch, and go on. Thread-safe. */
final class OutOfMemoryAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent event) {
        if (event.getThrowableProxy() instanceof ThrowableProxy cause) {
            OutOfMemory.check(cause.getThrowable());
        }
    }
}
