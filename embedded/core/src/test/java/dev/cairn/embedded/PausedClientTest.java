package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.passThrough;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A deadline that passes during a pause is due at once, wherever the pause meets the client. No member responds. */
@Timeout(60)
class PausedClientTest {
    private static final Duration PAUSE = Duration.ofHours(1);

    /** More readings of the clock than the start of a call takes. */
    private static final int READINGS = 16;

    @Test
    void shouldKeepTheDeadlineOfACall() {
        assertEndsAfterAnyPause(client -> client.async().put("/key", "value"));
    }

    @Test
    void shouldKeepTheDeadlineOfATry() {
        assertEndsAfterAnyPause(client -> passThrough(client, "/lock", Duration.ofMillis(100)));
    }

    private static void assertEndsAfterAnyPause(Function<EtcdClient, Future<?>> call) {
        for (int reading = 1; reading <= READINGS; reading++) {
            Connection connection = new Connection(Optional::empty, false, 1 << 20, pauseAt(reading), failure -> {});
            try {
                Future<?> result = call.apply(new BlockingClient(connection));
                assertThatThrownBy(() -> result.get(10, TimeUnit.SECONDS))
                        .as("pause before reading %d", reading)
                        .cause()
                        .hasFieldOrPropertyWithValue("reason", Reason.UNAVAILABLE);
            } finally {
                connection.close(Duration.ZERO);
            }
        }
    }

    /** A clock that moves only once, before this reading by the client's own threads. */
    private static LongSupplier pauseAt(int reading) {
        Thread test = Thread.currentThread();
        AtomicInteger readings = new AtomicInteger();
        return () -> {
            int count = Thread.currentThread() == test ? readings.get() : readings.incrementAndGet();
            return count < reading ? 0 : PAUSE.toNanos();
        };
    }
}
