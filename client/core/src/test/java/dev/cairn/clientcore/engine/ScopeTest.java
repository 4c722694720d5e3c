package dev.cairn.clientcore.engine;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.EndpointChooser;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ScopeTest {
    private final AtomicBoolean disconnected = new AtomicBoolean();

    private final EndpointChooser unreachable = new EndpointChooser() {
        @Override
        public Optional<Endpoint> current() {
            return Optional.empty();
        }

        @Override
        public boolean isRemote() {
            return true;
        }

        @Override
        public void close() {
            disconnected.set(true);
        }
    };

    @Test
    @Tag("slow")
    void shouldDisconnectIfOnlyClosedClientsAreLeft() {
        Connection connection = new Connection(unreachable, true, 1 << 20, System::nanoTime, failure -> {});
        EtcdClient derived = new BlockingClient(connection).as("anna", "").withTimeout(Duration.ofSeconds(1));

        derived.close();

        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(600))
                .until(() -> {
                    System.gc();
                    return disconnected.get();
                });
        assertThatThrownBy(() -> derived.get("a")).hasFieldOrPropertyWithValue("reason", Reason.CLOSED);
    }
}
