package dev.cairn.it.cluster;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Relays the connections to a port on loopback, and records the first MiBs of both directions. Thread-safe. */
final class RecordingRelay implements AutoCloseable {
    private static final int RECORDED_BYTES_MAX = 16 << 20;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
    private final ServerSocket listener;

    RecordingRelay(int port, int serverPort) throws IOException {
        listener = new ServerSocket(port, 0, InetAddress.getLoopbackAddress());
        threads.execute(() -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    threads.execute(() -> relay(client, serverPort));
                }
            } catch (IOException e) {
                // The relay was closed.
            }
        });
    }

    private void relay(Socket client, int serverPort) {
        try (client;
                Socket server = new Socket(listener.getInetAddress(), serverPort)) {
            threads.execute(() -> copy(client, server));
            copy(server, client);
        } catch (IOException e) {
            // The server does not listen yet, and its client sees the connection end.
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[1 << 16];
        try (to) {
            for (int length; (length = from.getInputStream().read(buffer)) >= 0; ) {
                if (recorded.size() < RECORDED_BYTES_MAX) {
                    recorded.write(buffer, 0, length);
                }
                to.getOutputStream().write(buffer, 0, length);
            }
        } catch (IOException e) {
            // One side has closed the connection.
        }
    }

    String recorded() {
        return recorded.toString(StandardCharsets.ISO_8859_1);
    }

    /** Open connections end when their server closes them. */
    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
