package dev.cairn.client;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/** A key that the client keeps in the store while it runs; see {@link EtcdClient#keep}. Thread-safe. */
public interface KeptKey extends AutoCloseable {
    /**
     * Returns a future that completes when the key or its member is closed. While the cluster refuses the key, the
     * client keeps trying. The future fails only if the key has become too large, or a member in this JVM fails or
     * demands a user that is not set.
     */
    CompletableFuture<Void> ended();

    /** Gives the key a new value like {@link #update(byte[])}, with the text in UTF-8. */
    default void update(String value) {
        update(value.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Gives the key a new value, which it also has when it returns after a loss. This overwrites what somebody else has
     * written, and needs the permission to read the key. The method returns when the store has this value or that of a
     * later call. A delayed write of an earlier value cannot replace it.
     *
     * @throws EtcdException after {@code TOO_LARGE}, {@code CLOSED} and {@code UNAVAILABLE}, the value is dropped.
     *     After any other reason, such as {@code OUTCOME_UNKNOWN} for a timeout, the client keeps trying to write it
     */
    void update(byte[] value);

    /**
     * Deletes the key, and waits for the deletion within the timeout. After that, the deletion goes on in the
     * background. Idempotent.
     */
    @Override
    void close();
}
