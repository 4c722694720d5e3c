package dev.cairn.client;

import java.util.concurrent.CompletableFuture;

public interface Lease extends AutoCloseable {
    long id();
    boolean isAlive();
    CompletableFuture<Void> lost();
    void close();
}
