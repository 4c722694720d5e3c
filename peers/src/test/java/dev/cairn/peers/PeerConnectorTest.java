package dev.cairn.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeerConnectorTest {
    @Test
    void shouldGiveUpOnALookupThatHangsAndNotStartAnother() {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        List<Runnable> neverRun = new CopyOnWriteArrayList<>();
        PeerConnector connector = new PeerConnector(
                TestNetworks.direct(loops, NioSocketChannel.class, null, neverRun::add, null),
                Duration.ofMillis(1),
                Duration.ofMinutes(1));
        try {
            for (int attempt = 0; attempt < 2; attempt++) {
                var connected = connector.connect(loops.next(), PeerUrl.parse("http://a.test:1"), pipeline -> {});
                assertThatThrownBy(() -> connected.get(1, TimeUnit.MINUTES))
                        .hasRootCauseMessage("lookup a.test: i/o timeout");
            }
            assertThat(neverRun).hasSize(1);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    @Test
    void shouldComputeAHandshakeOffTheEventLoopAndCloseWhenItFails() throws Exception {
        byte[] truncatedServerHello = {22, 3, 3, 0, 6, 2, 0, 0, 2, 3, 3};
        SslContext tls =
                SslContextBuilder.forClient().sslProvider(SslProvider.JDK).build();
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        CompletableFuture<Runnable> computation = new CompletableFuture<>();
        PeerConnector connector = new PeerConnector(
                TestNetworks.direct(loops, NioSocketChannel.class, null, computation::complete, () -> tls),
                Duration.ofMinutes(1),
                Duration.ofMinutes(1));
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            PeerUrl url = PeerUrl.parse("https://127.0.0.1:" + server.getLocalPort());
            Channel channel =
                    connector.connect(loops.next(), url, pipeline -> {}).get(1, TimeUnit.MINUTES);
            channel.closeFuture()
                    .addListener(
                            closed -> computation.completeExceptionally(new AssertionError("no task was handed over")));
            try (Socket accepted = server.accept()) {
                accepted.getOutputStream().write(truncatedServerHello);
                computation.get(1, TimeUnit.MINUTES).run();
                assertThat(channel.closeFuture().await(1, TimeUnit.MINUTES)).isTrue();
            }
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }
}
