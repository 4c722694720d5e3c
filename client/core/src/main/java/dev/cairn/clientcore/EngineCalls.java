package dev.cairn.clientcore;

import com.google.common.util.concurrent.Futures;
import dev.cairn.client.Leases;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.calls.ClientRpcs;
import dev.cairn.clientcore.calls.Pending;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;

/** Gives the packages for administration and leases their access to the engine. Immutable. */
record EngineCalls(ClientContext caller) implements ClientRpcs {
    @Override
    public <Q, R, T> Pending<T> repeatable(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion) {
        return new TimedOperation<>(caller, new Call<>(caller, method, request, Call.Kind.REPEATABLE, conversion));
    }

    @Override
    public <Q, R, T> Pending<T> localRead(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion) {
        return new TimedOperation<>(caller, new Call<>(caller, method, request, Call.Kind.LOCAL_READ, conversion));
    }

    @Override
    public <Q, R, T> Pending<T> write(MethodDescriptor<Q, R> method, Q request, Function<R, T> conversion) {
        return new TimedOperation<>(caller, new Call<>(caller, method, request, Call.Kind.WRITE, conversion));
    }

    @Override
    public Leases.KeepAlive keepAlive(long lease) {
        KeepAliveLoop loop = new KeepAliveLoop(caller, lease);
        caller.open(loop);
        return loop;
    }

    @Override
    public Watch<Optional<ByteBuffer>> snapshot() {
        new TimedOperation<>(caller, EtcdCalls.catchUp(caller)).await();
        return SourceWatch.open(caller, new SnapshotChunks(caller));
    }

    @Override
    public <T> CompletableFuture<T> offload(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        FutureTask<T> task = new FutureTask<>(work);
        var unused = result.whenComplete((value, failure) -> task.cancel(true));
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

    @Override
    public Duration timeout() {
        return caller.timeout();
    }

    @Override
    public long secondsOf(Duration ttl) {
        return ClientTime.secondsOf(ClientTime.positive(ttl));
    }
}
