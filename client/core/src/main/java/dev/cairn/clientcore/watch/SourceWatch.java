package dev.cairn.clientcore.watch;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.BackgroundActivity;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.TimedOperation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Hands the items of a source to the application. It keeps one item ready. The methods of {@link Watch} are for any
 * thread; the state is confined to the client thread.
 */
public final class SourceWatch<T> extends BackgroundActivity implements Watch<T> {
    private final ClientContext caller;
    private final ItemSource<T> source;
    private final AtomicBoolean listening = new AtomicBoolean();
    private final ClientThread.Timer pause;
    private volatile boolean closed;

    private final Deque<Poll> polls = new ArrayDeque<>(1);
    private @Nullable T ready;
    private @Nullable EtcdException failure;

    private SourceWatch(ClientContext caller, ItemSource<T> source) {
        super(caller.connection());
        this.caller = caller;
        this.source = source;
        this.pause = connection.thread.newTimer(this::fetch);
    }

    public static <T> Watch<T> open(ClientContext caller, ItemSource<T> source) {
        SourceWatch<T> watch = new SourceWatch<>(caller, source);
        caller.open(watch);
        return watch;
    }

    @Override
    public void start() {
        fetch();
    }

    private void fetch() {
        source.next(this::offer, this::sourceEnded);
    }

    private void offer(T item) {
        if (polls.isEmpty()) {
            ready = item;
        } else {
            polls.remove().succeed(Optional.of(item));
            // This runs in a new task, or the stack would grow with the number of readers.
            connection.thread.execute(() -> {
                if (failure == null) {
                    fetch();
                }
            });
        }
    }

    /** A source reports {@code CLOSED} when the application has closed what feeds it, which is no failure. */
    private void sourceEnded(EtcdException cause) {
        if (cause.reason() == Reason.CLOSED) {
            abort();
        } else if (source.canBeginAgain() && !isFinal(caller, cause)) {
            retryLater(pause, "an observer cannot follow its keys now", cause);
        } else {
            fail(cause);
        }
    }

    private void fail(EtcdException cause) {
        failure = failure == null ? cause : failure;
        List.copyOf(polls).forEach(poll -> poll.fail(cause));
    }

    @Override
    public void abort() {
        closed = true;
        ready = null;
        pause.cancel();
        announceEnd();
        fail(new EtcdException(Reason.CLOSED, "the watch is closed"));
        source.close();
        connection.forget(this);
    }

    @Override
    public T take() throws InterruptedException {
        return poll(ClientTime.FOREVER).orElseThrow();
    }

    @Override
    public Optional<T> poll(Duration wait) throws InterruptedException {
        return new TimedOperation<>(caller, new Poll(wait), ClientTime.FOREVER).awaitInterruptibly();
    }

    @Override
    public Watch<T> forEach(Consumer<? super T> listener) {
        Objects.requireNonNull(listener, "listener");
        if (!listening.compareAndSet(false, true)) {
            throw new IllegalStateException("this watch has a listener already");
        }
        passNext(listener);
        return this;
    }

    private void passNext(Consumer<? super T> listener) {
        connection.thread.execute(() -> new Poll(ClientTime.FOREVER)
                .start(
                        item -> connection.callbacks.enqueue(
                                caller.onExecutor(() -> pass(item.orElseThrow(), listener))),
                        this::endListener));
    }

    private void pass(T item, Consumer<? super T> listener) {
        try {
            if (!closed) {
                listener.accept(item);
            }
        } catch (Throwable e) {
            connection.thread.execute(() -> endListener(e));
            return;
        }
        passNext(listener);
    }

    private void endListener(Throwable cause) {
        if (!closed) {
            abortWith("watch has ended", cause);
        }
    }

    @Override
    public void close() {
        closed = true;
        connection.thread.execute(this::abort);
    }

    /** Waits for one item. */
    private final class Poll extends AsyncOperation<Optional<T>> {
        private final ClientThread.Timer patience = connection.thread.newTimer(() -> succeed(Optional.empty()));
        private final long waitNanos;

        Poll(Duration wait) {
            waitNanos = ClientTime.nanosOf(wait);
        }

        @Override
        protected void begin() {
            T item = ready;
            if (item != null) {
                ready = null;
                succeed(Optional.of(item));
                fetch();
            } else if (failure != null) {
                fail(failure);
            } else {
                polls.add(this);
                patience.set(waitNanos);
            }
        }

        @Override
        protected void cleanUp() {
            polls.remove(this);
            patience.cancel();
        }
    }
}
