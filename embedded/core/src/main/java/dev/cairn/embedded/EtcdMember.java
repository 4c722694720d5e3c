package dev.cairn.embedded;

import dev.cairn.client.EtcdClient;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.config.ServerConfig;
import dev.cairn.server.EtcdServer;
import dev.cairn.storage.recovery.DiskStorage;
import dev.cairn.storage.recovery.Storage;
import dev.cairn.transport.tls.ClientTls;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A member of an {@link EmbeddedEtcd}. It keeps its addresses and its data through restarts. Thread-safe. */
public final class EtcdMember {
    private final LocalCluster cluster;
    private final int index;
    private final ServerConfig config;
    private final Storage storage;
    private final Random random;
    private final Connection connection;
    private final ReservedPorts ports = new ReservedPorts();
    private final MemberMetrics metrics = new MemberMetrics(Runnable::run);

    /** The latest run. Written under the cluster's lock. */
    private volatile @Nullable MemberRun run;

    EtcdMember(LocalCluster cluster, BuilderSettings settings, int index, long seed) {
        this.cluster = cluster;
        this.index = index;
        this.random = new Random(seed);
        try {
            this.config = settings.config(index, ports::reserve);
        } catch (RuntimeException e) {
            ports.close();
            throw e;
        }
        this.storage =
                settings.dataDirectory() == null ? new MemoryStorage(config.heapBytes()) : new DiskStorage(config);
        this.connection = new Connection(this::port, false, config.heapBytes(), System::nanoTime, failure -> {});
    }

    /** The name in etcd's list of members. */
    public String name() {
        return config.name();
    }

    /** The ID in etcd's list of members and in response headers. */
    public long id() {
        return server().cluster().identity().memberId();
    }

    /** The address for clients. */
    public URI clientUri() {
        return URI.create(config.advertiseClientUrls().getFirst().text());
    }

    /** The peer URL in etcd's list of members. Unless an option sets it, only members of this cluster resolve it. */
    public URI peerUri() {
        return URI.create(config.initialAdvertisePeerUrls().getFirst().text());
    }

    /**
     * The certificate that the option {@code auto-tls} has created, in PEM format, for clients to trust.
     *
     * @throws IllegalStateException if there is none
     */
    public String selfSignedCertificate() {
        try {
            return Files.readString(ClientTls.selfSigned(config).certificateFile());
        } catch (IOException e) {
            throw new IllegalStateException(name() + " has no self-signed certificate; set the option auto-tls", e);
        }
    }

    /** Whether the member runs. A paused member does. */
    public boolean isRunning() {
        return run != null && latestRun().isRunning();
    }

    /** Whether the member runs and takes itself for the leader. Does not block. */
    public boolean isLeader() {
        return latestRun().isLeader();
    }

    /** A client in this JVM that uses only this member. It waits through the member's restarts. */
    public EtcdClient client() {
        return new BlockingClient(connection);
    }

    /** Why the member has stopped by itself, for example after a failed write to its disk. */
    public Optional<Throwable> failure() {
        return latestRun().failure();
    }

    /**
     * Ends the member as {@code kill -9} ends a process: calls in flight get no response, and leadership is not handed
     * over. Acknowledged writes are kept. No effect if the member does not run.
     */
    public void kill() {
        cluster.run(() -> latestRun().end(false));
    }

    /** Ends the member as SIGTERM does: hands leadership over, and gives calls in flight a second to finish. */
    public void stop() {
        cluster.run(() -> latestRun().end(true));
    }

    /**
     * Starts the member again, after {@linkplain #kill killing} it if it runs. If it can reach a leader, this returns
     * when it serves clients and is up to date. Otherwise it serves them once it has reached one.
     */
    public void restart() {
        cluster.run(() -> {
            start();
            cluster.settle();
        });
    }

    /**
     * Freezes the member as SIGSTOP or a long garbage collection does: connections stay open, but nothing is answered.
     * No effect if the member does not run.
     */
    public void pause() {
        cluster.run(() -> latestRun().pause());
    }

    /**
     * Closes the connections of all clients and refuses new ones, until {@link EmbeddedEtcd#heal} or a restart. The
     * member stays in its cluster, and leases expire.
     */
    public void cutClients() {
        cluster.run(() -> latestRun().cutClients());
    }

    /** Ends a {@link #pause}. The member may still take itself for the leader when this returns. */
    public void resume() {
        cluster.run(() -> latestRun().resume());
    }

    /**
     * Passes each time series of this member to the listener once: existing ones now, others on the member's threads
     * when they come into use. The listener must not block.
     */
    public void addMetricListener(Consumer<? super Metric> listener) {
        metrics.addListener(listener);
    }

    /** Removes a listener. It is not called after this returns. */
    public void removeMetricListener(Consumer<? super Metric> listener) {
        metrics.removeListener(listener);
    }

    @Override
    public String toString() {
        return name();
    }

    int index() {
        return index;
    }

    ServerConfig config() {
        return config;
    }

    MemberRun latestRun() {
        return Objects.requireNonNull(run);
    }

    Connection connection() {
        return connection;
    }

    Optional<Endpoint> port() {
        return Optional.ofNullable(run).flatMap(MemberRun::port);
    }

    EtcdServer server() {
        return latestRun().server();
    }

    boolean isRemoved() {
        return run != null && server().removed().isDone();
    }

    /** Whether the member takes part in the cluster. */
    boolean isActive() {
        return isRunning() && !latestRun().isPaused() && !isRemoved();
    }

    void start() {
        if (run != null) {
            latestRun().end(false);
        }
        ports.beforeListening();
        var host = new MemberRun.Host(
                storage,
                cluster.routesOf(this),
                cluster.clock()::skippedNanos,
                random,
                List.of(cluster.callFaults()),
                () -> {});
        run = new MemberRun(config, host, metrics::newRun);
    }

    void close(boolean gracefully) {
        try (ports) {
            if (run != null) {
                latestRun().end(gracefully);
            }
        }
    }
}
