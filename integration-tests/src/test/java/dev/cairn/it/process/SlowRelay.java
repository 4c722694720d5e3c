package dev.cairn.it.process;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Forwards connections to a port on the loopback address, and delays what the server sends. Thread-safe. */
public final class SlowRelay implements AutoCloseable {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ServerSocket listener;

    /** @param delay bytes arrive later by this time at least, and by twice this time at most */
    public SlowRelay(int port, int serverPort, Duration delay) throws IOException {
        listener = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                threads.submit(() -> {
                    try (client;
                            Socket server = new Socket(listener.getInetAddress(), serverPort)) {
                        threads.submit(() -> client.getInputStream().transferTo(server.getOutputStream()));
                        copyLate(server, client, delay);
                    }
                    return null;
                });
            }
        });
    }

    private static void copyLate(Socket from, Socket to, Duration delay) throws IOException, InterruptedException {
        byte[] buffer = new byte[1 << 16];
        for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
            Thread.sleep(delay.toMillis());
            to.getOutputStream().write(buffer, 0, length);
        }
    }

    /** Open connections end when their server closes them. */
    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
