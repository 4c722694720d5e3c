package dev.cairn.testing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Ports for servers whose address a test must know beforehand, and for addresses at which nobody listens. Thread-safe.
 *
 * <p>The ports are below the range that the kernel uses for outgoing connections and for sockets bound to port 0. A
 * port in that range could be taken by another process while the server starts, or while it is stopped between two
 * runs.
 *
 * <p>JVMs that run tests at the same time get different ports: each claims a block with a lock on a file, which the
 * kernel releases when the JVM ends. The ports of a block are used in turn, so a port that a server has released is not
 * used again soon.
 */
public final class Ports {
    private static final int FIRST = 10_000;
    private static final int BLOCK = 500;

    /** The blocks end at port 20,000, where etcd's own acceptance tests start. */
    private static final int BLOCKS = 20;

    @GuardedBy("Ports.class")
    private static @Nullable FileLock claim;

    @GuardedBy("Ports.class")
    private static int first;

    @GuardedBy("Ports.class")
    private static int given;

    private Ports() {}

    /**
     * Returns a port that is not in use.
     *
     * @throws IllegalStateException when all blocks are claimed, or all ports of the claimed block are in use
     */
    public static synchronized int next() {
        if (claim == null) {
            claim = claim();
        }
        for (int tried = 0; tried < BLOCK; tried++) {
            int port = first + given++ % BLOCK;
            if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("all ports from " + first + " to " + (first + BLOCK - 1) + " are in use");
    }

    @GuardedBy("Ports.class")
    private static FileLock claim() {
        for (int block = 0; block < BLOCKS; block++) {
            FileLock lock =
                    tryLock(Path.of(System.getProperty("java.io.tmpdir"), "cairn-test-ports-" + block + ".lock"));
            if (lock != null) {
                first = FIRST + block * BLOCK;
                return lock;
            }
        }
        throw new IllegalStateException("all port ranges are in use by " + BLOCKS + " other JVMs");
    }

    private static @Nullable FileLock tryLock(Path file) {
        try {
            FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            try {
                FileLock lock = channel.tryLock();
                if (lock == null) {
                    channel.close();
                }
                return lock;
            } catch (OverlappingFileLockException e) {
                // Another class loader of this JVM holds the lock.
                channel.close();
                return null;
            }
        } catch (IOException e) {
            // The file belongs to another user.
            return null;
        }
    }

    /**
     * Whether a server could listen on this port now, on all addresses of this machine. The probe does not listen
     * itself. A process that another thread starts has a copy of it for a moment, which would keep the server out.
     */
    private static boolean isFree(int port) {
        try (Socket probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(port));
            return true;
        } catch (BindException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
