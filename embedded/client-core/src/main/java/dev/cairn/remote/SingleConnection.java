package dev.cairn.remote;

import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets a gRPC channel connect only once. gRPC would otherwise replace a lost connection before the {@link Probe} hears
 * of the loss, and send calls to a server whose cluster nobody has checked. Thread-safe.
 */
final class SingleConnection implements ChannelFactory<NioSocketChannel> {
    private final AtomicBoolean used = new AtomicBoolean();

    @Override
    public NioSocketChannel newChannel() {
        return new NioSocketChannel() {
            @Override
            protected boolean doConnect(SocketAddress remote, SocketAddress local) throws Exception {
                if (used.getAndSet(true)) {
                    throw new ConnectException("the connection has ended");
                }
                return super.doConnect(remote, local);
            }
        };
    }
}
