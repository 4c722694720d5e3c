package dev.cairn.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Ports;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LocalPortsTest {
    @Test
    void shouldTakeOnlyAConnectionToItselfForRefused() throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        Bootstrap dialer = new Bootstrap().group(loops).channel(NioSocketChannel.class);
        try (ServerSocket peer = new ServerSocket(0, 1, loopback)) {
            InetSocketAddress unused = new InetSocketAddress(loopback, Ports.next());
            ChannelFuture toItself = dialer.handler(new ChannelInboundHandlerAdapter())
                    .connect(unused, unused)
                    .sync();
            assertThat(LocalPorts.failureOf(toItself)).isInstanceOf(ConnectException.class);
            toItself.channel().closeFuture().sync();

            ChannelFuture toPeer = dialer.handler(new ChannelInboundHandlerAdapter())
                    .connect(peer.getLocalSocketAddress())
                    .sync();
            assertThat(LocalPorts.failureOf(toPeer)).isNull();
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }
}
