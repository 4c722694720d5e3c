package dev.cairn.it.heavy;

import com.google.common.util.concurrent.RateLimiter;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Forwards connections to a port on the loopback address, at a limited rate in each direction. Thread-safe. */
final class LimitedLink implements Closeable {

    /** With small receive buffers, the queue forms at the sender, as it does on a real link. */
    private static final int BUFFER_BYTES = 64 << 10;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ServerSocket listener = new ServerSocket();

    LimitedLink(int serverPort, int bytesPerSecond) throws IOException {
        RateLimiter upstream = RateLimiter.create(bytesPerSecond);
        RateLimiter downstream = RateLimiter.create(bytesPerSecond);
        listener.setReceiveBufferSize(BUFFER_BYTES);
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                threads.submit(() -> {
                    try (client;
                            Socket server = new Socket()) {
                        server.setReceiveBufferSize(BUFFER_BYTES);
                        server.connect(new InetSocketAddress(listener.getInetAddress(), serverPort));
                        threads.execute(() -> copy(client, server, upstream));
                        copy(server, client, downstream);
                    }
                    return null;
                });
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    private static void copy(Socket from, Socket to, RateLimiter rate) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (to) {
            to.setTcpNoDelay(true);
            for (int length; (length = from.getInputStream().read(buffer)) > 0; ) {
                rate.acquire(length);
                to.getOutputStream().write(buffer, 0, length);
            }
        } catch (IOException e) {
            // One side has closed its connection, and the other side now sees that.
        }
    }

    /** Open connections end when one of their sides closes them. */
    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
