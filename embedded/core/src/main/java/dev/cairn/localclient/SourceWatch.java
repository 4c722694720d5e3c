package dev.cairn.localclient;

import dev.cairn.client.Watch;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hands the items of a source to the application. It keeps one item ready. Thread-safe. */
final class SourceWatch<T> implements Watch<T> {
    private static final Logger LOG = LoggerFactory.getLogger(SourceWatch.class);

    private final Connection connection;
    private final ItemSource<T> source;
    private final Runnable atEnd = this::close;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicBoolean listening = new AtomicBoolean();

    /** The next item. Whoever replaces it owns it. A failure stays. */
    private final AtomicReference<CompletableFuture<T>> upcoming = new AtomicReference<>(new CompletableFuture<>());

    private volatile boolean closed;

    SourceWatch(Connection connection, ItemSource<T> source) {
        this.connection = connection;
        this.source = source;
        fetch(upcoming());
        connection.atEnd(atEnd);
    }

    private CompletableFuture<T> upcoming() {
        return Objects.requireNonNull(upcoming.get());
    }

    private void fetch(CompletableFuture<T> into) {
        connection.execute(() -> source.next().whenComplete((item, failure) -> {
            if (failure == null) {
                into.complete(item);
            } else {
                into.completeExceptionally(failure);
            }
        }));
    }

    private boolean claim(CompletableFuture<T> item) {
        if (closed) {
            throw ItemSource.closedError();
        }
        CompletableFuture<T> following = new CompletableFuture<>();
        boolean claimed = upcoming.compareAndSet(item, following);
        if (claimed) {
            fetch(following);
        }
        return claimed;
    }

    @Override
    public T take() throws InterruptedException {
        return poll(ChronoUnit.FOREVER.getDuration()).orElseThrow();
    }

    @Override
    public Optional<T> poll(Duration wait) throws InterruptedException {
        long deadline = System.nanoTime() + Caller.nanosOf(wait);
        try {
            while (true) {
                CompletableFuture<T> next = upcoming();
                T item = next.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (claim(next)) {
                    return Optional.of(item);
                }
            }
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (ExecutionException e) {
            throw Errors.rethrown(e);
        }
    }

    @Override
    public Watch<T> forEach(Consumer<? super T> listener) {
        if (!listening.compareAndSet(false, true)) {
            throw new IllegalStateException("this watch has a listener already");
        }
        passNext(listener);
        return this;
    }

    private void passNext(Consumer<? super T> listener) {
        CompletableFuture<T> next = upcoming();
        next.whenComplete((item, failure) -> connection.notifyListener(() -> {
            try {
                if (failure != null) {
                    throw Errors.of(failure);
                }
                if (claim(next)) {
                    listener.accept(item);
                }
                passNext(listener);
            } catch (RuntimeException | Error e) {
                if (!closed && !connection.isClosed()) {
                    // Few applications look at the future.
                    LOG.warn("watch has ended: {}", e.toString(), e);
                    ended.completeExceptionally(e);
                }
                close();
            }
        }));
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        connection.forget(atEnd);
        connection.execute(source::close);
        connection.notifyListener(() -> ended.complete(null));
    }
}
