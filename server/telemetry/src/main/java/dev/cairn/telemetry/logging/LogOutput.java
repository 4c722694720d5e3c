package dev.cairn.telemetry.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;

/** A destination for log lines. Calls are serialized. */
interface LogOutput {
    /**
     * @param line the whole line with its line break
     * @throws IOException when the line was not written, or only a part of it
     */
    void write(ILoggingEvent event, byte[] line) throws IOException;

    /** Waits until the lines of all earlier calls have reached their destination. Any thread. */
    default void awaitWritten(Duration limit) {}

    /** Waits until further lines would not be queued for long. Any thread. */
    default void awaitRoom() {}

    /** Writes to a stream, one write per line. */
    final class Stream implements LogOutput {
        private final OutputStream stream;

        Stream(OutputStream unbuffered) {
            this.stream = unbuffered;
        }

        @Override
        public void write(ILoggingEvent event, byte[] line) throws IOException {
            stream.write(line);
        }
    }
}
