package dev.cairn.junit5;

import dev.cairn.embedded.EmbeddedEtcd;
import dev.cairn.embedded.EtcdMember;
import java.net.URI;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The cluster of an {@link EtcdClusterExtension}, with the methods of jetcd's class of this name. Thread-safe. */
public final class EtcdCluster extends EmbeddedEtcd {
    private static final Deque<EtcdCluster> OPEN = new ConcurrentLinkedDeque<>();

    private final String name;

    EtcdCluster(EmbeddedEtcd.Builder settings, String name) {
        super(settings);
        this.name = name;
        OPEN.addFirst(this);
    }

    /** The newest open cluster of this name. */
    static Optional<EtcdCluster> named(String name) {
        return OPEN.stream().filter(cluster -> cluster.name.equals(name)).findFirst();
    }

    /**
     * Makes jetcd's {@code cluster().start()} start the stopped members again. It has to be static, like the method of
     * {@link EmbeddedEtcd} that it hides, so it looks for the cluster that has stopped members. New tests call
     * {@link #heal}.
     *
     * @throws IllegalStateException if several clusters have stopped members, or none is open
     */
    public static EtcdCluster start() {
        List<EtcdCluster> stopped = OPEN.stream()
                .filter(cluster -> !cluster.members().stream().allMatch(EtcdMember::isRunning))
                .toList();
        if (stopped.size() > 1) {
            throw new IllegalStateException("start() cannot tell which of these is meant; call heal(): " + stopped);
        }
        stopped.forEach(EtcdCluster::heal);
        return Stream.concat(stopped.stream(), OPEN.stream())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no cluster is open; close() is final, unlike stop()"));
    }

    /** Kills all members. They keep their data and their ports. */
    public void stop() {
        members().forEach(EtcdMember::kill);
    }

    /** Kills all members, and starts them again after the delay. */
    public void restart(long delay, TimeUnit unit) throws InterruptedException {
        stop();
        unit.sleep(delay);
        heal();
    }

    /** The name in targets of the form {@code cluster://NAME}. */
    public String clusterName() {
        return name;
    }

    /** See {@link #clientUris}. */
    public List<URI> clientEndpoints() {
        return clientUris();
    }

    /** See {@link EtcdMember#peerUri}. */
    public List<URI> peerEndpoints() {
        return members().stream().map(EtcdMember::peerUri).toList();
    }

    @Override
    public void close() {
        OPEN.remove(this);
        super.close();
    }
}
