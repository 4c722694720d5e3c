package dev.cairn.telemetry.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.spi.LoggingEvent;
import dev.cairn.config.AuditSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class QueuedOutputTest {
    private static final int LINE_BYTES = 1 << 16;
    private static final int FITTING = (int) (QueuedOutput.BYTES_MAX / LINE_BYTES);

    private final CompletableFuture<Void> readable = new CompletableFuture<>();
    private final CompletableFuture<Long> dropped = new CompletableFuture<>();
    private final List<Integer> written = new CopyOnWriteArrayList<>();
    private final QueuedOutput output = new QueuedOutput(
            (event, line) -> {
                readable.join();
                written.add((int) line[0]);
            },
            dropped::complete);

    private void write(int number, String logger) {
        LoggingEvent event = new LoggingEvent();
        event.setLoggerName(logger);
        byte[] line = new byte[LINE_BYTES];
        line[0] = (byte) number;
        output.write(event, line);
    }

    @Test
    void shouldDropAndCountLinesBeyondTheBoundExceptThoseOfTheAudit() {
        for (int i = 0; i < FITTING + 7; i++) {
            write(i, "server");
        }
        write(FITTING, AuditSettings.LOGGER);
        output.awaitWritten(Duration.ofMillis(1));
        assertThat(written).isEmpty();

        readable.complete(null);
        assertThat(dropped.join()).isEqualTo(7);
        assertThat(written).isEqualTo(IntStream.rangeClosed(0, FITTING).boxed().toList());
    }
}
