package dev.cairn.localclient;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives a lock, a lease or a watch to its future, unless the caller has left without cancelling: a {@code get} has ended
 * early, or a stage was completed from outside. The result is then withheld for a while, in case the caller returns.
 * After that it is disposed of, and the future fails.
 *
 * <p>This is decided before any stage runs, because a lock must never be taken from code that has seen it. The methods
 * of {@link Activity} are for the client thread, the rest for any.
 */
final class Handover<T> implements Activity {
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Other futures can begin to depend on this one without calling it. */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    final TrackedFuture<T> future = new TrackedFuture<>(this, null);

    private final Connection connection;
    private final Consumer<T> disposal;
    private final ClientThread.Timer nextCheck;
    private final Object lock = new Object();
    private long graceEndNanos;

    // Guarded by the lock.
    private final List<TrackedFuture<?>> stages = new ArrayList<>(List.of(future));
    private @Nullable T withheld;
    private boolean left;

    /** Whether the future is complete, or about to be. */
    private boolean decided;

    /** Whether the caller has returned for the withheld result. */
    private boolean claimed;

    Handover(Connection connection, Consumer<T> disposal, Runnable onDone) {
        this.connection = connection;
        this.disposal = disposal;
        this.nextCheck = connection.thread.newTimer(this::check);
        future.whenComplete((result, failure) -> onDone.run());
    }

    /** May run the stages on this thread. */
    void offer(T result) {
        boolean now;
        synchronized (lock) {
            now = future.hasEnded() || isWanted();
            decided = now;
            withheld = now ? null : result;
        }
        if (now) {
            deliver(result);
        } else {
            connection.open(this);
        }
    }

    private void deliver(T result) {
        // A late complete() would help to run the stages, which may block.
        if (future.hasEnded() || !future.complete(result)) {
            connection.thread.execute(() -> disposal.accept(result));
        }
    }

    private boolean isWanted() {
        dropCutOffStages();
        return !left || stages.stream().anyMatch(TrackedFuture::isAwaited);
    }

    private void dropCutOffStages() {
        left |= stages.removeIf(TrackedFuture::isCutOff);
    }

    /** A new stage shows that the caller is there. */
    void add(TrackedFuture<?> stage) {
        synchronized (lock) {
            dropCutOffStages();
            stages.add(stage);
            left = false;
        }
    }

    /** The caller polls a stage, which cannot complete while the result is withheld. */
    void polled() {
        synchronized (lock) {
            left &= withheld == null;
        }
    }

    /** The caller begins to wait. It gets a withheld result. */
    void claim() {
        synchronized (lock) {
            if (withheld == null || decided) {
                return;
            }
            decided = true;
            claimed = true;
        }
        connection.thread.execute(this::check);
    }

    /** Returns false if it is too late to leave. */
    boolean leave() {
        synchronized (lock) {
            left = true;
            return !decided;
        }
    }

    boolean hasArrived() {
        synchronized (lock) {
            return decided || withheld != null;
        }
    }

    @Override
    public void start() {
        graceEndNanos = connection.thread.now() + GRACE_NANOS;
        check();
    }

    private void check() {
        boolean over;
        synchronized (lock) {
            claimed |= isWanted();
            over = claimed || future.hasEnded() || connection.thread.now() >= graceEndNanos;
        }
        if (over) {
            end(Reason.UNAVAILABLE, "the result has arrived after its caller's timeout");
        } else {
            nextCheck.set(CHECK_NANOS);
        }
    }

    @Override
    public void abort() {
        end(Reason.CLOSED, connection.closedText());
    }

    private void end(Reason reason, String why) {
        synchronized (lock) {
            decided = true;
            T result = withheld;
            long now = connection.thread.now();
            if (result != null && claimed && reason != Reason.CLOSED) {
                connection.callbacks.enqueue(now, () -> deliver(result));
            } else if (result != null) {
                disposal.accept(result);
                EtcdException failure = new EtcdException(reason, why);
                connection.callbacks.enqueue(now, () -> future.completeExceptionally(failure));
            }
            withheld = null;
        }
        nextCheck.cancel();
        connection.forget(this);
    }
}
