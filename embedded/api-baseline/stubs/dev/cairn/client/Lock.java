package dev.cairn.client;

import java.util.concurrent.CompletableFuture;

public interface Lock extends AutoCloseable {
    String key();
    long fencingToken();
    default Compare held() { throw new Error(); }
    boolean isHeld();
    CompletableFuture<Void> lost();
    void close();
}
