package dev.cairn.telemetry.systemd;

import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.unix.Socket;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Sends datagrams to a Unix domain socket. The JDK only supports streams on such sockets, so this uses Netty's native
 * library. Where that is not available, creating an instance fails with an {@link IOException}. Thread-safe.
 */
final class UnixDatagrams implements AutoCloseable {
    private final Socket socket;
    private final String name;
    private final byte[] path;

    /** @param path the receiver's socket; a leading at sign stands for an abstract name outside the file system */
    UnixDatagrams(String path) throws IOException {
        if (!Epoll.isAvailable()) {
            throw new IOException("unix datagram sockets are not supported on this platform");
        }
        this.name = path;
        this.path = path.getBytes(StandardCharsets.UTF_8);
        if (path.startsWith("@")) {
            this.path[0] = 0;
        }
        this.socket = Socket.newSocketDomainDgram();
    }

    /** @throws IOException when there is no receiver, or the message is too large for it */
    void send(byte[] message) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocateDirect(message.length);
        buffer.put(message);
        int sent;
        try {
            sent = socket.sendToDomainSocket(buffer, 0, message.length, path);
        } catch (FileNotFoundException e) {
            // Netty reports no more than this.
            throw new IOException("dial unixgram " + name + ": connect: no such file or directory", e);
        }
        if (sent != message.length) {
            throw new IOException("receive buffer of the socket is full");
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
