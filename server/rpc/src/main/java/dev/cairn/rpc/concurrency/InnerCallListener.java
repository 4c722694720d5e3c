package dev.cairn.rpc.concurrency;

import io.grpc.Status;
import java.util.function.Consumer;

/**
 * Receives the result of an inner call: one of the two methods is called, once, on the event loop of the outer call.
 */
public interface InnerCallListener<R> {
    void complete(R response);

    void fail(Status status);

    static <R> InnerCallListener<R> of(Consumer<? super R> onResponse, Consumer<Status> onFailure) {
        return new InnerCallListener<>() {
            @Override
            public void complete(R response) {
                onResponse.accept(response);
            }

            @Override
            public void fail(Status status) {
                onFailure.accept(status);
            }
        };
    }
}
