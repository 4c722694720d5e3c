package dev.cairn.http2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The open connections of a port, and the queues of their turns. Thread-safe. */
final class OpenConnections {
    private final Map<EventLoop, ConnectionWakeups> wakeups = new ConcurrentHashMap<>();

    /** The life cycle of each connection, with the turns through which other threads reach it. */
    @GuardedBy("this")
    private final Map<Lifecycle, Turns> connections = new HashMap<>();

    @GuardedBy("this")
    private boolean draining;

    /** Returns the queue that the connections of this event loop share. */
    ConnectionWakeups wakeups(EventLoop loop) {
        return wakeups.computeIfAbsent(loop, ConnectionWakeups::new);
    }

    /** Returns false if new connections are not accepted. */
    synchronized boolean add(Lifecycle connection, Turns turns) {
        if (!draining) {
            connections.put(connection, turns);
        }
        return !draining;
    }

    synchronized void remove(Lifecycle connection) {
        if (connections.remove(connection) != null && connections.isEmpty()) {
            notifyAll();
        }
    }

    /** Accepts no more connections, and runs the step for each open one on its event loop. */
    void shutDown(Consumer<Lifecycle> step) {
        stopAccepting().forEach((connection, turns) -> turns.onLoop(() -> step.accept(connection)));
    }

    private synchronized Map<Lifecycle, Turns> stopAccepting() {
        draining = true;
        return new HashMap<>(connections);
    }

    synchronized boolean awaitNone(long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        while (!connections.isEmpty()) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }
}
