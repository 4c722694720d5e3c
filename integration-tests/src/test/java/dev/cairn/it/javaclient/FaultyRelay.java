package dev.cairn.it.javaclient;

import dev.cairn.testing.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Passes TCP connections on to a port of the loopback address, and cuts, freezes or delays them. Thread-safe. */
final class FaultyRelay implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(Ports.next(), 128, InetAddress.getLoopbackAddress());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytesUntilCut = new AtomicLong(Long.MAX_VALUE);
    private final AtomicInteger accepted = new AtomicInteger();
    private volatile int serverPort;
    private volatile boolean refusing;
    private volatile long delayMillis;
    private volatile CountDownLatch thaw = new CountDownLatch(0);

    FaultyRelay(int serverPort) throws IOException {
        this.serverPort = serverPort;
        start(this::accept);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "relay");
        thread.setDaemon(true);
        thread.start();
    }

    String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /** The number of connections so far. */
    int accepted() {
        return accepted.get();
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                connect(listener.accept());
            } catch (IOException e) {
                // The relay is closed, or the server is down.
            }
        }
    }

    private void connect(Socket client) throws IOException {
        accepted.incrementAndGet();
        Socket server = new Socket();
        try {
            // A cut from now on closes both.
            sockets.addAll(List.of(client, server));
            if (refusing) {
                throw new IOException("refused");
            }
            server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort));
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
        } catch (IOException e) {
            List.of(client, server).forEach(this::drop);
            throw e;
        }
        start(() -> copy(client, server, false));
        start(() -> copy(server, client, true));
    }

    private void copy(Socket from, Socket to, boolean toClient) {
        byte[] buffer = new byte[8192];
        try {
            for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
                thaw.await();
                Thread.sleep(delayMillis);
                if (toClient && bytesUntilCut.addAndGet(-count) < 0) {
                    bytesUntilCut.set(Long.MAX_VALUE);
                    break;
                }
                to.getOutputStream().write(buffer, 0, count);
            }
        } catch (IOException | InterruptedException e) {
            // The connection is cut.
        }
        drop(from);
        drop(to);
    }

    private void drop(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ends the present connections. */
    void cut() {
        sockets.forEach(this::drop);
    }

    /** Ends the connection that would take the responses beyond this many further bytes. */
    void cutAfter(long bytes) {
        bytesUntilCut.set(bytes);
    }

    /** Ends the present connections and all new ones. */
    void refuse() {
        refusing = true;
        cut();
    }

    /** Holds all bytes back, and keeps the connections. */
    void freeze() {
        if (thaw.getCount() == 0) {
            thaw = new CountDownLatch(1);
        }
    }

    void delay(long millis) {
        delayMillis = millis;
    }

    /** Leads the connections to another server from now on. */
    void redirect(int port) {
        serverPort = port;
        cut();
    }

    /** Ends a refusal, a freeze and a delay. */
    void heal() {
        refusing = false;
        delayMillis = 0;
        thaw.countDown();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        heal();
        cut();
    }
}
