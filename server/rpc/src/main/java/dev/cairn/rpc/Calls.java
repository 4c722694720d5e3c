package dev.cairn.rpc;

import dev.cairn.loops.FairReads;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import dev.cairn.serving.OffloadedTask;
import dev.cairn.serving.WireMessage;
import dev.cairn.threads.FairExecutor;
import dev.cairn.threads.OutOfMemory;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends results to unary calls. Thread-safe, provided that each call gets one result. */
final class Calls {
    private Calls() {}

    /**
     * A completion whose errors end the call. Reads of keys extend it instead of using {@link Completion#after}, which
     * costs each of them another object.
     */
    abstract static class Forwarding<V> implements Completion<V> {
        private final StreamObserver<?> call;

        Forwarding(StreamObserver<?> call) {
            this.call = call;
        }

        @Override
        public void fail(EtcdError error) {
            refuse(call, error);
        }

        @Override
        public boolean isAbandoned() {
            return isCancelled(call);
        }
    }

    static boolean isCancelled(StreamObserver<?> call) {
        return call instanceof ServerCallStreamObserver<?> server && server.isCancelled();
    }

    /** A completion that passes its value on, or ends the call with its error. */
    static <V> Completion<V> continuing(StreamObserver<?> call, Consumer<V> next) {
        return Completion.of(next, error -> refuse(call, error), () -> isCancelled(call));
    }

    /** A completion that answers the call with the converted value. */
    static <V, R> Completion<V> answering(StreamObserver<R> call, Function<V, R> answer) {
        return new Forwarding<>(call) {
            @Override
            public void complete(V value) {
                R response;
                try {
                    response = answer.apply(value);
                } catch (RuntimeException | Error e) {
                    call.onError(e);
                    if (e instanceof Error error) {
                        throw error;
                    }
                    return;
                }
                Calls.answer(call, response);
            }
        };
    }

    /**
     * Runs the call's work on an executor, unless the call has ended by then. Refuses the call when the executor's
     * queue is full. A cancellation releases the work at once, because it refers to a request whose memory is no longer
     * counted.
     *
     * @param context the call's context, which reports the cancellation. After a wait, it is not the current one.
     */
    static void runOn(Executor executor, StreamObserver<?> call, Context context, Runnable work) {
        AtomicReference<@Nullable Runnable> queued = new AtomicReference<>(work);
        Context.CancellationListener release = ended -> {
            if (isCancelled(call)) {
                queued.set(null);
            }
        };
        context.addListener(release, Runnable::run);
        try {
            executor.execute(() -> {
                context.removeListener(release);
                Runnable wanted = queued.get();
                if (wanted != null) {
                    run(call, wanted);
                }
            });
        } catch (RejectedExecutionException e) {
            context.removeListener(release);
            refuse(call, EtcdError.TOO_MANY_REQUESTS);
        }
    }

    /**
     * Computes a value in the pool, in the turn of the caller's connection. The call then continues on its event loop
     * and in its context, unless it has ended. Refuses the call when the pool's queue is full.
     */
    static <V> void offload(FairExecutor pool, StreamObserver<?> call, Supplier<V> work, Consumer<V> continuation) {
        Caller caller = Caller.current();
        Context context = Context.current();
        try {
            OffloadedTask<V, RuntimeException> task = OffloadedTask.start(
                    pool.of(caller.connection()),
                    work::get,
                    caller.eventLoop(),
                    outcome -> run(call, context.wrap(() -> continuation.accept(outcome.get()))));
            context.addListener(ended -> task.cancel(), Runnable::run);
        } catch (RejectedExecutionException e) {
            refuse(call, EtcdError.TOO_MANY_REQUESTS);
        }
    }

    /** Runs the call's work on this thread, unless the call has ended. An exception ends only this call. */
    static void run(StreamObserver<?> call, Runnable work) {
        try {
            if (!isCancelled(call)) {
                work.run();
            }
        } catch (RuntimeException | Error e) {
            fail(call, e);
        }
    }

    /** Ends the call because its work has thrown. Throws an error again, unless it is a lack of memory. */
    static void fail(StreamObserver<?> call, Throwable failure) {
        if (failure instanceof OutOfMemoryError lack) {
            OutOfMemory.check(lack);
            refuse(call, EtcdError.RESPONSE_TOO_LARGE);
        } else if (failure instanceof StatusRuntimeException status) {
            refuse(call, status);
        } else {
            call.onError(Status.INTERNAL
                    .withDescription(failure.toString())
                    .withCause(failure)
                    .asRuntimeException());
            if (failure instanceof Error error) {
                throw error;
            }
        }
    }

    /** Lets other reads run, and ends this one if its client has left. */
    static void endSlice(FairReads readers, StreamObserver<?> call) {
        readers.endSlice();
        endIfCancelled(call);
    }

    /** Ends a long job inside {@link #run} if its client has left. */
    static void endIfCancelled(StreamObserver<?> call) {
        if (isCancelled(call)) {
            throw Status.CANCELLED.asRuntimeException();
        }
    }

    static <R> void answer(StreamObserver<R> call, R response) {
        // A cancelled call accepts no response, which is not an error.
        if (isCancelled(call)) {
            WireMessage.discard(response);
            return;
        }
        call.onNext(response);
        call.onCompleted();
    }

    static void refuse(StreamObserver<?> call, EtcdError error) {
        refuse(call, error.asException());
    }

    static void refuse(StreamObserver<?> call, StatusRuntimeException error) {
        if (isCancelled(call)) {
            return;
        }
        call.onError(error);
    }

    static void refuse(StreamObserver<?> call, Status status, String reason) {
        refuse(call, status.withDescription("etcdserver: " + reason).asRuntimeException());
    }
}
