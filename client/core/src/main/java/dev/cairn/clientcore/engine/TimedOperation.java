package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Op;
import dev.cairn.client.TxnStep;
import dev.cairn.gotext.GoDuration;
import dev.cairn.threads.OutOfMemory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An {@link AsyncOperation} on behalf of the application, with its time limit. This is where the application's threads
 * meet the client thread: they call one of {@link #await}, {@link #awaitInterruptibly} and {@link #async}, once.
 */
public final class TimedOperation<T> implements Activity {
    /** The limit of open asynchronous calls. A member does not queue more requests than this either. */
    private static final int ASYNC_CALLS_MAX = 20_000;

    private static final long RECEIPT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private enum Receipt {
        PENDING,
        TAKEN,
        ABANDONED
    }

    private final ClientContext caller;
    private final Connection connection;
    private final AsyncOperation<T> operation;
    private final Duration limit;
    private final long createdNanos;
    private final ClientThread.Timer timeout;
    private final CompletableFuture<T> outcome = new CompletableFuture<>();

    // These fields are set before the request starts.

    private boolean async;
    private long dueNanos;
    private long bytes;
    private @Nullable Consumer<T> disposal;

    /**
     * Whether the outcome has found its caller. Writing it takes neither stack nor heap, so it works after any error.
     */
    private volatile Receipt receipt = Receipt.PENDING;

    private boolean settled;

    /** Limits the operation to the client's timeout. */
    public TimedOperation(ClientContext caller, AsyncOperation<T> operation) {
        this(caller, operation, caller.timeout());
    }

    public TimedOperation(ClientContext caller, AsyncOperation<T> operation, Duration limit) {
        this.caller = caller;
        this.connection = caller.connection();
        this.operation = operation;
        this.limit = limit;
        this.createdNanos = connection.thread.now();
        this.dueNanos = createdNanos + ClientTime.nanosOf(limit);
        this.timeout = connection.thread.newTimer(this::timeOut);
    }

    /**
     * Sets the action that frees a result, such as a lock. It runs on the client thread if the caller does not take the
     * result.
     */
    public TimedOperation<T> orDispose(Consumer<T> action) {
        disposal = action;
        return this;
    }

    /** Sets when the request is due, for an operation that keeps its own time limit. */
    public TimedOperation<T> dueAfter(Duration wait) {
        dueNanos = createdNanos + ClientTime.nanosOf(wait);
        return this;
    }

    /** Counts the bytes that these operations write against the bound of asynchronous calls. */
    public TimedOperation<T> writing(List<? extends TxnStep> operations) {
        for (TxnStep each : operations) {
            bytes += each instanceof Op.Put put
                    ? put.key().length() + put.value().remaining()
                    : 0;
        }
        return this;
    }

    /** Waits for the result. An interrupt ends the call as its timeout does, and stays pending. */
    public T await() {
        if (Thread.currentThread().isInterrupted()) {
            throw new EtcdException(Reason.UNAVAILABLE, "interrupted");
        }
        Receipt last = Receipt.ABANDONED;
        try {
            caller.open(this);
            T result = awaitOutcome();
            last = Receipt.TAKEN;
            return result;
        } catch (ExecutionException | CompletionException e) {
            throw Errors.rethrown(e);
        } finally {
            receipt = last;
        }
    }

    private T awaitOutcome() throws ExecutionException {
        try {
            return outcome.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            // Only the client thread knows whether a write was sent.
            connection.thread.execute(() -> giveUp(Reason.UNAVAILABLE, "interrupted"));
            return outcome.join();
        }
    }

    public T awaitInterruptibly() throws InterruptedException {
        try {
            return await();
        } catch (EtcdException e) {
            if (e.reason() == Reason.UNAVAILABLE && Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        }
    }

    /** Returns a future that belongs to the caller. Completing it gives the call up. */
    public CompletableFuture<T> async() {
        if (connection.asyncCalls.get() >= ASYNC_CALLS_MAX) {
            return refuse("more than " + ASYNC_CALLS_MAX + " asynchronous calls are open");
        }
        if (bytes > 0 && connection.asyncBytes.get() >= connection.bytesMax) {
            return refuse("asynchronous writes take a quarter of the memory budget");
        }
        async = true;
        outcome.whenComplete((result, failure) -> {
            if (receipt == Receipt.PENDING) {
                connection.thread.execute(() -> giveUp(Reason.UNAVAILABLE, "cancelled"));
            }
        });
        caller.open(this);
        connection.asyncCalls.incrementAndGet();
        connection.asyncBytes.addAndGet(bytes);
        return outcome;
    }

    private CompletableFuture<T> refuse(String why) {
        connection.counters.countFailure(Reason.UNAVAILABLE);
        return CompletableFuture.failedFuture(new EtcdException(Reason.UNAVAILABLE, why));
    }

    @Override
    public void start() {
        if (receipt == Receipt.ABANDONED) {
            abort();
            return;
        }
        timeout.setAt(createdNanos + ClientTime.nanosOf(limit));
        operation.start(this::succeed, this::fail);
    }

    @Override
    public void abort() {
        giveUp(Reason.CLOSED, connection.closedText());
    }

    private void timeOut() {
        operation.finishEarly(true);
        giveUp(Reason.UNAVAILABLE, "timed out after " + GoDuration.format(limit));
    }

    private void giveUp(Reason reason, String why) {
        if (!settled) {
            operation.finishEarly(false);
        }
        if (!settled) {
            EtcdException failure = operation.unfinished(reason, why);
            operation.cancel();
            fail(failure);
        }
    }

    private void fail(EtcdException failure) {
        if (!outcome.isCancelled()) {
            connection.counters.countFailure(failure.reason());
        }
        settle(() -> outcome.completeExceptionally(failure));
    }

    private void succeed(T result) {
        if (disposal == null) {
            settle(() -> outcome.complete(result));
        } else if (async) {
            settle(() -> {
                // A late complete() would help to run the stages, which may block.
                if (outcome.isDone() || !outcome.complete(result)) {
                    dispose(result);
                }
            });
        } else {
            settle(() -> outcome.complete(result));
            checkReceipt(() -> dispose(result));
        }
    }

    /** Frees a result that has not reached the application. Any thread may call this. */
    void dispose(T result) {
        connection.thread.execute(() -> Objects.requireNonNull(disposal).accept(result));
    }

    private void checkReceipt(Runnable dispose) {
        if (receipt == Receipt.PENDING) {
            connection.thread.newTimer(() -> checkReceipt(dispose)).set(RECEIPT_NANOS);
        } else if (receipt == Receipt.ABANDONED) {
            dispose.run();
        }
    }

    private void settle(Runnable completion) {
        if (async) {
            receipt = Receipt.TAKEN;
            Consumer<Throwable> failing = outcome::completeExceptionally;
            connection.callbacks.enqueue(dueNanos, caller.onExecutor(() -> {
                connection.asyncBytes.addAndGet(-bytes);
                try {
                    completion.run();
                } catch (OutOfMemoryError e) {
                    OutOfMemory.outlast(failing, e);
                    throw e;
                } finally {
                    connection.asyncCalls.decrementAndGet();
                }
            }));
        } else {
            completion.run();
        }
        settled = true;
        timeout.cancel();
        connection.forget(this);
    }
}
