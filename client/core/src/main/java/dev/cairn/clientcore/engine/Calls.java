package dev.cairn.clientcore.engine;

import com.google.common.util.concurrent.Futures;
import io.grpc.MethodDescriptor;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;

/**
 * Prepares single calls with the login and the timeout of one client. A conversion runs on a thread of the client, so
 * it must neither block nor throw. Immutable.
 */
public record Calls(ClientContext caller) {
    /** For a request that does no harm if it runs twice. */
    public <Q, R, T> TimedOperation<T> repeatable(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion) {
        return new TimedOperation<>(caller, new Call<>(caller, method, request, Call.Kind.REPEATABLE, conversion));
    }

    /** For a read that a member answers without a leader. */
    public <Q, R, T> TimedOperation<T> localRead(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion) {
        return new TimedOperation<>(caller, new Call<>(caller, method, request, Call.Kind.LOCAL_READ, conversion));
    }

    /** For a request that is repeated only if it was never sent, or was refused. */
    public <Q, R, T> TimedOperation<T> write(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion) {
        return new TimedOperation<>(caller, new Call<>(caller, method, request, Call.Kind.WRITE, conversion));
    }

    public <Q, R> TimedOperation<Void> write(MethodDescriptor<Q, R> method, Q request) {
        return write(method, request, _ -> null);
    }

    /** Runs work that blocks on the callback pool. Completing the future interrupts it. */
    public <T> CompletableFuture<T> offload(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        FutureTask<T> task = new FutureTask<>(work);
        var _ = result.whenComplete((value, failure) -> task.cancel(true));
        Runnable completion = caller.onExecutor(() -> {
            try {
                result.complete(Futures.getDone(task));
            } catch (ExecutionException e) {
                result.completeExceptionally(e.getCause());
            }
        });
        caller.connection().notifyListener(() -> {
            task.run();
            if (!task.isCancelled()) {
                completion.run();
            }
        });
        return result;
    }
}
