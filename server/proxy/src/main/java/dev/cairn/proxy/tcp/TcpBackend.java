package dev.cairn.proxy.tcp;

import dev.cairn.gotext.GoText;
import java.util.concurrent.atomic.AtomicBoolean;

/** A target for connections. Thread-safe: only its active state changes. */
public final class TcpBackend {
    private final String host;
    private final int port;
    private final int priority;
    private final int weight;
    private final AtomicBoolean active = new AtomicBoolean(true);

    /**
     * @param priority the backends with the lowest number are used while one of them is active
     * @param weight the share of connections among backends of the same priority; 0 for round-robin
     */
    public TcpBackend(String host, int port, int priority, int weight) {
        this.host = host;
        this.port = port;
        this.priority = priority;
        this.weight = weight;
    }

    public String host() {
        return host;
    }

    public int port() {
        return port;
    }

    int priority() {
        return priority;
    }

    int weight() {
        return weight;
    }

    boolean isActive() {
        return active.get();
    }

    /** Returns whether the state has changed. */
    boolean setActive(boolean now) {
        return active.getAndSet(now) != now;
    }

    /** Host and port as shown in log lines. */
    @Override
    public String toString() {
        return GoText.joinHostPort(host, port);
    }
}
