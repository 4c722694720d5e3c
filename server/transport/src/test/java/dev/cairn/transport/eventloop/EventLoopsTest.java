package dev.cairn.transport.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.EtcdUrl;
import dev.cairn.testing.Ports;
import dev.cairn.transport.listen.ConnectionLimit;
import dev.cairn.transport.listen.HttpListeners;
import dev.cairn.transport.listen.ListeningSocket;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class EventLoopsTest {
    /** A repair binds the ports again after a failed start, in the same process. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReleaseThePortsIfTheShutdownBeginsDuringATask(boolean portable) throws Exception {
        try (EventLoops loops = portable ? EventLoops.openPortable() : EventLoops.open();
                ServerSocket successor = new ServerSocket()) {
            Channel listener = ListeningSocket.open(
                    EtcdUrl.parse("http://127.0.0.1:" + Ports.next()),
                    ConnectionLimit.Use.OPERATION,
                    HttpListeners.memoryApart(),
                    loops,
                    Map.of(),
                    Channel::close);
            SocketAddress address = listener.localAddress();

            listener.eventLoop().execute(() -> loops.group().shutdownGracefully(0, 1, TimeUnit.SECONDS));

            assertThat(loops.group().awaitTermination(30, TimeUnit.SECONDS)).isTrue();
            successor.bind(address);
            assertThat(listener.isOpen()).isFalse();
        }
    }
}
