package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Work with one outcome. It has no time limit: the code that starts it decides when to give it up. Any thread may
 * create it; from its start on it is confined to the client thread. Unlike a future, it does not catch what its
 * continuations throw.
 */
public abstract class AsyncOperation<T> {
    private Consumer<? super T> onResult = result -> {};
    private Consumer<EtcdException> onFailure = failure -> {};
    private @Nullable AsyncOperation<?> step;
    private boolean over;

    /** Returns an operation that succeeds at once. */
    public static <T> AsyncOperation<T> of(T result) {
        return new AsyncOperation<>() {
            @Override
            protected void begin() {
                succeed(result);
            }
        };
    }

    protected abstract void begin();

    /** Frees timers and streams. This runs once, however the operation ends. */
    protected void cleanUp() {}

    public final void start(Consumer<? super T> resultHandler, Consumer<EtcdException> failureHandler) {
        onResult = resultHandler;
        onFailure = failureHandler;
        begin();
    }

    /** Starts the next part, which ends with this operation at the latest. */
    protected final <S> void run(AsyncOperation<S> next, Consumer<? super S> then, Consumer<EtcdException> otherwise) {
        step = next;
        next.start(then, otherwise);
    }

    /** Returns the failure to report if the operation is given up now, for this reason. */
    public EtcdException unfinished(Reason reason, String why) {
        return step == null ? new EtcdException(reason, why) : step.unfinished(reason, why);
    }

    /**
     * The operation is about to be given up. It may succeed now with what it has.
     *
     * @param timedOut false for an interrupt, a cancellation, or the end of the client
     */
    protected void finishEarly(boolean timedOut) {
        if (step != null && !over) {
            step.finishEarly(timedOut);
        }
    }

    public final void succeed(T result) {
        if (!over) {
            cancel();
            onResult.accept(result);
        }
    }

    public final void fail(EtcdException failure) {
        if (!over) {
            cancel();
            onFailure.accept(failure);
        }
    }

    /** Ends the operation without an outcome. */
    public final void cancel() {
        if (!over) {
            over = true;
            if (step != null) {
                step.cancel();
            }
            cleanUp();
        }
    }

    public final <U> AsyncOperation<U> map(Function<? super T, ? extends U> conversion) {
        AsyncOperation<T> first = this;
        return new AsyncOperation<>() {
            @Override
            protected void begin() {
                run(first, result -> succeed(conversion.apply(result)), this::fail);
            }
        };
    }

    /** Runs the other operation after this one has succeeded or failed, and has the other's outcome. */
    public final <U> AsyncOperation<U> andFinally(AsyncOperation<U> last) {
        AsyncOperation<T> first = this;
        return new AsyncOperation<>() {
            @Override
            protected void begin() {
                Consumer<Object> next = outcome -> run(last, this::succeed, this::fail);
                run(first, next, next::accept);
            }
        };
    }
}
