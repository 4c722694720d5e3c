package dev.cairn.rpc.concurrency;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;

/** Sends results to the client's call. Confined to its event loop. */
final class ClientCalls {
    private ClientCalls() {}

    /** A reply that answers the call with the converted response of an inner call. */
    static <V, R> InnerCallListener<V> answering(StreamObserver<R> call, Function<V, R> answer) {
        return new InnerCallListener<>() {
            @Override
            public void complete(V response) {
                if (!isCancelled(call)) {
                    call.onNext(answer.apply(response));
                    call.onCompleted();
                }
            }

            @Override
            public void fail(Status status) {
                refuse(call, ErrorTranslation.ofInner(status));
            }
        };
    }

    static void refuse(StreamObserver<?> call, Status status) {
        if (!isCancelled(call)) {
            call.onError(status.asRuntimeException());
        }
    }

    /** A cancelled call accepts no responses. */
    static boolean isCancelled(StreamObserver<?> call) {
        return call instanceof ServerCallStreamObserver<?> server && server.isCancelled();
    }

    /** Starts a waiting call, and cancels it when the client does. */
    static <R> void start(StreamObserver<R> call, Contender<R> contender) {
        ((ServerCallStreamObserver<R>) call).setOnCancelHandler(contender::cancel);
        contender.start();
    }
}
