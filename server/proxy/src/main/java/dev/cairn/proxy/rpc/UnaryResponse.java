package dev.cairn.proxy.rpc;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;

/**
 * Receives the single response of a call, or its error, so that it can be processed before it is forwarded. Confined to
 * the threads on which the call is answered.
 */
abstract class UnaryResponse<A> implements StreamObserver<A> {
    private final StreamObserver<?> observer;

    /** @param observer receives errors and the completion */
    UnaryResponse(StreamObserver<?> observer) {
        this.observer = observer;
    }

    /** Passes each response to the consumer, and errors and the completion to the observer. */
    static <A> UnaryResponse<A> to(StreamObserver<?> observer, Consumer<A> consumer) {
        return new UnaryResponse<>(observer) {
            @Override
            public void onNext(A response) {
                consumer.accept(response);
            }
        };
    }

    @Override
    public void onError(Throwable error) {
        observer.onError(error);
    }

    @Override
    public void onCompleted() {
        observer.onCompleted();
    }
}
