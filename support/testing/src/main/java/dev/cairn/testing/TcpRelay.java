package dev.cairn.testing;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Passes TCP connections on to a port of the loopback address, with the faults of a network: it can cut, refuse,
 * freeze, discard, delay and throttle them. Thread-safe; each connection has two threads.
 */
public final class TcpRelay implements Closeable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int CHUNK_BYTES = 8 << 10;
    /** With small receive buffers, the queue of a throttled connection forms at the sender, as on a real link. */
    private static final int THROTTLED_BUFFER_BYTES = 64 << 10;

    private static final int RECORDED_BYTES_MAX = 16 << 20;
    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ServerSocket listener;
    /** Makes the check for a refusal and the registration of a connection one step. */
    private final Object admission = new Object();

    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final AtomicInteger accepted = new AtomicInteger();
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
    private final Direction requests = new Direction();
    private final Direction responses = new Direction();
    private volatile int serverPort;
    private volatile int bytesPerSecond;
    private volatile boolean refusing;
    private volatile boolean discarding;
    private volatile boolean recording;
    private volatile CountDownLatch thaw = new CountDownLatch(0);

    /** The state that all connections share for one direction. */
    private static final class Direction {
        final AtomicLong bytesUntilCut = new AtomicLong(Long.MAX_VALUE);
        /** The time at which a throttled link has transmitted all earlier bytes. */
        final AtomicLong idleAtNanos = new AtomicLong(System.nanoTime());

        volatile Duration delay = Duration.ZERO;
    }

    /** Listens on a free port. */
    public TcpRelay(int serverPort) throws IOException {
        this(Ports.next(), serverPort);
    }

    public TcpRelay(int port, int serverPort) throws IOException {
        this.serverPort = serverPort;
        listener = new ServerSocket(port, 128, LOOPBACK);
        start(this::accept);
    }

    public int port() {
        return listener.getLocalPort();
    }

    public String url() {
        return "http://127.0.0.1:" + port();
    }

    /** The number of connections so far. */
    public int accepted() {
        return accepted.get();
    }

    /** Ends the present connections. */
    public void cut() {
        synchronized (admission) {
            sockets.forEach(this::drop);
        }
    }

    /** Ends the connection that would take the responses beyond this many further bytes. */
    public void cutAfter(long bytes) {
        responses.bytesUntilCut.set(bytes);
    }

    /** Ends the present connections and all new ones. */
    public void refuse() {
        refusing = true;
        cut();
    }

    /** Holds all bytes back, and keeps the connections. */
    public void freeze() {
        if (thaw.getCount() == 0) {
            thaw = new CountDownLatch(1);
        }
    }

    /** Loses all bytes, and keeps the connections. */
    public void discard() {
        discarding = true;
    }

    /** Waits this long before it passes on each chunk of up to 8 KiB, in both directions. */
    public void delay(Duration delay) {
        requests.delay = delay;
        responses.delay = delay;
    }

    /** Like {@link #delay}, only for what the server sends. */
    public void delayResponses(Duration delay) {
        responses.delay = delay;
    }

    /** Limits the rate of each direction, for all connections together. Must precede the first connection. */
    public void limitRate(int bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Leads the connections to another server from now on. */
    public void redirect(int port) {
        serverPort = port;
        cut();
    }

    /** Ends a refusal, a freeze, a delay and a loss. Connections that may have lost bytes are cut. */
    public void heal() {
        if (refusing) {
            awaitRefusals();
        }
        synchronized (admission) {
            if (discarding) {
                cut();
            }
            refusing = false;
            discarding = false;
        }
        delay(Duration.ZERO);
        thaw.countDown();
    }

    /** Keeps the next 16 MiB of both directions for {@link #recorded}. */
    public void record() {
        recording = true;
    }

    /** The recorded bytes, one character for each. */
    public String recorded() {
        return recorded.toString(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        refuse();
        thaw.countDown();
    }

    /**
     * Waits until all connections that the kernel has accepted during a refusal are ended. They are accepted in order,
     * so it is enough to wait for a new one.
     */
    private void awaitRefusals() {
        try (Socket last = new Socket(LOOPBACK, port())) {
            if (last.getInputStream().read() >= 0) {
                throw new IllegalStateException("a refused connection has got a response");
            }
        } catch (SocketException e) {
            // A reset is a refusal too.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                connect(listener.accept());
            } catch (IOException e) {
                // The relay is closed or refuses, or the server is down. The client sees its connection end.
            }
        }
    }

    private void connect(Socket client) throws IOException {
        accepted.incrementAndGet();
        Socket server = new Socket();
        try {
            synchronized (admission) {
                if (refusing) {
                    throw new IOException("refused");
                }
                register(client);
                register(server);
            }
            server.connect(new InetSocketAddress(LOOPBACK, serverPort));
        } catch (IOException e) {
            drop(client);
            drop(server);
            throw e;
        }
        start(() -> copy(client, server, requests));
        start(() -> copy(server, client, responses));
    }

    private void register(Socket socket) throws IOException {
        sockets.add(socket);
        socket.setTcpNoDelay(true);
        if (bytesPerSecond > 0) {
            socket.setReceiveBufferSize(THROTTLED_BUFFER_BYTES);
        }
    }

    private void copy(Socket from, Socket to, Direction direction) {
        byte[] chunk = new byte[CHUNK_BYTES];
        try {
            for (int count; (count = from.getInputStream().read(chunk)) >= 0; ) {
                thaw.await();
                TimeUnit.NANOSECONDS.sleep(direction.delay.toNanos() + throttleNanos(direction, count));
                if (direction.bytesUntilCut.addAndGet(-count) < 0) {
                    direction.bytesUntilCut.set(Long.MAX_VALUE);
                    break;
                }
                if (recording && recorded.size() < RECORDED_BYTES_MAX) {
                    recorded.write(chunk, 0, count);
                }
                if (!discarding) {
                    to.getOutputStream().write(chunk, 0, count);
                }
            }
        } catch (IOException | InterruptedException e) {
            // The connection is cut, or one side has closed it.
        }
        drop(from);
        drop(to);
    }

    /** The wait for a chunk. A link saves up to a second of unused time, which makes up for late wake-ups. */
    private long throttleNanos(Direction direction, int bytes) {
        int rate = bytesPerSecond;
        if (rate == 0) {
            return 0;
        }
        long now = System.nanoTime();
        long idleAt = direction.idleAtNanos.updateAndGet(
                before -> now + Math.max(before - now, -SECOND_NANOS) + bytes * SECOND_NANOS / rate);
        return Math.max(0, idleAt - now);
    }

    private void drop(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "relay");
        thread.setDaemon(true);
        thread.start();
    }
}
