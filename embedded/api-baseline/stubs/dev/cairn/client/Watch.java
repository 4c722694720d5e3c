package dev.cairn.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.time.Duration;
import java.util.Optional;

public interface Watch<T> extends AutoCloseable {
    T take() throws InterruptedException;
    Optional<T> poll(Duration wait) throws InterruptedException;
    Watch<T> forEach(Consumer<? super T> listener);
    CompletableFuture<Void> ended();
    void close();
}
