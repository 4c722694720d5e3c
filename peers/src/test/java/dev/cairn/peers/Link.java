package dev.cairn.peers;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A proxy to a port that simulates network failures: it can close all connections, or drop all data without closing
 * them. Thread-safe.
 */
final class Link implements AutoCloseable {
    private final ServerSocket listening;
    private final int port;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile boolean cut;
    private volatile boolean silent;

    Link(int port) {
        this.port = port;
        try {
            listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + listening.getLocalPort();
    }

    /** Closes all connections and refuses new ones. */
    synchronized void cut() throws IOException {
        cut = true;
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    /** Keeps connections open but drops all data. */
    void silence() {
        silent = true;
    }

    /** Ends the failure. Dropped data stays lost. */
    void mend() throws IOException {
        if (cut) {
            awaitRefusals();
        }
        synchronized (this) {
            for (Socket socket : sockets) {
                socket.close();
            }
            silent = false;
            cut = false;
        }
    }

    /**
     * Waits until all connections that the kernel accepted during the cut are refused. They are accepted in order, so
     * it is enough to wait for a new one.
     */
    private void awaitRefusals() throws IOException {
        try (Socket last = new Socket(InetAddress.getLoopbackAddress(), listening.getLocalPort())) {
            if (last.getInputStream().read() >= 0) {
                throw new IllegalStateException("somebody has answered through a cut link");
            }
        } catch (SocketException e) {
            // Connection reset, which means refused.
            return;
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        cut();
    }

    private void accept() {
        try {
            while (true) {
                connect(listening.accept());
            }
        } catch (IOException e) {
            // Closed.
            return;
        }
    }

    /** Synchronized, so that no cut can happen between the check and the registration of the sockets. */
    private synchronized void connect(Socket client) throws IOException {
        if (cut) {
            client.close();
            return;
        }
        Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(client);
        sockets.add(server);
        start(() -> pump(client, server));
        start(() -> pump(server, client));
    }

    private void pump(Socket from, Socket to) {
        byte[] block = new byte[1 << 16];
        try (from;
                to) {
            InputStream in = from.getInputStream();
            for (int count = in.read(block); count >= 0; count = in.read(block)) {
                if (!silent) {
                    to.getOutputStream().write(block, 0, count);
                }
            }
        } catch (SocketException e) {
            // Closed by a cut.
            return;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            sockets.remove(from);
            sockets.remove(to);
        }
    }

    private static void start(Runnable work) {
        Thread thread = new Thread(work, "link");
        thread.setDaemon(true);
        thread.start();
    }
}
