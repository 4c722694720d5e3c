package dev.cairn.client;

import java.util.concurrent.CompletableFuture;

/** A lease that the client renews. Its keys are deleted when it is closed or lost. Thread-safe. */
public interface Lease extends AutoCloseable {
    /** Returns the ID of the lease, which {@code etcdctl} shows in hexadecimal. */
    long id();

    /**
     * Returns whether the lease lives, judged by the clock and the last renewal. Unless somebody revokes the lease, the
     * result turns false before the cluster lets the lease expire. It then stays false.
     */
    boolean isAlive();

    /** Returns a new future that completes when the lease is lost. It is cancelled by {@link #close}. */
    CompletableFuture<Void> lost();

    /**
     * Revokes the lease, and waits for the revocation within the timeout. After that, the revocation goes on in the
     * background. Idempotent.
     */
    @Override
    void close();
}
