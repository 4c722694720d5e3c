package dev.cairn.client;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A candidate that campaigns again whenever it has lost the lead; see {@link EtcdClient#elect}. Thread-safe. */
public interface Candidacy extends AutoCloseable {
    /** Returns the leadership while this candidate {@linkplain Lock#isHeld holds} it. Does not block. */
    Optional<Leadership> leadership();

    /**
     * Returns a future that completes when the candidacy or its member is closed and the last callback has returned.
     * While the cluster refuses the candidate, the client keeps trying. This fails only if the value is too large, or a
     * member in this JVM fails or demands a user that is not set.
     */
    CompletableFuture<Void> ended();

    /**
     * Leaves the election. A leader keeps the lead until its callbacks have returned, but no longer than the client's
     * timeout. This method waits for the end of the lead, unless one of the callbacks calls it. Idempotent.
     */
    @Override
    void close();
}
