package dev.cairn.client;

import java.util.concurrent.CompletableFuture;

public interface KeptKey extends AutoCloseable {
    CompletableFuture<Void> ended();
    void close();
}
