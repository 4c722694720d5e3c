package dev.cairn.client;

import java.util.concurrent.CompletableFuture;

/**
 * A lock that was acquired. Thread-safe; any thread may close it.
 *
 * <p>A holder can lose the lock at any time, for example during a long pause of its JVM, and a check is outdated as
 * soon as it returns. So guard writes to etcd with {@link #held}, and writes elsewhere with the {@link #fencingToken}.
 */
public interface Lock extends AutoCloseable {
    /** Returns the key that stands for this holder. Do not write it: without its lease, it would outlive a crash. */
    String key();

    /**
     * Returns a number that is greater for each later holder of the lock. A resource refuses tokens below the highest
     * seen.
     */
    long fencingToken();

    /** Returns a condition that holds exactly as long as this holder has the lock. */
    default Compare held() {
        return new Compare.OfField(key(), Compare.Field.CREATE_REVISION, Compare.Relation.EQUAL, fencingToken());
    }

    /**
     * Returns false once the lock's lease is {@linkplain Lease#isAlive not alive}, or the client has seen the deletion
     * of the lock's key.
     */
    boolean isHeld();

    /** Returns a new future that completes when the lock is lost. It is cancelled by {@link #close}. */
    CompletableFuture<Void> lost();

    /**
     * Releases the lock, and waits for the release within the timeout. After that, the release goes on in the
     * background. Idempotent.
     */
    @Override
    void close();
}
