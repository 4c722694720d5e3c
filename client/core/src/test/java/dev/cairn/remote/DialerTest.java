package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ConnectivityState;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DialerTest {
    /** The server at the address may belong to another cluster after a restart. */
    @Test
    void shouldNotReplaceTheConnectionOfAChannel() throws Exception {
        Server server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), InsecureServerCredentials.create())
                .maxConnectionIdle(1, TimeUnit.SECONDS)
                .build()
                .start();
        Dialer dialer = new Dialer(() -> null, null, 1 << 20);
        try {
            InetSocketAddress address =
                    (InetSocketAddress) server.getListenSockets().get(0);
            ManagedChannel channel = dialer.open(new MemberUrl(false, "localhost", address.getPort()), address, null);
            assertThat(connect(channel)).isEqualTo(ConnectivityState.READY);
            await().until(() -> channel.getState(false) == ConnectivityState.IDLE);

            assertThat(connect(channel)).isEqualTo(ConnectivityState.TRANSIENT_FAILURE);
        } finally {
            dialer.close(() -> {});
            server.shutdownNow().awaitTermination();
        }
    }

    @Test
    void shouldConnectToAHostWithAnUnderscore() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        Server server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(loopback, 0), InsecureServerCredentials.create())
                .build()
                .start();
        Dialer dialer = new Dialer(() -> null, null, 1 << 20);
        try {
            InetSocketAddress named =
                    new InetSocketAddress(InetAddress.getByAddress("etcd_1", loopback.getAddress()), server.getPort());
            assertThat(connect(dialer.open(new MemberUrl(false, "etcd_1", server.getPort()), named, null)))
                    .isEqualTo(ConnectivityState.READY);
        } finally {
            dialer.close(() -> {});
            server.shutdownNow().awaitTermination();
        }
    }

    private static ConnectivityState connect(ManagedChannel channel) {
        Set<ConnectivityState> outcomes = Set.of(ConnectivityState.READY, ConnectivityState.TRANSIENT_FAILURE);
        return await().pollInterval(1, TimeUnit.MILLISECONDS).until(() -> channel.getState(true), outcomes::contains);
    }
}
