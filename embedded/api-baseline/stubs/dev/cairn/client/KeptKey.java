package dev.cairn.client;

import java.util.concurrent.CompletableFuture;

public interface KeptKey extends AutoCloseable {
    CompletableFuture<Void> ended();
    void close();
    default void update(String value) { throw new Error(); }
    void update(byte[] value);
}
