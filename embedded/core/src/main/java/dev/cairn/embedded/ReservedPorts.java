package dev.cairn.embedded;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/**
 * The loopback ports of a member. Each is taken by a socket that is bound to port 0 but does not listen. Linux lets the
 * member listen beside that socket, so no other program gets the port while the member is down. Elsewhere the socket is
 * closed just before the member binds. Guarded by the cluster's lock.
 */
final class ReservedPorts implements AutoCloseable {
    private static final boolean SHARED = "Linux".equals(System.getProperty("os.name"));

    private final List<SocketChannel> sockets = new ArrayList<>();

    int reserve() {
        try {
            SocketChannel socket = SocketChannel.open();
            sockets.add(socket);
            socket.bind(new InetSocketAddress("127.0.0.1", 0));
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, SHARED);
            return ((InetSocketAddress) socket.getLocalAddress()).getPort();
        } catch (IOException e) {
            throw new EmbeddedEtcdException("cannot bind a loopback port: " + e.getMessage(), e);
        }
    }

    void beforeListening() {
        if (!SHARED) {
            close();
        }
    }

    @Override
    public void close() {
        try {
            for (SocketChannel socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
